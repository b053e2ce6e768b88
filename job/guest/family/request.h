/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes the job that a process of a root is to become. */
#ifndef MOSIX_JOB_GUEST_FAMILY_REQUEST_H
#define MOSIX_JOB_GUEST_FAMILY_REQUEST_H

#include "job/guest/family/candidates.h"

/* The process is to wait in @cgroup. Returns a message for msg_free(), or NULL. */
Mosix__JobStart *split_request_new(const struct job_copy *root, const struct stdio *stdio,
				   const char *cgroup, struct candidate *c);

#endif
