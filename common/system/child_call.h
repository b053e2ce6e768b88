/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The former name of child.h. */
#ifndef MOSIX_COMMON_SYSTEM_CHILD_CALL_H
#define MOSIX_COMMON_SYSTEM_CHILD_CALL_H

#include "common/system/child.h"

#endif
