/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks a job's home to park its copy on this node. A request is open until the copy is gone, home
 * refuses, or the link breaks. After each failure the copy is left alone for twice as long.
 */
#ifndef MOSIX_DAEMON_MEMORY_PARK_REQUEST_H
#define MOSIX_DAEMON_MEMORY_PARK_REQUEST_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct copy;
struct mosixd;
struct node;

/*
 * Asks to park @c, because @urgent_job needs its room. Returns 0, -EBUSY unless
 * copy_may_be_parked(), or another negative errno.
 */
int park_request(struct copy *c, uint64_t urgent_job);
int park_request_because(struct copy *c, char *why);
/* Likewise, because memory is short. It resumes where @resume_mib are free. */
int park_request_for_memory(struct copy *c, uint32_t resume_mib);
bool copy_is_being_parked(const struct copy *c);
bool copy_may_be_parked(const struct copy *c);

/* For subscriptions.c. */
int park_request_on_refused(struct mosixd *d, uint32_t from, Mosix__ParkRequest *m);
void park_request_on_link_down(struct node *n);
void park_request_forget(const struct copy *c);

#endif
