/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes the IDs around a clone(); see namespace_owner.h. The effective user becomes the owner.
 * The real one changes too, because Linux copies no limit on processes from root.
 */
#include "common/rights/namespace_owner.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>

#include "common/rights/capabilities.h"
#include "common/rights/file_user.h"
#include "common/rights/reserved_ids.h"

int namespace_owner_enter(const struct namespace_owner *o, struct former_self *ret)
{
	const uid_t owner = owner_uid_of(o->user);
	struct capabilities rights;
	struct rlimit limit;

	*ret = (struct former_self){.dumpable = prctl(PR_GET_DUMPABLE), .parent = getppid()};
	if (!owner)
		return 0;
	if (capabilities_call(SYS_capget, &rights) < 0 || getrlimit(RLIMIT_NPROC, &limit) < 0 ||
	    prctl(PR_GET_PDEATHSIG, &ret->death_signal) < 0 ||
	    syscall(SYS_setresuid, owner, owner, 0) < 0)
		return -errno;
	ret->owner = owner;
	ret->processes = limit;
	file_user_set_uid(0);
	limit.rlim_cur = o->max_processes ? MIN(o->max_processes, limit.rlim_max) : limit.rlim_max;
	if (capabilities_call(SYS_capset, &rights) == 0 && setrlimit(RLIMIT_NPROC, &limit) == 0)
		return 0;
	namespace_owner_leave(ret);
	return -errno;
}

void namespace_owner_leave(const struct former_self *f)
{
	const int error = errno;

	if (!f->owner)
		return;
	/* The saved user is root, so this cannot fail. */
	if (syscall(SYS_setresuid, 0, 0, 0) < 0)
		abort();
	(void)setrlimit(RLIMIT_NPROC, &f->processes);
	/* A change of IDs clears these two. */
	(void)prctl(PR_SET_DUMPABLE, f->dumpable == 1);
	(void)prctl(PR_SET_PDEATHSIG, f->death_signal);
	if (f->death_signal && getppid() != f->parent)
		(void)kill(getpid(), f->death_signal);
	errno = error;
}
