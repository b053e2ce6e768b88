/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps files out of a checkpoint that only a move can carry. The worker runs this check. */
#ifndef MOSIX_CKPT_CHECKPOINT_RIGHTS_H
#define MOSIX_CKPT_CHECKPOINT_RIGHTS_H

#include "common/err.h"

/*
 * Refuses images with named sockets, FIFOs, watches, or files that have lost the name by which the
 * job opened them. A restore could not tell whether these are still the same.
 */
int rights_check_images(int images, struct err *e);

#endif
