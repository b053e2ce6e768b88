/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles System V segments in a job's ipc namespace, from a worker outside of it. All functions
 * return a negative errno on failure.
 */
#ifndef MOSIX_CKPT_MEMORY_SYSTEM_V_H
#define MOSIX_CKPT_MEMORY_SYSTEM_V_H

#include <stdint.h>
#include <sys/types.h>

#include "common/rights/namespace_owner.h"

/* Gets the key of segment @id. Returns -EXDEV if @init has no ipc namespace of its own. */
int system_v_key(pid_t init, int id, uint32_t *ret);

/*
 * Returns a descriptor of a new ipc namespace. It belongs to a new user namespace without ID maps,
 * which must become the job's: criu saves no job whose namespaces have different owners.
 */
int system_v_new_namespace(struct namespace_owner owner);
/* Creates the segment @id in the namespace @ns, and returns a descriptor of its memory. */
int system_v_create(int ns, int id, uint32_t key, uint64_t bytes);
int system_v_remove(int ns, int id);

#endif
