/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Until the guest has taken a held call, a signal handler can make it fail with EINTR. So the
 * filter holds as little as it can: no signals for the job's own PIDs, and no calls on sockets at
 * home.
 */
#include "job/guest/tether/filter.h"

#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <linux/audit.h>
#include <linux/seccomp.h>

#include "common/array.h"

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define HOLD BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)
/* Skips @yes instructions if the loaded value compares so to @value, otherwise @no. */
#define SKIP(test, value, yes, no) BPF_JUMP(BPF_JMP | (test) | BPF_K, (value), (yes), (no))
#define APPEND(to, count, part) \
	(memcpy((to) + (count), part, sizeof(part)), (count) += ARRAY_SIZE(part))

unsigned short tether_filter_build(const struct job_copy *c,
				   struct sock_filter ret[TETHER_LENGTH_MAX])
{
	const Mosix__JobSpec *spec = c->spec;
	const uint32_t first = spec->pids ? spec->pids->first : 0;
	const uint32_t end = spec->pids ? first + spec->pids->count : 0;
	const bool holds_sockets = !job_copy_is_at_home(c) && !spec->network;
	const bool holds_statfs = !job_copy_is_at_home(c) && c->follows_name;
	const struct sock_filter head[] = {
		TETHER_MARK, LOAD(arch), SKIP(BPF_JEQ, AUDIT_ARCH_X86_64, 1, 0), ALLOW, LOAD(nr),
	};
	const struct sock_filter sockets[] = {
		SKIP(BPF_JEQ, SYS_connect, 2, 0),
		SKIP(BPF_JEQ, SYS_bind, 1, 0),
		SKIP(BPF_JEQ, SYS_listen, spec->user_placed ? 1 : 0, 1),
		HOLD,
		SKIP(BPF_JEQ, SYS_sendto, 0, 4),
		LOAD(args[5]), /* the length of the address, which send() lacks */
		SKIP(BPF_JEQ, 0, 1, 0),
		HOLD,
		ALLOW,
	};
	const struct sock_filter statfs[] = {SKIP(BPF_JEQ, SYS_fstatfs, 0, 1), HOLD};
	const struct sock_filter signals[] = {
		SKIP(BPF_JEQ, SYS_kill, 0, 7),
		LOAD(args[0]),
		SKIP(BPF_JGT, INT32_MAX, 5, 0), /* a process group */
		SKIP(BPF_JGT, 1, 0, 4),
		SKIP(BPF_JEQ, spec->pid, 3, 0),
		SKIP(BPF_JGE, first, 0, 1),
		SKIP(BPF_JGE, end, 0, 1),
		HOLD,
	};
	const struct sock_filter tail[] = {ALLOW};
	size_t count = 0;

	if (!spec->tethered || (!holds_sockets && !holds_statfs && !spec->pids))
		return 0;
	APPEND(ret, count, head);
	if (holds_sockets)
		APPEND(ret, count, sockets);
	if (holds_statfs)
		APPEND(ret, count, statfs);
	if (spec->pids)
		APPEND(ret, count, signals);
	APPEND(ret, count, tail);
	return (unsigned short)count;
}
