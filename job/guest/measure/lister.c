/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has mosix-list read the job's own /proc, and sends what has changed; see lister.h. */
#include "job/guest/measure/lister.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/time_budget.h"
#include "job/guest/event_loop.h"
#include "job/guest/inspector.h"
#include "job/twins/process_list.h"

constexpr double LOOK_SECONDS = 20;
/* A new process may yet execute a program, or change its group or title. */
constexpr double FIRST_PAUSE = 0.02;
constexpr double LAST_PAUSE = 1.0;
constexpr unsigned int LOOK_SHARE = 50;
constexpr int64_t CHANGE_USEC = 100'000; /* from the budget, because a change costs home time */

struct look {
	size_t length;
	int64_t cpu_usec;
	bool is_cut;
};

static struct {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct inspector inspector;
	uint8_t *found; /* shared with the inspector */
	ev_io ends;     /* an epoll set of the pidfds that the inspector holds */
	ev_timer timer;
	double pause;
	struct time_budget budget;
	struct packer sent;
	bool is_due, repeats, has_told_of_cut;
} lister;

/* Returns the next process that needs a twin, or 0. A deputy has the PID of the first one. */
static pid_t next_process(const Mosix__JobSpec *spec, DIR *proc)
{
	const bool has_deputy = !spec->detach && (!spec->restore_file || spec->parent);

	for (const struct dirent *entry; (entry = readdir(proc));) {
		const int64_t pid = number_parse(entry->d_name, 2, INT32_MAX);

		if (pid > 0 && pid != spec->parent_pid && !(has_deputy && pid == spec->pid))
			return (pid_t)pid;
	}
	return 0;
}

/* ------------------------------------------------------------------ the inspector */

static void watch_ends(const struct job_copy *c)
{
	static int pidfds[PROCESS_LIST_MAX];
	static size_t count;
	_cleanup_free_ pid_t *pids = nullptr;
	const int found = tasks_list(c->cgroup, &pids);

	while (count)
		close(pidfds[--count]);
	for (int i = 0; i < found && count < PROCESS_LIST_MAX; i++) {
		const int fd = pidfd_open(pids[i], 0);

		if (fd < 0)
			continue;
		pidfds[count++] = fd;
		(void)epoll_ctl(lister.ends.fd, EPOLL_CTL_ADD, fd,
				&(struct epoll_event){.events = EPOLLIN});
	}
}

static ssize_t read_file(pid_t pid, const char *name, void *ret, size_t size)
{
	_cleanup_fd_ int fd =
		open(job_copy_proc_path(lister.copy, (uint32_t)pid, name).s, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? -errno : fd_read_up_to(fd, ret, size);
}

/* Returns false if the process has ended. */
static bool describe(struct process_record *r, size_t room)
{
	static uint8_t arguments[PROCESS_ARGUMENTS_MAX];
	char stat[1024] = "", *name_end, state;
	const char *name;
	ssize_t length;
	int threads;

	if (read_file(r->pid, "stat", stat, sizeof(stat) - 1) < 0 || !(name = strchr(stat, '(')) ||
	    !(name_end = strrchr(name, ')')) ||
	    /* NOLINTNEXTLINE(cert-err34-c): the kernel's text */
	    sscanf(name_end,
		   ") %c %*s %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %d", &state,
		   &r->group, &threads) != 3 ||
	    (strchr("ZX", state) && threads <= 1))
		return false;
	*name_end = '\0';
	strlcpy(r->name, name + 1, sizeof(r->name));
	r->arguments = arguments;
	length = read_file(r->pid, "cmdline", arguments, MIN(room, sizeof(arguments)));
	r->length = (size_t)MAX(length, 0);
	return true;
}

static int list_processes(const struct job_copy *c, const void *question, void *answer)
{
	const int64_t begun_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
	struct packer p = packer_on(lister.found, PROCESS_LIST_BYTES);
	size_t room = PROCESS_LIST_BYTES - PROCESS_LIST_MAX * PROCESS_RECORD_MIN, count = 0;
	_cleanup_dir_ DIR *proc = nullptr;
	struct look *ret = answer;
	const int r = fd_opendir(c->proc, ".", &proc);

	if (r < 0)
		return r;
	watch_ends(c);
	for (pid_t pid; !ret->is_cut && (pid = next_process(c->spec, proc));) {
		struct process_record record = {.pid = pid};

		ret->is_cut = count == PROCESS_LIST_MAX;
		if (ret->is_cut || !describe(&record, room))
			continue;
		process_record_pack(&p, &record);
		room -= record.length;
		count++;
	}
	ret->length = p.len;
	ret->cpu_usec = (clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - begun_nsec) / 1000;
	return 0;
}

/* ------------------------------------------------------------------ the guest */

static void look_in(double seconds)
{
	seconds = MAX(seconds, (double)time_budget_wait(&lister.budget) / 1e6);
	if (ev_is_active(&lister.timer) && ev_timer_remaining(event_loop, &lister.timer) <= seconds)
		return;
	ev_timer_stop(event_loop, &lister.timer);
	ev_timer_set(&lister.timer, seconds, 0);
	ev_timer_start(event_loop, &lister.timer);
}

/* Returns true if the list has changed. */
static bool send_list(const uint8_t *list, size_t length)
{
	Mosix__ProcessList m = MOSIX__PROCESS_LIST__INIT;
	const bool has_changed = length != lister.sent.len ||
				 (length && memcmp(list, lister.sent.data, length) != 0);

	if ((!has_changed && !lister.repeats) || FAIL_POINT("guest/listed") < 0)
		return false;
	lister.repeats = lister.sent.failed = false;
	lister.sent.len = 0;
	pack_raw(&lister.sent, list, length);
	m.has_job = m.has_gen = m.has_list = true;
	m.job = lister.copy->job;
	m.gen = lister.copy->gen;
	m.list = (ProtobufCBinaryData){length, (uint8_t *)list};
	daemon_send(lister.daemon, MOSIX__MSG_TYPE__MSG_PROCESS_LIST, &m.base);
	return has_changed;
}

/* The processes of a copy that has left or is parked end, but the job still has them. */
static void on_list(void *unused, void *answer)
{
	const struct look *look = answer;

	if (!look || look->length > PROCESS_LIST_BYTES || !job_copy_is_running(lister.copy)) {
		look_in(look ? FIRST_PAUSE : LAST_PAUSE);
		return;
	}
	time_budget_spend(&lister.budget, look->cpu_usec, LOOK_SHARE);
	if (send_list(lister.found, look->length)) {
		time_budget_spend(&lister.budget, CHANGE_USEC, 1);
		lister.pause = FIRST_PAUSE;
	}
	if (look->is_cut && !lister.has_told_of_cut)
		daemon_tell_user(lister.daemon, "ps shows only %zu of the job's processes",
				 PROCESS_LIST_MAX);
	lister.has_told_of_cut |= look->is_cut;
	ev_io_start(event_loop, &lister.ends);
	if (lister.is_due || lister.pause <= LAST_PAUSE)
		look_in(lister.is_due ? 0 : lister.pause);
	lister.pause = MIN(4 * lister.pause, 2 * LAST_PAUSE);
}

static void on_end(struct ev_loop *loop, ev_io *w, int revents)
{
	ev_io_stop(loop, w);
	lister_look(false);
}

static bool prepare_inspector(void)
{
	const int flags = MAP_SHARED | MAP_ANONYMOUS;
	void *memory;

	if (lister.found)
		return true;
	if (lister.ends.fd < 0)
		ev_io_set(&lister.ends, epoll_create1(EPOLL_CLOEXEC), EV_READ);
	if (lister.ends.fd < 0)
		return false;
	/* cppcheck-suppress invalidFunctionArg ; there is no file */
	memory = mmap(nullptr, PROCESS_LIST_BYTES, PROT_READ | PROT_WRITE, flags, -1, 0);
	lister.found = memory == MAP_FAILED ? nullptr : memory;
	lister.inspector = (struct inspector){.copy = lister.copy, .kept_fd = lister.ends.fd};
	return lister.found;
}

static void on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	static const struct inspection kind = {"mosix-list", list_processes, 0, sizeof(struct look),
					       INSPECTOR_READS};
	_cleanup_dir_ DIR *proc = nullptr;

	lister.is_due = inspector_is_busy(&lister.inspector);
	if (lister.is_due)
		return;
	if (!job_copy_is_running(lister.copy)) {
		look_in(FIRST_PAUSE);
	} else if (fd_opendir(lister.copy->proc, ".", &proc) == 0 &&
		   !next_process(lister.copy->spec, proc)) {
		(void)send_list(nullptr, 0);
	} else if (prepare_inspector()) {
		ev_io_stop(loop, &lister.ends);
		inspector_ask(&lister.inspector, &kind, nullptr, LOOK_SECONDS, on_list);
	}
}

void lister_look(bool repeats)
{
	lister.repeats |= repeats;
	if (lister.copy)
		look_in(0);
}

bool lister_has_sent(pid_t pid)
{
	struct unpacker u = {.data = lister.sent.data, .len = lister.sent.len};

	for (struct process_record r; process_record_unpack(&u, &r) && r.pid <= pid;)
		if (r.pid == pid)
			return true;
	return false;
}

/* Most short jobs end before the first look. */
void lister_start(const struct job_copy *copy, struct daemon_connection *daemon)
{
	if (!copy->spec->pids)
		return;
	lister.copy = copy;
	lister.daemon = daemon;
	lister.repeats = copy->gen > 1;
	ev_io_init(&lister.ends, on_end, -1, 0);
	ev_init(&lister.timer, on_timer);
	look_in(FIRST_PAUSE);
}

void lister_stop(void)
{
	if (!lister.copy)
		return;
	lister.copy = nullptr;
	ev_timer_stop(event_loop, &lister.timer);
	ev_io_stop(event_loop, &lister.ends);
	inspector_stop(&lister.inspector);
}
