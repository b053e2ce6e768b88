/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells a job of the queue, through its environment, its number and what it has been granted. */
#ifndef MOSIX_DAEMON_QUEUE_VARIABLES_H
#define MOSIX_DAEMON_QUEUE_VARIABLES_H

#include "proto/mosix.pb-c.h"

/* Replaces any that the caller has inherited from another job. Returns 0 or -ENOMEM. */
int variables_set(Mosix__JobSpec *s);

#endif
