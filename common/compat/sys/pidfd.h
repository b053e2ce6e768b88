/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stands in for a header that glibc has only from 2.36 on. */
#include "common/compat/missing.h"
