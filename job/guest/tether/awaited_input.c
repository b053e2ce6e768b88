/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the descriptors out of the arguments of system calls; see awaited_input.h. */
#include "job/guest/tether/awaited_input.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/system/proc.h"
#include "common/word_list.h"
#include "job/carried/stand_in.h"

/* After a move or a restore, the job has the terminal under the name that it has for the guest. */
#define MOVED_PTS CONF_JOB_DIR "/copy/ext/pts/"

static void add(struct awaited_input *a, pid_t tid, struct awaited entry)
{
	static const char *const inputs[] = {"pipe:", "/dev/pts/", "/dev/tty",
					     (STAND_IN_BLANK_LINK), NULL};
	char name[sizeof(MOVED_PTS) + sizeof(entry.name)] = "";

	if (a->count >= AWAITED_MAX ||
	    readlink(proc_path(tid, "fd/%u", entry.fd).s, name, sizeof(name) - 1) < 0)
		return;
	if (strncmp(name, MOVED_PTS, strlen(MOVED_PTS)) == 0)
		snprintf(entry.name, sizeof(entry.name), "/dev/pts/%.10s",
			 name + strlen(MOVED_PTS));
	else
		memcpy(entry.name, name, sizeof(entry.name) - 1);
	if (word_list_has_prefix_of(inputs, entry.name) ||
	    (a->count < AWAITED_MAX / 2 && strncmp(name, "socket:", strlen("socket:")) == 0))
		a->list[a->count++] = entry;
}

/* Only a socket reports POLLRDHUP, and only behind its input. */
static bool awaits_end(pid_t tid, uint32_t fd, uint32_t events)
{
	char name[sizeof("socket:")] = "";

	return events & POLLRDHUP &&
	       readlink(proc_path(tid, "fd/%u", fd).s, name, sizeof(name) - 1) > 0 &&
	       !strcmp(name, "socket:");
}

static void add_polled(struct awaited_input *a, const struct held_call *call)
{
	struct pollfd list[FD_SETSIZE];
	const size_t count = MIN((uint32_t)call->args[1], ARRAY_SIZE(list));

	if (!held_call_read(call, call->args[0], list, count * sizeof(*list)))
		return;
	for (size_t i = 0; i < count; i++)
		if (list[i].events & (POLLIN | POLLRDNORM) ||
		    awaits_end(call->tid, (uint32_t)list[i].fd, (uint16_t)list[i].events))
			add(a, call->tid,
			    (struct awaited){.how = AWAITED_POLL, .fd = (uint32_t)list[i].fd});
}

static void add_selected(struct awaited_input *a, const struct held_call *call)
{
	const uint32_t count = MIN((uint32_t)call->args[0], FD_SETSIZE);
	uint8_t bits[FD_SETSIZE / NBBY] = {0};

	if (!held_call_read(call, call->args[1], bits, howmany(count, NBBY)))
		return;
	for (uint32_t fd = 0; fd < count; fd++)
		if (isset(bits, fd))
			add(a, call->tid, (struct awaited){.how = AWAITED_POLL, .fd = fd});
}

static void add_watched(struct awaited_input *a, const struct held_call *call)
{
	uint32_t events = 0;

	if (held_call_read(call, call->args[3], &events, sizeof(events)) &&
	    (events & EPOLLIN || awaits_end(call->tid, (uint32_t)call->args[2], events)))
		add(a, call->tid,
		    (struct awaited){.how = AWAITED_OTHER, .fd = (uint32_t)call->args[2]});
}

static void add_read(struct awaited_input *a, const struct held_call *call)
{
	add(a, call->tid,
	    (struct awaited){
		    .how = AWAITED_READ, .fd = (uint32_t)call->args[0], .length = call->args[2]});
}

static void add_read_parts(struct awaited_input *a, const struct held_call *call)
{
	struct iovec parts[IOV_MAX];
	struct held_call whole = *call;

	if (call->args[2] > IOV_MAX ||
	    !held_call_read(call, call->args[1], parts, call->args[2] * sizeof(*parts)))
		return;
	whole.args[2] = 0;
	for (size_t i = 0; i < call->args[2]; i++)
		whole.args[2] += parts[i].iov_len;
	add_read(a, &whole);
}

static void add_spliced(struct awaited_input *a, const struct held_call *call)
{
	add_read(a,
		 &(struct held_call){.tid = call->tid, .args = {call->args[0], 0, call->args[4]}});
}

static void add_first(struct awaited_input *a, const struct held_call *call)
{
	add(a, call->tid, (struct awaited){.how = AWAITED_OTHER, .fd = (uint32_t)call->args[0]});
}

/* A kept descriptor has a lease, so that nobody opens it through /dev/fd. */
static void add_reopened(struct awaited_input *a, const struct held_call *call)
{
	_cleanup_free_ char *function = NULL;

	if (a->count < AWAITED_MAX && proc_read(call->tid, "wchan", &function) == 0 &&
	    strstr(function, "break_lease"))
		a->list[a->count++] = (struct awaited){STAND_IN_BLANK_LINK, .how = AWAITED_OTHER};
}

static const struct way {
	int number;
	bool is_always_held;
	void (*add)(struct awaited_input *a, const struct held_call *call);
} ways[] = {
	{SYS_read, false, add_read},          {SYS_readv, false, add_read_parts},
	{SYS_preadv2, false, add_read_parts}, {SYS_splice, false, add_spliced},
	{SYS_tee, false, add_first},          {SYS_vmsplice, false, add_first},
	{SYS_ioctl, true, add_first}, /* that sets the modes of a terminal */
	{SYS_poll, true, add_polled},         {SYS_ppoll, true, add_polled},
	{SYS_select, true, add_selected},     {SYS_pselect6, true, add_selected},
	{SYS_epoll_ctl, true, add_watched},
};

static const struct way *find_way(int number)
{
	for (size_t i = 0; i < ARRAY_SIZE(ways); i++)
		if (ways[i].number == number)
			return &ways[i];
	return NULL;
}

bool awaited_input_is_call(int number)
{
	return find_way(number);
}

void awaited_input_add(struct awaited_input *a, const struct held_call *call)
{
	const struct way *way = find_way(call->number);

	if (way)
		way->add(a, call);
}

static int search_thread(void *arg, pid_t pid, pid_t tid)
{
	struct held_call call;
	const struct way *way;

	if (!held_call_of(tid, &call))
		return 0;
	way = find_way(call.number);
	if (way && !way->is_always_held)
		way->add(arg, &call);
	else if (call.number == SYS_recvfrom || call.number == SYS_recvmsg)
		add_first(arg, &call);
	else if (call.number == SYS_open || call.number == SYS_openat || call.number == SYS_creat ||
		 call.number == SYS_openat2 || call.number == SYS_truncate ||
		 call.number == SYS_execve)
		add_reopened(arg, &call);
	return 0;
}

void awaited_input_search(struct awaited_input *a, const char *cgroup)
{
	(void)tasks_each_thread(cgroup, search_thread, a);
}
