/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Linux charges the processes, queued signals and inotify watches in a user namespace to its owner,
 * who is the user that has created it. Root must not own a job's, or all jobs would share root's
 * allowances. Nor may the job's user, who could enter it and become root through its identity map.
 * So each user has a second user ID, under which no process runs, for owning them.
 */
#ifndef MOSIX_COMMON_RIGHTS_NAMESPACE_OWNER_H
#define MOSIX_COMMON_RIGHTS_NAMESPACE_OWNER_H

#include <stdint.h>
#include <sys/resource.h>
#include <sys/types.h>

struct namespace_owner {
	uid_t user; /* of the job; root owns its own namespaces */
	/* No process in the namespace can fork while the user's jobs have so many. 0: no limit */
	uint64_t max_processes;
};

/* namespace_owner_enter() saves here the state that it changes. */
struct former_self {
	uid_t owner; /* 0: nothing */
	struct rlimit processes;
	int death_signal, dumpable;
	pid_t parent;
};

/*
 * Makes the calling thread of root the owner, without taking its rights, so that it can create a
 * namespace. Returns 0, or a negative errno with nothing changed.
 */
int namespace_owner_enter(const struct namespace_owner *o, struct former_self *ret);
/* Makes it root again, and keeps errno. A child in the new namespace must wait for its map. */
void namespace_owner_leave(const struct former_self *f);

#endif
