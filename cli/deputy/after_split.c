/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fetches the job from the root's guest, and drops what it has taken along; see after_split.h. */
#include "cli/deputy/after_split.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#include "cli/run/family/proxy.h"
#include "cli/run/family/semaphores.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/link/lane.h"
#include "job/watcher/deputy_call.h"

static int receive_fd(int guest)
{
	char byte;
	int fd = -1;

	(void)unix_receive_fd(guest, &byte, 1, &fd, 0);
	return fd;
}

static Mosix__JobSpec *fetch_job(void)
{
	_cleanup_fd_ int guest = unix_connect(SPLIT_SOCKET), file = receive_fd(guest);
	_cleanup_(msg_freep) Mosix__JobSpec *spec = NULL;
	_cleanup_free_ char *packed = NULL;
	size_t len;

	if (file >= 0 && fd_read_all(file, CHAN_FRAME_MAX, &packed, &len) == 0)
		spec = msg_unpack(&mosix__job_spec__descriptor, (uint8_t *)packed, len);
	if (!spec || !spec->split)
		return NULL;
	for (size_t i = 0; i < spec->split->n_semaphores; i++) {
		_cleanup_fd_ int place = receive_fd(guest), fd = fd_reopen(place, O_RDWR);

		if (semaphores_adopt(spec->split->semaphores[i], fd) < 0)
			return NULL;
	}
	return steal_ptr(spec);
}

static const Mosix__Descriptor *find_listed(const Mosix__JobSpec *spec, int fd)
{
	for (size_t i = 0; i < spec->n_descriptors; i++)
		if (spec->descriptors[i]->number == (uint32_t)fd)
			return spec->descriptors[i];
	return NULL;
}

/*
 * Closes what the job has taken along, and notes what we may have to hold for it. It may have
 * opened or closed sockets since the plan was made, and the plan does not name its spare pipes.
 */
static bool sort_descriptors(struct run_automatic *a)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	size_t capacity = 0;
	struct stat st;

	if (proc_fds_open(&f, getpid()) < 0)
		return false;
	while (proc_fds_next(&f)) {
		const Mosix__Descriptor *d = find_listed(a->split, f.number);

		if (fcntl(f.number, F_GETFD) != 0 || (d && !d->carried_mode) ||
		    (f.number <= STDERR_FILENO &&
		     a->split->stdio[f.number] != MOSIX__STDIO_KIND__STDIO_NULL))
			continue;
		if (fstat(f.number, &st) < 0 || !(S_ISSOCK(st.st_mode) || S_ISFIFO(st.st_mode) ||
						  (d && d->carried_mode != CARRIED_OWN)))
			close(f.number);
		else if (ARRAY_APPEND(a->carried, capacity, a->carried_count, f.number) < 0)
			return false;
	}
	return true;
}

/* The job has these timers too. It gets all other signals that have come since it was saved. */
static void stop_timers(void)
{
	static const struct {
		__itimer_which_t which;
		int signal;
	} timers[] = {{ITIMER_REAL, SIGALRM}, {ITIMER_VIRTUAL, SIGVTALRM}, {ITIMER_PROF, SIGPROF}};
	siginfo_t info;
	sigset_t set;

	for (size_t i = 0; i < ARRAY_SIZE(timers); i++) {
		(void)setitimer(timers[i].which, &(struct itimerval){0}, NULL);
		sigemptyset(&set);
		sigaddset(&set, timers[i].signal);
		if (sigtimedwait(&set, &info, &(struct timespec){0}) > 0 &&
		    info.si_code != SI_KERNEL)
			raise(timers[i].signal);
	}
}

struct deputy_end after_split_run(void)
{
	_cleanup_(msg_freep) Mosix__JobSpec *spec = fetch_job();
	struct run_automatic automatic = {.split = spec};
	const struct run_opts opts = {.argv = &program_invocation_name, .automatic = &automatic};
	struct deputy_end end = {.signal = SIGKILL};
	struct deputy *d;
	struct err e;

	if (!spec) {
		voice_say(&voice_of_child, "process %d is lost: its deputy cannot fetch the job",
			  (int)getpid());
		return end;
	}
	deputy_set_title(spec->name);
	stop_timers();
	d = sort_descriptors(&automatic) ? deputy_new(&opts) : NULL;
	if (!d)
		voice_say(&voice_of_child, "process %d is lost: out of memory", (int)getpid());
	else if (deputy_adopt(d, &e) == 0)
		end = deputy_run(d);
	else
		voice_say(deputy_voice(d), "%s is lost: %s", spec->name, e.text);
	deputy_free(d);
	free(automatic.carried);
	return end;
}

void after_split_run_proxy(const char *deputy)
{
	deputy_set_title(program_invocation_name);
	stop_timers();
	proxy_run((pid_t)number_after(deputy, "", 10));
}
