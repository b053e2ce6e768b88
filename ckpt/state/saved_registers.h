/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Refuses to restore a job on a CPU that has more registers than the one on which it was saved
 * (ckpt/process/cpu_features.h). The job's home normally prevents that. But an older home does not,
 * and its records give the largest CPU on which the job has run, not that of a checkpoint.
 */
#ifndef MOSIX_CKPT_STATE_SAVED_REGISTERS_H
#define MOSIX_CKPT_STATE_SAVED_REGISTERS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/* Checks the images in the directory @images. Returns 0, or a negative errno with a message. */
int saved_registers_check(int images, struct err *e);

/*
 * Finds the bits of @xcr0 for which the image core-*.img has no registers. Reports only those that
 * criu knows. Returns 0 or -EBADMSG.
 */
int saved_registers_missing(const uint8_t *img, size_t len, uint64_t xcr0, uint64_t *ret);

#endif
