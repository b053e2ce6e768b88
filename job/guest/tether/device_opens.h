/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Pulls a job whose open() waits for the lease of a device's stand-in (device_stand_ins.h).
 *
 * Linux lets such a call go on after 45 seconds, and we cannot make it fail. So if the job stays,
 * or has not left after half that time, we hide the stand-ins for a second. The call starts again
 * meanwhile, and fails with ENOENT.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_DEVICE_OPENS_H
#define MOSIX_JOB_GUEST_TETHER_DEVICE_OPENS_H

#include "job/guest/tether/pulls.h"

/* Makes the stand-ins in the copy's container. Returns 0 or a negative errno. */
int device_opens_begin(const struct pulls *p, struct err *e);
void device_opens_before_wait(void);
/* Call it when home has declined a pull for a device. */
void device_opens_fail(void);

#endif
