/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the calls that take a descriptor, and builds their filter; see traps.h. */
#include "job/carried/traps.h"

#include <asm/prctl.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/seccomp.h>

#include "common/array.h"
#include "job/carried/filter_words.h"

#define RANGES_MAX 32 /* of all sets together */
#define READING_CALLS 6

/* These take a descriptor first. The first READING_CALLS read from it. */
static const uint16_t calls[] = {
	SYS_read,
	SYS_readv,
	SYS_preadv2,
	SYS_recvfrom,
	SYS_recvmsg,
	SYS_recvmmsg,
	SYS_pread64,
	SYS_preadv,
	SYS_write,
	SYS_writev,
	SYS_pwrite64,
	SYS_pwritev,
	SYS_pwritev2,
	SYS_vmsplice,
	SYS_lseek,
	SYS_fstat,
	SYS_newfstatat,
	SYS_statx,
	SYS_fstatfs,
	SYS_ioctl,
	SYS_fcntl,
	SYS_flock,
	SYS_dup,
	SYS_dup2,
	SYS_dup3,
	SYS_fsync,
	SYS_fdatasync,
	SYS_sync_file_range,
	SYS_syncfs,
	SYS_ftruncate,
	SYS_fallocate,
	SYS_fchmod,
	SYS_fchown,
	SYS_fchownat,
	SYS_utimensat,
	SYS_linkat,
	SYS_execveat,
	SYS_fgetxattr,
	SYS_fsetxattr,
	SYS_flistxattr,
	SYS_fremovexattr,
	SYS_connect,
	SYS_bind,
	SYS_listen,
	SYS_accept,
	SYS_accept4,
	SYS_sendto,
	SYS_sendmsg,
	SYS_sendmmsg,
	SYS_shutdown,
	SYS_getsockname,
	SYS_getpeername,
	SYS_getsockopt,
	SYS_setsockopt,
	SYS_epoll_wait,
	SYS_epoll_pwait,
	SYS_epoll_pwait2,
	SYS_timerfd_settime,
	SYS_timerfd_gettime,
	SYS_signalfd4,
	SYS_inotify_add_watch,
	SYS_inotify_rm_watch,
	SYS_pidfd_send_signal,
};

static const uint16_t input_calls[] = {SYS_ioctl, SYS_fcntl, SYS_dup,
				       SYS_dup2,  SYS_dup3,  SYS_shutdown};

/* The filter holds these whatever their descriptors are. All but the last read from @first. */
static const struct {
	uint16_t number;
	uint8_t first, second; /* arguments */
} double_calls[] = {
	{SYS_sendfile, 1, 0},        {SYS_splice, 0, 2},    {SYS_tee, 0, 1},
	{SYS_copy_file_range, 0, 2}, {SYS_epoll_ctl, 0, 2},
};

/* A path such as /dev/fd/N leads these to a stand-in. Neither its lease nor a shim notices that. */
static const struct {
	uint16_t number;
	uint8_t path; /* argument */
} path_calls[] = {
	{SYS_readlink, 0}, {SYS_readlinkat, 1}, {SYS_chmod, 0},     {SYS_fchmodat, 1},
	{SYS_chown, 0},    {SYS_fchownat, 1},   {SYS_utimensat, 1}, {SYS_statfs, 0},
};

static_assert(ARRAY_SIZE(calls) + READING_CALLS + ARRAY_SIZE(double_calls) +
			      ARRAY_SIZE(path_calls) + ARRAY_SIZE(input_calls) + 2 * RANGES_MAX +
			      24 <=
		      TRAPS_LENGTH_MAX,
	      "the longest filter");

bool traps_add(struct traps *t, uint32_t number, enum carried_mode mode, bool is_regular)
{
	uint8_t *set = mode == CARRIED_KEPT ? t->kept : t->shared;

	if (mode == CARRIED_OWN || number >= TRAPS_NUMBER_END)
		return mode == CARRIED_OWN;
	set[number / NBBY] |= (uint8_t)(1u << number % NBBY);
	t->holds_polls |= !is_regular;
	return true;
}

/* Finds the next run of numbers, from *@end on. */
static bool next_range(const uint8_t *set, uint32_t *first, uint32_t *end)
{
	for (*first = *end; *first < TRAPS_NUMBER_END && isclr(set, *first);)
		++*first;
	for (*end = *first; *end < TRAPS_NUMBER_END && isset(set, *end);)
		++*end;
	return *first < *end;
}

static size_t count_ranges(const uint8_t *set)
{
	size_t count = 0;

	for (uint32_t first, end = 0; next_range(set, &first, &end);)
		count++;
	return count;
}

bool traps_exist(const struct traps *t)
{
	return memcmp(t, &(struct traps){0}, offsetof(struct traps, holds_polls)) != 0;
}

/* Shells duplicate their outputs all the time, and those calls must not fail with EINTR. */
static void find_inputs(const struct traps *t, uint8_t ret[TRAPS_NUMBER_END / NBBY])
{
	memcpy(ret, t->shared, sizeof(t->shared));
	ret[0] &= (uint8_t)~(1u << STDOUT_FILENO | 1u << STDERR_FILENO);
}

bool traps_fit(const struct traps *t)
{
	uint8_t inputs[sizeof(t->shared)];

	find_inputs(t, inputs);
	return count_ranges(t->kept) + count_ranges(t->shared) + count_ranges(inputs) <= RANGES_MAX;
}

static void put(struct sock_filter **to, struct sock_filter instruction)
{
	*(*to)++ = instruction;
}

#define PUT(to, ...) put(to, (struct sock_filter)__VA_ARGS__)

/* Holds mmap() and the first @count of @numbers if their descriptor is in @set. */
static void put_set(struct sock_filter **to, const uint8_t *set, const uint16_t *numbers,
		    size_t count)
{
	size_t left = 2 * count_ranges(set); /* instructions before the one that holds */

	if (!left)
		return;
	for (size_t i = 0; i < count; i++)
		PUT(to, SKIP(BPF_JEQ, numbers[i], (uint8_t)(count - i + 2), 0));
	PUT(to, SKIP(BPF_JEQ, SYS_mmap, 0, (uint8_t)(left + 5)));
	PUT(to, LOAD(args[4]));
	PUT(to, SKIP(BPF_JGE, 0, 1, 1));
	PUT(to, LOAD(args[0]));
	for (uint32_t first, end = 0; next_range(set, &first, &end); left -= 2) {
		PUT(to, SKIP(BPF_JGE, first, 0, (uint8_t)left));
		PUT(to, SKIP(BPF_JGE, end, left == 2, (uint8_t)(left - 2)));
	}
	PUT(to, HOLD);
	PUT(to, LOAD(nr));
}

size_t traps_build(const struct traps *t, struct sock_filter ret[TRAPS_LENGTH_MAX])
{
	const size_t count = ARRAY_SIZE(double_calls) - !t->holds_polls;
	const size_t paths = count_ranges(t->kept) ? ARRAY_SIZE(path_calls) : 0;
	uint8_t inputs[sizeof(t->shared)];
	struct sock_filter *to = ret;

	if (!traps_exist(t))
		return 0;
	PUT(&to, SKIP(BPF_JEQ, SYS_arch_prctl, 0, 4));
	PUT(&to, LOAD(args[0]));
	PUT(&to, SKIP(BPF_JEQ, ARCH_SET_FS, 0, 1));
	PUT(&to, HOLD);
	PUT(&to, LOAD(nr));
	for (size_t i = 0; i < paths; i++)
		PUT(&to, SKIP(BPF_JEQ, path_calls[i].number, (uint8_t)(paths - 1 - i + count), 0));
	for (size_t i = 1; i <= count; i++)
		PUT(&to,
		    SKIP(BPF_JEQ, double_calls[i - 1].number, (uint8_t)(count - i), i == count));
	PUT(&to, HOLD);
	put_set(&to, t->kept, calls, ARRAY_SIZE(calls));
	put_set(&to, t->shared, calls, READING_CALLS);
	find_inputs(t, inputs);
	put_set(&to, inputs, input_calls, ARRAY_SIZE(input_calls));
	return (size_t)(to - ret);
}

static bool is_about_exec(const struct held_call *call)
{
	const uint32_t command = (uint32_t)call->args[1];

	if (call->number == SYS_fcntl)
		return command == F_GETFD || command == F_SETFD;
	return call->number == SYS_ioctl && (command == FIOCLEX || command == FIONCLEX);
}

bool traps_is_duplication(const struct held_call *call)
{
	const uint32_t command = (uint32_t)call->args[1];

	if (call->number == SYS_fcntl)
		return command == F_DUPFD || command == F_DUPFD_CLOEXEC;
	return call->number == SYS_dup || call->number == SYS_dup2 || call->number == SYS_dup3;
}

int traps_find_path(int number)
{
	for (size_t i = 0; i < ARRAY_SIZE(path_calls); i++)
		if (number == path_calls[i].number)
			return path_calls[i].path;
	return -1;
}

/* Such a change of a stand-in would not reach the other processes that have the connection. */
static bool changes_connection(const struct held_call *call)
{
	const uint32_t command = (uint32_t)call->args[1];

	return call->number == SYS_shutdown || (call->number == SYS_fcntl && command == F_SETFL) ||
	       (call->number == SYS_ioctl && command == FIONBIO);
}

static bool concerns_input(const struct held_call *call)
{
	const uint32_t fd = (uint32_t)call->args[0];

	if (call->number == SYS_ioctl && (uint32_t)call->args[1] == FIONREAD)
		return true;
	return (traps_is_duplication(call) || changes_connection(call)) && fd != STDOUT_FILENO &&
	       fd != STDERR_FILENO;
}

struct trapped_use traps_find_use(const struct held_call *call)
{
	const uint64_t *a = call->args;

	if (call->number == SYS_mmap)
		return (struct trapped_use){1, {(uint32_t)a[4]}, false};
	for (size_t i = 0; i < ARRAY_SIZE(double_calls); i++)
		if (call->number == double_calls[i].number)
			return (struct trapped_use){2,
						    {(uint32_t)a[double_calls[i].first],
						     (uint32_t)a[double_calls[i].second]},
						    true};
	for (size_t i = 0; i < ARRAY_SIZE(calls) && !is_about_exec(call); i++)
		if (call->number == calls[i])
			return (struct trapped_use){
				1, {(uint32_t)a[0]}, i < READING_CALLS || concerns_input(call)};
	return (struct trapped_use){0};
}
