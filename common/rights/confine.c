/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drops users and capabilities; see confine.h. It avoids glibc's setresuid() and its relatives,
 * which wait for ever in a child of clone3() whose parent has threads.
 */
#include "common/rights/confine.h"

#include <errno.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/rights/capabilities.h"
#include "common/rights/reserved_ids.h"

struct identity {
	uid_t real, effective;
	gid_t gid;
	const gid_t *groups;
	size_t group_count;
};

/* A process without CAP_SETPCAP has been here before, or cannot gain capabilities anyway. */
static int drop_bounding_set(uint64_t keep)
{
	int has;

	for (unsigned long cap = 0; (has = prctl(PR_CAPBSET_READ, cap, 0, 0, 0)) >= 0; cap++)
		if (has && !(keep & CAP_BIT(cap)) && prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
			return errno == EPERM ? 0 : -errno;
	return 0;
}

int confine_capabilities(uint64_t keep)
{
	const int r = drop_bounding_set(keep);

	return r < 0 ? r : capabilities_keep(keep);
}

/* getpwnam() could wait for a server that does not answer. */
bool confine_find_account(uid_t *ret_uid, gid_t *ret_gid)
{
	_cleanup_file_ FILE *accounts = fopen("/etc/passwd", "re");
	struct passwd account = {0}, *found;
	char line[4096];

	*ret_uid = *ret_gid = HELPER_SPARE_ID;
	while (accounts && fgetpwent_r(accounts, &account, line, sizeof(line), &found) == 0) {
		if (strcmp(account.pw_name, HELPER_ACCOUNT) == 0 && account.pw_uid &&
		    account.pw_gid) {
			*ret_uid = account.pw_uid;
			*ret_gid = account.pw_gid;
			return true;
		}
	}
	return false;
}

static int become(const struct identity *who, uint64_t keep, enum call_filter calls)
{
	const pid_t parent = getppid();
	int death_signal = 0, r;

	if (prctl(PR_GET_PDEATHSIG, &death_signal) < 0 || prctl(PR_SET_KEEPCAPS, 1) < 0 ||
	    syscall(SYS_setgroups, who->group_count, who->groups) < 0 ||
	    syscall(SYS_setresgid, who->gid, who->gid, who->gid) < 0 ||
	    syscall(SYS_setresuid, who->real, who->effective, who->real) < 0)
		return -errno;
	r = capabilities_keep(keep);
	if (r < 0)
		return r;
	/* Other processes of that user must not read this one's keys. */
	if (prctl(PR_SET_DUMPABLE, 0) < 0 || prctl(PR_SET_PDEATHSIG, death_signal) < 0)
		return -errno;
	if (death_signal && getppid() != parent)
		return -ESRCH;
	return call_filter_install(calls);
}

int confine_as_helper(uint64_t keep, enum call_filter calls)
{
	struct identity who = {0};
	const int r = drop_bounding_set(keep);

	(void)confine_find_account(&who.real, &who.gid);
	who.effective = who.real;
	return r < 0 ? r : become(&who, keep, calls);
}

/* Dropping the bounding set would take longer than all the rest, and an agent starts no program. */
int confine_as_agent(uid_t uid, gid_t gid, const gid_t *groups, size_t group_count, uint64_t keep,
		     enum call_filter calls)
{
	return become(&(struct identity){uid ? AGENT_UID : 0, uid, gid, groups, group_count}, keep,
		      calls);
}
