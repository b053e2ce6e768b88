/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Until the guest has taken a held call, a signal handler can make it fail with EINTR. So the
 * filter holds as little as it can: no signals for the job's own PIDs, and no calls on sockets at
 * home.
 */
#include "job/guest/tether/filter.h"

#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/personality.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <linux/audit.h>
#include <linux/seccomp.h>

#include "ckpt/process/far_semaphore.h"
#include "common/array.h"
#include "job/carried/filter_words.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"
#include "job/cpus/seen_cpus.h"
#include "job/guest/lent_files.h"
#include "job/guest/tether/shared_input.h"

#define CLAIMS_FDS_MAX 16
#define FILE_CALLS_LENGTH 12 /* instructions before the list of descriptors */

#define APPEND(to, count, part) \
	(memcpy((to) + (count), part, sizeof(part)), (count) += ARRAY_SIZE(part))

/* Holds an open() whose @flags let it pass a named pipe that has no other end. */
#define HOLD_HASTY_OPEN(call, flags)                                                        \
	SKIP(BPF_JEQ, call, 0, 7), LOAD(flags), SKIP(BPF_JSET, O_DIRECTORY | O_PATH, 4, 0), \
		SKIP(BPF_JSET, O_CREAT, 0, 1), SKIP(BPF_JSET, O_EXCL, 2, 0),                \
		SKIP(BPF_JSET, O_RDWR | O_NONBLOCK, 0, 1), HOLD, ALLOW

/* A traced process gets no shim. gdb calls ptrace() only in vfork(), too late for a move. */
static const struct sock_filter tracers[] = {
	SKIP(BPF_JEQ, SYS_personality, 0, 2),
	LOAD(args[0]),
	SKIP(BPF_JEQ, ADDR_NO_RANDOMIZE, 5, 6),
	SKIP(BPF_JEQ, SYS_ptrace, 0, 6),
	LOAD(args[0]),
	SKIP(BPF_JEQ, PTRACE_TRACEME, 2, 0),
	SKIP(BPF_JEQ, PTRACE_ATTACH, 1, 0),
	SKIP(BPF_JEQ, PTRACE_SEIZE, 0, 1),
	HOLD,
	ALLOW,
};

/* A read-only mapping counts too: LMDB reads its file so, and writes it with pwrite(). */
static const struct sock_filter mappings[] = {
	SKIP(BPF_JEQ, SYS_mmap, 0, 5),    LOAD(args[3]), SKIP(BPF_JSET, MAP_ANONYMOUS, 2, 0),
	SKIP(BPF_JSET, MAP_SHARED, 0, 1), HOLD,          ALLOW,
};

/* These take a file's cached pages unchecked. Only a splice() with an offset surely reads a file.
 */
static const struct sock_filter page_copies[] = {
	SKIP(BPF_JEQ, SYS_sendfile, 6, 0),
	SKIP(BPF_JEQ, SYS_copy_file_range, 5, 0),
	SKIP(BPF_JEQ, SYS_splice, 0, 6),
	LOAD(args[1]),
	SKIP(BPF_JEQ, 0, 0, 2),
	LOAD_HIGH(args[1]),
	SKIP(BPF_JEQ, 0, 1, 0),
	HOLD,
	LOAD(nr),
};

/* System V IPC works only at home. */
static const struct sock_filter ipc_calls[] = {
	SKIP(BPF_JEQ, SYS_semtimedop, 4, 0), SKIP(BPF_JGE, SYS_shmget, 0, 4),
	SKIP(BPF_JGT, SYS_shmctl, 0, 2),     SKIP(BPF_JGE, SYS_semget, 0, 2),
	SKIP(BPF_JGT, SYS_msgctl, 1, 0),     HOLD,
};

static const struct sock_filter watches[] = {SKIP(BPF_JEQ, SYS_inotify_add_watch, 0, 1), HOLD};

static const struct sock_filter hasty_opens[] = {
	HOLD_HASTY_OPEN(SYS_open, args[1]),
	HOLD_HASTY_OPEN(SYS_openat, args[2]),
};

/* A filter sees neither the address of a message, nor what it carries. */
static const struct sock_filter messages[] = {
	SKIP(BPF_JEQ, SYS_sendmsg, 0, 2),  LOAD(args[2]), SKIP(BPF_JSET, TETHER_UNHELD_SEND, 2, 1),
	SKIP(BPF_JEQ, SYS_sendmmsg, 0, 1), HOLD,          LOAD(nr),
};

/* A stand-in (job/carried/stand_in.h) carries no descriptors, credentials or urgent data. */
static const struct sock_filter stand_ins[] = {
	SKIP(BPF_JEQ, SYS_sendto, 0, 2),
	LOAD(args[3]),
	SKIP(BPF_JSET, MSG_OOB, 11, 12),
	SKIP(BPF_JEQ, SYS_getsockopt, 1, 0),
	SKIP(BPF_JEQ, SYS_setsockopt, 0, 10),
	LOAD(args[1]),
	SKIP(BPF_JEQ, SOL_SOCKET, 0, 8),
	LOAD(args[2]),
	SKIP(BPF_JEQ, SO_PEERCRED, 5, 0),
	SKIP(BPF_JEQ, SO_PEERGROUPS, 4, 0),
	SKIP(BPF_JEQ, SO_PEERPIDFD, 3, 0),
	SKIP(BPF_JEQ, SO_PASSCRED, 2, 0),
	SKIP(BPF_JEQ, SO_PASSSEC, 1, 0),
	SKIP(BPF_JEQ, SO_PASSPIDFD, 0, 1),
	HOLD,
	LOAD(nr),
};

/* iproute2 sets an option of netlink, and then sends its requests without an address. */
static const struct sock_filter address_calls[] = {
	SKIP(BPF_JEQ, SYS_setsockopt, 0, 2), LOAD(args[1]), SKIP(BPF_JEQ, SOL_NETLINK, 4, 5),
	SKIP(BPF_JEQ, SYS_ioctl, 0, 4),      LOAD(args[1]), SKIP(BPF_JEQ, SIOCGIFCONF, 1, 0),
	SKIP(BPF_JEQ, SIOCGIFADDR, 0, 1),    HOLD,          LOAD(nr),
};

static const struct sock_filter accepts[] = {
	SKIP(BPF_JEQ, SYS_accept, 1, 0),
	SKIP(BPF_JEQ, SYS_accept4, 0, 1),
	HOLD,
};

static const struct sock_filter affinities[] = {
	SKIP(BPF_JEQ, SYS_sched_getaffinity, 1, 0),
	SKIP(BPF_JEQ, SYS_sched_setaffinity, 0, 1),
	HOLD,
};

/* In the root of a family, SIGKILL may hit a deputy (kills.h). */
static const struct sock_filter kills[] = {
	SKIP(BPF_JEQ, SYS_kill, 0, 4), LOAD(args[1]), SKIP(BPF_JEQ, SIGKILL, 0, 1), HOLD, LOAD(nr),
};

/* The first process of an automatic child is in one process group with its deputy. */
static const struct sock_filter groups[] = {
	SKIP(BPF_JEQ, SYS_setsid, 5, 0),
	SKIP(BPF_JEQ, SYS_setpgid, 4, 0),
	SKIP(BPF_JEQ, SYS_kill, 0, 5),
	LOAD(args[0]),
	SKIP(BPF_JEQ, 0, 1, 0),
	SKIP(BPF_JGT, INT32_MAX, 0, 1),
	HOLD,
	LOAD(nr),
};

/* A child that has come home may have no watcher yet, and its Pythons need their library. */
static const struct sock_filter new_programs[] = {SKIP(BPF_JEQ, SYS_set_tid_address, 0, 1), HOLD};

/* Each Python asks for its offset, with an lseek() of 0 bytes. */
static const struct sock_filter seeks[] = {
	SKIP(BPF_JEQ, SYS_pwrite64, 9, 0),
	SKIP(BPF_JEQ, SYS_pwritev, 8, 0),
	SKIP(BPF_JEQ, SYS_pwritev2, 7, 0),
	SKIP(BPF_JEQ, SYS_lseek, 0, 11),
	LOAD(args[2]),
	SKIP(BPF_JEQ, SEEK_SET, 4, 0),
	LOAD_HIGH(args[1]),
	SKIP(BPF_JEQ, 0, 0, 2),
	LOAD(args[1]),
	SKIP(BPF_JEQ, 0, 4, 0),
	LOAD(args[0]),
	SKIP(BPF_JEQ, STDOUT_FILENO, 1, 0),
	SKIP(BPF_JEQ, STDERR_FILENO, 0, 1),
	HOLD,
	LOAD(nr),
};

/* Holds the call if its first argument is one of @fds. Appends @n + 3 instructions. */
static size_t append_descriptors(const uint32_t *fds, uint8_t n, struct sock_filter *to,
				 size_t count)
{
	const struct sock_filter head[] = {LOAD(args[0])}, tail[] = {ALLOW, HOLD};

	APPEND(to, count, head);
	for (uint8_t i = 0; i < n; i++)
		to[count++] = (struct sock_filter)SKIP(BPF_JEQ, fds[i], (uint8_t)(n - i), 0);
	APPEND(to, count, tail);
	return count;
}

/* Appends the calls that lock, seek, sync or truncate one of @fds. Returns the new count. */
static size_t append_file_calls(const uint32_t *fds, uint8_t n, struct sock_filter *to,
				size_t count)
{
	const struct sock_filter files[] = {
		SKIP(BPF_JEQ, SYS_fcntl, 0, 6),
		LOAD(args[1]),
		SKIP(BPF_JEQ, F_SETLK, 9, 0),
		SKIP(BPF_JEQ, F_SETLKW, 8, 0),
		SKIP(BPF_JEQ, F_OFD_SETLK, 7, 0),
		SKIP(BPF_JEQ, F_OFD_SETLKW, 6, 0),
		ALLOW,
		SKIP(BPF_JEQ, SYS_flock, 4, 0),
		SKIP(BPF_JEQ, SYS_lseek, 3, 0),
		SKIP(BPF_JEQ, SYS_fsync, 2, 0),
		SKIP(BPF_JEQ, SYS_fdatasync, 1, 0),
		SKIP(BPF_JEQ, SYS_ftruncate, 0, (uint8_t)(n + 3)),
	};

	static_assert(ARRAY_SIZE(files) == FILE_CALLS_LENGTH);
	if (!n)
		return count;
	APPEND(to, count, files);
	return append_descriptors(fds, n, to, count);
}

/* Appends the calls of deputy_calls.h for an automatic child. Returns the new count. */
static size_t append_deputy_calls(const Mosix__JobSpec *spec, struct sock_filter *to, size_t count)
{
	const struct sock_filter library[] = {SKIP(BPF_JEQ, FAR_CALL, 0, 1), HOLD};
	const struct lent_numbers numbers = lent_files_find_numbers(spec);

	APPEND(to, count, library);
	return append_file_calls(numbers.list, numbers.count, to, count);
}

/* The same for a job that has left its lent files at home. */
static size_t append_lent_calls(const Mosix__JobSpec *spec, struct sock_filter *to, size_t count)
{
	const struct lent_numbers numbers = lent_files_find_numbers(spec);
	/* These join the list of descriptors behind the other calls. */
	const struct sock_filter writes[] = {
		SKIP(BPF_JEQ, SYS_pwrite64, 3 + FILE_CALLS_LENGTH, 0),
		SKIP(BPF_JEQ, SYS_pwritev, 2 + FILE_CALLS_LENGTH, 0),
		SKIP(BPF_JEQ, SYS_pwritev2, 1 + FILE_CALLS_LENGTH, 0),
		SKIP(BPF_JEQ, SYS_fallocate, FILE_CALLS_LENGTH, 0),
	};

	if (numbers.count)
		APPEND(to, count, writes);
	return append_file_calls(numbers.list, numbers.count, to, count);
}

/* A shell reads any descriptor as "<&3", so 0 is among them. Returns their number. */
static uint8_t list_claimed(const Mosix__JobSpec *spec, uint32_t ret[CLAIMS_FDS_MAX])
{
	uint8_t count = 1;

	ret[0] = STDIN_FILENO;
	for (size_t i = 0; i < spec->n_descriptors && count < CLAIMS_FDS_MAX; i++) {
		const uint32_t number = spec->descriptors[i]->number;

		if (number && descriptor_spec_stream_at(spec, number).kind.is_claimed)
			ret[count++] = number;
	}
	return count > 1 || descriptor_spec_stream(spec, LINK_IN).kind.is_claimed ? count : 0;
}

/* Appends the calls of claims.h. Returns the new count. */
static size_t append_claims(const Mosix__JobSpec *spec, struct sock_filter *to, size_t count)
{
	uint32_t fds[CLAIMS_FDS_MAX];
	const uint8_t n = list_claimed(spec, fds);
	const struct sock_filter head[] = {
		SKIP(BPF_JEQ, SYS_read, 2, 0),
		SKIP(BPF_JEQ, SYS_lseek, 1, 0),
		SKIP(BPF_JEQ, SYS_copy_file_range, 0, (uint8_t)(n + 2)),
		LOAD(args[0]),
	};
	const struct sock_filter tail[] = {HOLD, LOAD(nr)};

	if (!n)
		return count;
	APPEND(to, count, head);
	for (uint8_t i = 0; i < n; i++)
		to[count++] =
			(struct sock_filter)SKIP(BPF_JEQ, fds[i], (uint8_t)(n - 1 - i), i == n - 1);
	APPEND(to, count, tail);
	return count;
}

/* Appends the calls with which a job may wait for shared input. Returns the new count. */
static size_t append_input(const struct job_copy *c, struct sock_filter *to, size_t count)
{
	uint32_t fds[SHARED_INPUT_FDS_MAX];
	const uint8_t n = shared_input_list(c->spec, fds);
	const struct sock_filter head[] = {
		SKIP(BPF_JEQ, SYS_poll, 4, 0),
		SKIP(BPF_JEQ, SYS_ppoll, 3, 0),
		SKIP(BPF_JEQ, SYS_select, 2, 0),
		SKIP(BPF_JEQ, SYS_pselect6, 1, 0),
		SKIP(BPF_JEQ, SYS_epoll_ctl, 0, 1),
		HOLD,
		SKIP(BPF_JEQ, SYS_ioctl, 0, 6),
		LOAD(args[1]),
		SKIP(BPF_JEQ, FIONREAD, 5, 0),
		SKIP(BPF_JGE, TCSETS, 0, 2),
		SKIP(BPF_JGT, TCSETSF, 1, 0),
		HOLD,
		ALLOW,
		SKIP(BPF_JEQ, SYS_read, 0, (uint8_t)(n + 3)),
	};

	if (!n && !c->traps.holds_polls)
		return count;
	APPEND(to, count, head);
	return append_descriptors(fds, n, to, count);
}

/* Appends the calls of stat_calls.h. At home only a shim from another node needs the guest. */
static size_t append_stat_calls(const struct stat_view *v, struct sock_filter *to, size_t count)
{
	const uint32_t low = (uint32_t)v->token, high = (uint32_t)(v->token >> 32);
	const bool is_away = stat_view_is_translated(v);
	const uint8_t others = is_away ? 9 : 7; /* instructions that they skip */
	const struct sock_filter calls[] = {
		SKIP(BPF_JEQ, SYS_newfstatat, 5, 0),    SKIP(BPF_JEQ, SYS_statx, 4, 0),
		SKIP(BPF_JEQ, SYS_getdents64, 3, 0),    SKIP(BPF_JEQ, SYS_getdents, 2, 0),
		SKIP(BPF_JGE, SYS_stat, 0, others + 1), SKIP(BPF_JGT, SYS_lstat, others, 0),
	};
	const struct sock_filter away[] = {
		LOAD(args[5]),
		SKIP(BPF_JEQ, low, 0, 6),
		LOAD_HIGH(args[5]),
		SKIP(BPF_JEQ, high, 0, 4),
		LOAD(instruction_pointer), /* a signal handler may inherit the token */
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, PAGE_SIZE - 1),
		SKIP(BPF_JEQ, STAT_SHIM_CALL_END, 0, 1),
		ALLOW,
		HOLD,
		SKIP(BPF_JEQ, SYS_set_tid_address, 0, 1),
		HOLD,
	};
	const struct sock_filter at_home[] = {
		LOAD(args[5]),
		SKIP(BPF_JEQ, 0, 4, 0),
		LOAD_HIGH(args[5]),
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0x7fffff00),
		SKIP(BPF_JEQ, high, 0, 1),
		HOLD,
		ALLOW,
	};

	APPEND(to, count, calls);
	if (is_away)
		APPEND(to, count, away);
	else
		APPEND(to, count, at_home);
	return count;
}

bool tether_filter_holds_sockets(const struct job_copy *c)
{
	return !job_copy_is_at_home(c) && !c->spec->network && !c->spec->resident;
}

bool tether_filter_is_address_call(const struct job_copy *c, const struct held_call *call)
{
	const uint32_t what = (uint32_t)call->args[1];

	return tether_filter_holds_sockets(c) && !c->spec->user_placed &&
	       (call->number == SYS_ioctl ? what == SIOCGIFCONF || what == SIOCGIFADDR
					  : call->number == SYS_setsockopt && what == SOL_NETLINK);
}

unsigned short tether_filter_build(const struct job_copy *c,
				   struct sock_filter ret[TETHER_LENGTH_MAX])
{
	const Mosix__JobSpec *spec = c->spec;
	const uint32_t first = spec->pids ? spec->pids->first : 0;
	const uint32_t end = spec->pids ? first + spec->pids->count : 0;
	const bool is_away = !job_copy_is_at_home(c);
	const bool holds_sockets = tether_filter_holds_sockets(c);
	/* A resident job gets no stand-in later. To hold sendmsg() halves MPICH's bandwidth. */
	const bool has_stand_ins = is_away && job_copy_carries(c) &&
				   (!spec->resident || descriptor_spec_has_carried(spec));
	const bool holds_sharing = is_away && spec->automatic;
	const struct sock_filter head[] = {
		TETHER_MARK,
		LOAD(arch),
		SKIP(BPF_JEQ, AUDIT_ARCH_X86_64, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, is_away ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW),
		LOAD(nr),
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
	const struct sock_filter locks[] = {
		SKIP(BPF_JEQ, SYS_flock, 0, 4),
		LOAD(args[1]),
		SKIP(BPF_JSET, LOCK_UN, 1, 0),
		HOLD,
		LOAD(nr),
	};
	const struct sock_filter signals[] = {
		SKIP(BPF_JEQ, SYS_pidfd_open, 1, 0),
		SKIP(BPF_JEQ, SYS_kill, 0, 7),
		LOAD(args[0]),
		SKIP(BPF_JGT, INT32_MAX, 5, 0), /* a process group */
		SKIP(BPF_JGT, 1, 0, 4),
		SKIP(BPF_JEQ, spec->pid, 3, 0),
		SKIP(BPF_JGE, first, 0, 1),
		SKIP(BPF_JGE, end, 0, 1),
		HOLD,
	};
	const struct sock_filter group_signals[] = {
		SKIP(BPF_JEQ, SYS_kill, 0, 8),
		LOAD(args[0]),
		SKIP(BPF_JGT, INT32_MAX, 0, 5),
		SKIP(BPF_JEQ, UINT32_MAX, 4, 0),
		SKIP(BPF_JEQ, -spec->pid, 3, 0),
		SKIP(BPF_JGT, -first, 1, 0),
		SKIP(BPF_JGT, -end, 1, 0),
		HOLD,
		LOAD(nr),
	};
	const struct sock_filter tail[] = {ALLOW};
	size_t count = 0;

	if (!spec->tethered || (!is_away && !spec->pids && !spec->automatic && !c->view.token &&
				!descriptor_spec_may_append_until_seek(spec) &&
				!list_claimed(spec, (uint32_t[CLAIMS_FDS_MAX]){})))
		return 0;
	APPEND(ret, count, head);
	count += traps_build(&c->traps, ret + count);
	if (holds_sockets || has_stand_ins)
		APPEND(ret, count, messages);
	if (has_stand_ins)
		APPEND(ret, count, stand_ins);
	if (holds_sockets && !spec->user_placed)
		APPEND(ret, count, address_calls);
	if (holds_sharing && job_copy_carries(c))
		APPEND(ret, count, accepts);
	if (seen_cpus_differ_in_set(spec, !is_away))
		APPEND(ret, count, affinities);
	if (!is_away && spec->automatic)
		APPEND(ret, count, new_programs);
	if (c->view.token)
		count = append_stat_calls(&c->view, ret, count);
	if (is_away && job_spec_shares_ipc(spec))
		APPEND(ret, count, ipc_calls);
	if (holds_sharing || (is_away && !spec->lock)) {
		APPEND(ret, count, hasty_opens);
		APPEND(ret, count, watches);
	}
	if (is_away) {
		APPEND(ret, count, mappings);
		APPEND(ret, count, page_copies);
		APPEND(ret, count, locks);
		APPEND(ret, count, tracers);
	}
	if (job_copy_may_spread(c))
		APPEND(ret, count, kills);
	count = append_claims(spec, ret, count);
	if (descriptor_spec_may_append_until_seek(spec))
		APPEND(ret, count, seeks);
	if (spec->automatic) {
		APPEND(ret, count, groups);
		count = append_input(c, ret, count);
		count = append_deputy_calls(spec, ret, count);
	} else if (is_away) {
		count = append_lent_calls(spec, ret, count);
	}
	if (holds_sockets)
		APPEND(ret, count, sockets);
	if (spec->pids) {
		APPEND(ret, count, group_signals);
		APPEND(ret, count, signals);
	}
	APPEND(ret, count, tail);
	return (unsigned short)count;
}

static bool is_true(const struct sock_filter *jump, uint32_t value)
{
	if (BPF_OP(jump->code) == BPF_JSET)
		return value & jump->k;
	if (BPF_OP(jump->code) == BPF_JEQ)
		return value == jump->k;
	return BPF_OP(jump->code) == BPF_JGE ? value >= jump->k : value > jump->k;
}

bool tether_filter_holds(const struct sock_fprog *filter, const struct seccomp_data *call)
{
	uint32_t value = 0;

	for (const struct sock_filter *f = filter->filter; f < filter->filter + filter->len; f++) {
		if (BPF_CLASS(f->code) == BPF_RET)
			return f->k == SECCOMP_RET_USER_NOTIF;
		if (BPF_CLASS(f->code) == BPF_LD)
			memcpy(&value, (const char *)call + f->k, sizeof(value));
		else if (BPF_CLASS(f->code) == BPF_ALU)
			value &= f->k;
		else
			f += is_true(f, value) ? f->jt : f->jf;
	}
	return false;
}
