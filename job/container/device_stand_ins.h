/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Away from home, a job's /dev has a stand-in for each device that its user can open at home. They
 * are all names of one empty file. An open() waits for the guest's lease on it, unless the tether
 * holds that call anyway. The file's time of access makes the stat shim ask the tether too. Each of
 * these calls pulls the job, and is made again at home.
 *
 * A job that gets no devices of home has a dangling link in place of a GPU's control device. Linux
 * sets the link's time of access when the job looks there.
 */
#ifndef MOSIX_JOB_CONTAINER_DEVICE_STAND_INS_H
#define MOSIX_JOB_CONTAINER_DEVICE_STAND_INS_H

#include <sys/stat.h>

#include "job/container/container.h"
#include "proto/mosix.pb-c.h"

/*
 * Adds them to the own /dev of a built container. Returns 0 or a negative errno. If it has made the
 * file, *@ret_lease gets its descriptor. The lease signals with SIGCHLD, which wakes a guest's
 * loop.
 */
int device_stand_ins_add(const struct container *c, const Mosix__JobSpec *spec, bool at_home,
			 int *ret_lease, struct err *e);
/* Puts dangling links in their place, until they are added again. */
void device_stand_ins_hide(const struct container *c, const Mosix__JobSpec *spec, int lease);
bool device_stand_in_is(const struct stat *st);
/* Returns a warning once after the job has looked for a GPU in vain, and otherwise NULL. */
const char *device_stand_ins_take_warning(const struct container *c);

#endif
