/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the descriptors of a call with the table of stand-ins; see trapped_calls.h. */
#include "job/guest/carried/trapped_calls.h"

#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/carried/traps.h"

#define SAMPLED_CALLS 64
#define RISKY_CALLS_MAX 2048
#define BIT(signal) (UINT64_C(1) << ((signal) - 1))
/* These come by themselves, again and again. */
#define RECURRING_SIGNALS \
	(BIT(SIGALRM) | BIT(SIGVTALRM) | BIT(SIGPROF) | BIT(SIGCHLD) | BIT(SIGIO) | ~(BIT(34) - 1))

static bool is_blank(const char *name)
{
	return strncmp(name, STAND_IN_BLANK_LINK, strlen(STAND_IN_BLANK_LINK)) == 0;
}

bool trapped_call_is_deaf(const struct carried *c, const char *name)
{
	const struct carried_entry *e = carried_find_socket(c, name);

	return e ? e->mode == CARRIED_SHARED : is_blank(name);
}

static int find_deaf(const struct carried *c, const struct held_call *call)
{
	const struct trapped_use use = traps_find_use(call);

	for (unsigned int i = 0; i < use.count; i++) {
		const struct held_fd_name name = held_call_fd_name(call, use.fds[i]);

		if (!i && use.reads_first ? trapped_call_is_deaf(c, name.s) : is_blank(name.s))
			return (int)use.fds[i];
	}
	return -1;
}

static bool is_in_vfork(pid_t pid)
{
	struct proc_stat st;

	return proc_stat(pid, &st) == 0 && tasks_is_memory_shared(pid, st.parent);
}

const struct carried_entry *trapped_call_find_kept(const struct carried *c,
						   const struct held_call *call)
{
	return carried_find_inode(c, proc_fd_number(call->tid, (int)call->args[0], "\nino:", 10),
				  false);
}

/*
 * Most programs ask this about their standard input when they start. No regular file is a terminal
 * or a socket, and a stat shim recognises the stand-in and asks again.
 */
static bool needs_no_real_file(const struct carried *c, const struct held_call *call)
{
	const uint32_t command = (uint32_t)call->args[1];
	const uint64_t token = call->args[5];
	const bool is_of_shim = stat_shim_serves(call->number) && (uint32_t)token &&
				token >> TOKEN_MAGIC_SHIFT == TOKEN_MAGIC;
	const struct carried_entry *e;

	if (!is_of_shim && call->number != SYS_getpeername &&
	    (call->number != SYS_ioctl || (command != TCGETS && command != TIOCGWINSZ)))
		return false;
	e = trapped_call_find_kept(c, call);
	return e && e->is_regular;
}

int trapped_call_find_use(const struct carried *c, const struct held_call *call)
{
	static int escaped = -1; /* this one has got a number without a trap */
	const int fd = call->number == SYS_arch_prctl ? escaped : find_deaf(c, call);

	if (fd >= 0 && needs_no_real_file(c, call))
		return -1;
	if (fd < 0 || !traps_is_duplication(call) || !is_in_vfork(call->tid))
		return fd;
	escaped = fd;
	return -1;
}

const struct carried_entry *trapped_call_find_seen(const struct carried *c,
						   const struct held_call *call)
{
	if (!stat_shim_serves(call->number) || call->args[0] != UINT64_MAX)
		return NULL;
	for (const struct carried_entry *e = NULL; (e = carried_next(c, e));)
		if (e->mode == CARRIED_KEPT &&
		    call->args[1] == (KEY_OF_KEPT | (uint32_t)e->home_fd))
			return e;
	return NULL;
}

/* A signal can make any held call fail with EINTR, which no program expects of a file. */
bool trapped_call_is_risky(const struct held_call *call)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(call->tid, "status", &status) == 0 &&
	       number_after(status, "\nSigCgt:", 16) & RECURRING_SIGNALS;
}

void trapped_call_note_vain(struct carried *c, const struct held_call *call)
{
	static unsigned int calls, risky_calls;

	if (call->number == SYS_arch_prctl)
		return;
	carried_count_call(c);
	if (++calls % SAMPLED_CALLS || !trapped_call_is_risky(call))
		return;
	risky_calls += SAMPLED_CALLS;
	if (risky_calls % RISKY_CALLS_MAX == 0)
		carried_want_home(
			c,
			"signals could interrupt the calls that may use an inherited descriptor");
}

static bool has_kept(const struct carried *c)
{
	for (const struct carried_entry *e = NULL; (e = carried_next(c, e));)
		if (e->mode == CARRIED_KEPT)
			return true;
	return false;
}

static bool has_inherited(const struct carried *c)
{
	for (const struct carried_entry *e = NULL; (e = carried_next(c, e));)
		if (e->mode != CARRIED_OWN)
			return true;
	return false;
}

bool trapped_call_may_name_kept(const struct carried *c, const struct held_call *call)
{
	const int path = traps_find_path(call->number);

	return path >= 0 && call->args[path] && has_kept(c);
}

bool trapped_call_takes_turn(const struct carried *c, const struct held_call *call)
{
	if (call->number != SYS_flock || (uint32_t)call->args[1] != LOCK_EX)
		return false;
	for (const struct carried_entry *e = NULL; (e = carried_next(c, e));)
		if (e->mode == CARRIED_KEPT && !e->is_spare)
			return true;
	return false;
}

static const struct carried_entry *find_socket(const struct carried *c,
					       const struct held_call *call)
{
	return carried_find_socket(c, held_call_fd_name(call, call->args[0]).s);
}

bool trapped_call_find_peer(const struct carried *c, const struct held_call *call,
			    struct ucred *ret_peer)
{
	const struct carried_entry *e =
		call->number == SYS_getsockopt ? find_socket(c, call) : NULL;

	*ret_peer = e ? e->stand_in.facts.peer : (struct ucred){0, (uid_t)-1, (gid_t)-1};
	return !e || !e->awaits_peer;
}

enum socket_use trapped_call_sort(const struct carried *c, const struct held_call *call)
{
	const int n = call->number;
	const bool accepts = n == SYS_accept || n == SYS_accept4;
	const bool has_messages = n == SYS_sendmsg || n == SYS_sendmmsg;
	const struct carried_entry *e;
	bool is_unix;

	if (!accepts && !has_messages && n != SYS_getsockopt && n != SYS_setsockopt &&
	    (n != SYS_sendto || (uint32_t)call->args[5]))
		return SOCKET_USE_NONE;
	if (!carried_count(c))
		return SOCKET_USE_HARMLESS;
	e = find_socket(c, call);
	/* Through any socket, a kept or shared descriptor could get a number that has no trap. */
	if (!e)
		return has_messages && has_inherited(c) ? SOCKET_USE_DOUBT : SOCKET_USE_HARMLESS;
	is_unix = e->stand_in.facts.family == AF_UNIX;
	if (accepts)
		return SOCKET_USE_ACCEPT;
	if (has_messages)
		return is_unix || call->args[2 + (n == SYS_sendmmsg)] & MSG_OOB
			       ? SOCKET_USE_DOUBT
			       : SOCKET_USE_HARMLESS;
	if (n != SYS_sendto && !is_unix)
		return SOCKET_USE_HARMLESS;
	return n == SYS_getsockopt && (uint32_t)call->args[2] == SO_PEERCRED
		       ? SOCKET_USE_DOUBT
		       : SOCKET_USE_NEEDS_HOME;
}
