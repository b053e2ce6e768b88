/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Defines the state of server.h, which main.c fills in. */
#include "mfsfuse/server/base/server.h"

struct server server = {.root = -1, .proc = -1};
