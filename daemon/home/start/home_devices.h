/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes home's /dev in a JobSpec, for the stand-ins of job/container/device_stand_ins.h. */
#ifndef MOSIX_DAEMON_HOME_START_HOME_DEVICES_H
#define MOSIX_DAEMON_HOME_START_HOME_DEVICES_H

#include "proto/mosix.pb-c.h"

/* Sets home_dev, home_devices and home_log. Returns 0 or a negative errno. */
int home_devices_describe(Mosix__JobSpec *s);

#endif
