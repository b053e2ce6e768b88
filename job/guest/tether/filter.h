/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds the seccomp filter of the tether. */
#ifndef MOSIX_JOB_GUEST_TETHER_FILTER_H
#define MOSIX_JOB_GUEST_TETHER_FILTER_H

#include <linux/seccomp.h>

#include "ckpt/process/tether_mark.h"
#include "job/guest/job_copy.h"

struct held_call;

/* Returns the number of instructions, or 0 if no call of this copy has to be held. */
unsigned short tether_filter_build(const struct job_copy *c,
				   struct sock_filter ret[TETHER_LENGTH_MAX]);
/* True if the copy's localhost is not that of its node. */
bool tether_filter_holds_sockets(const struct job_copy *c);
/* True for an ioctl() or setsockopt() that is held because it may lead to the node's addresses. */
bool tether_filter_is_address_call(const struct job_copy *c, const struct held_call *call);
/* True if a filter that this has built holds @call. */
bool tether_filter_holds(const struct sock_fprog *filter, const struct seccomp_data *call);

#endif
