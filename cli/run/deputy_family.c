/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy of an automatic child (doc/families.md) keeps the place of that process among its
 * relatives: it is in the same process group, and it ends when that process ends.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/family/proxy.h"
#include "cli/run/family/relayed_output.h"
#include "cli/run/family/semaphores.h"
#include "common/clock.h"
#include "common/fd.h"

#define RETRY_USEC 10000
#define STALLED_MS 200 /* a reader that takes nothing for this long may be waiting for the job */

_Static_assert(FAR_NAME_BYTES == LINK_CALL_WORDS * sizeof(uint64_t), "a name fills a call");

static bool is_behind(const struct deputy *d, unsigned int stream, const uint64_t *offsets)
{
	return d->outputs[stream] && !endpoint_is_closed(d->ep, stream) &&
	       endpoint_delivered_total(d->ep, stream) < offsets[stream];
}

static uint64_t find_behind(const struct deputy *d, const uint64_t *offsets)
{
	uint64_t streams = 0;

	for (unsigned int i = 0; i < endpoint_stream_end(d->ep); i++)
		streams |= is_behind(d, i, offsets) ? link_output_bit(i) : 0;
	return streams;
}

static bool is_stalled(struct deputy *d, unsigned int stream)
{
	const uint64_t at = 1 + endpoint_delivered_total(d->ep, stream);

	if (stream == LINK_TTY_OUT ||
	    fd_poll(d->outputs[stream]->fd, POLLOUT, d->stalled[stream] == at ? 0 : STALLED_MS))
		return false;
	d->stalled[stream] = at;
	return true;
}

/* At home a full pipe stops only the thread that writes it, so the calls of a pool pass one. */
bool deputy_family_holds(struct deputy *d, const struct link_frame *f)
{
	if (f->kind != LINK_CALL && f->kind != LINK_KILL && f->kind != LINK_ORPHANS)
		return false;
	for (unsigned int i = 0; i < endpoint_stream_end(d->ep); i++)
		if (is_behind(d, i, d->written) && (f->kind != LINK_CALL || !is_stalled(d, i)))
			return true;
	return d->has_new_want;
}

void deputy_family_post(struct deputy *d)
{
	if (d->opts->automatic)
		semaphores_post(find_behind(d, d->posted));
}

static void lead(struct deputy *d, bool session)
{
	group_witness_stop(&d->witness);
	if (session)
		(void)setsid();
	else
		(void)setpgid(0, 0);
	group_witness_start(&d->witness);
}

/* The deputy serves nothing else meanwhile. It has delivered all output that is not stalled. */
static int wait_for_semaphore(sem_t *s, int ms)
{
	const int64_t nsec = clock_read_nsec(CLOCK_MONOTONIC) + ms * INT64_C(1000000);

	if (!ms)
		return sem_trywait(s) < 0 ? -EAGAIN : 0;
	return sem_clockwait(s, CLOCK_MONOTONIC,
			     &(struct timespec){nsec / 1000000000, nsec % 1000000000}) < 0
		       ? -FAR_AGAIN
		       : 0;
}

static int call_semaphore(struct deputy *d, enum link_call call, const uint64_t *args, int ms)
{
	struct semaphore *sem = semaphores_find(args[0]);
	int value = 0;

	if (!sem)
		return -EINVAL;
	/*
	 * A thread whose output waits must take no lock, because its post would wait too. A lock
	 * whose post waits already is the exception: Python holds up all threads while it tries
	 * one.
	 */
	if (call == LINK_CALL_WAIT && !sem->late_posts && args[2] & find_behind(d, d->written)) {
		usleep(RETRY_USEC);
		return -FAR_AGAIN;
	}
	if (call == LINK_CALL_WAIT)
		return wait_for_semaphore(sem->real, ms);
	if (call == LINK_CALL_VALUE)
		return sem_getvalue(sem->real, &value) < 0 ? -errno : value;
	sem->late_posts++;
	sem->streams |= args[2];
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++)
		if (args[2] & link_output_bit(s))
			d->posted[s] = d->written[s];
	deputy_family_post(d);
	return 0;
}

static int open_semaphore(struct deputy *d, const char name[FAR_NAME_BYTES])
{
	const int r = semaphores_open(name);

	if (r == -EMFILE)
		deputy_say(d,
			   "a worker on another node can open only %d semaphores; pass it fewer "
			   "locks and queues, or do not use --spread",
			   FAR_SEMAPHORES_MAX);
	return r;
}

static int64_t call_stream(const struct deputy *d, enum link_call call, const uint64_t *args,
			   int ms)
{
	const unsigned int stream =
		args[0] < LINK_STREAM_END ? (unsigned int)args[0] : LINK_CONTROL;
	const struct ufd *u = d->outputs[stream] ? d->outputs[stream] : d->inputs[stream].from;
	struct stat st;
	int64_t r;

	if (!u || u->fd < 0)
		return -EBADF;
	if (call == LINK_CALL_WRITE)
		return relayed_output_write(stream, u->fd, args[1]);
	if (call == LINK_CALL_POLL) {
		r = fd_poll(u->fd, POLLIN, ms);
		return r || !ms ? r : -FAR_AGAIN;
	}
	if (call == LINK_CALL_SEEK)
		r = lseek(u->fd, (off_t)args[1], (int)args[2]);
	else if (call == LINK_CALL_TRUNCATE)
		r = ftruncate(u->fd, (off_t)args[1]);
	else if (call == LINK_CALL_SIZE)
		r = fstat(u->fd, &st) < 0
			    ? -1
			    : MIN(st.st_size, LINK_SIZE_MASK) | (int64_t)(st.st_mode & ALLPERMS)
									<< LINK_MODE_SHIFT;
	else if (call == LINK_CALL_CHMOD)
		r = fchmod(u->fd, (mode_t)args[1]);
	else if (call == LINK_CALL_CHOWN)
		r = fchown(u->fd, (uid_t)args[1], (gid_t)args[2]);
	else if (call == LINK_CALL_TOUCH)
		r = futimens(u->fd, (struct timespec[]){{.tv_nsec = UTIME_OMIT},
							{(time_t)args[1], (long)args[2]}});
	else
		r = fsync(u->fd);
	return r < 0 ? -errno : r;
}

static void make_call(struct deputy *d, enum link_call call, const uint8_t *body)
{
	const uint64_t args[LINK_CALL_WORDS] = {le_get64(body), le_get64(body + 8),
						le_get64(body + 16)};
	const int ms = (int)MIN(args[1], FAR_WAIT_MS);
	int64_t r;
	uint8_t result[sizeof(r)];

	if (call == LINK_CALL_OPEN)
		r = open_semaphore(d, (const char *)body);
	else if (call < LINK_CALL_POLL)
		r = call_semaphore(d, call, args, ms);
	else
		r = call_stream(d, call, args, ms);
	le_put(result, (uint64_t)r, sizeof(result));
	if (call != LINK_CALL_POST &&
	    endpoint_control_put(d->ep, LINK_RESULT, 0, result, sizeof(result)) < 0)
		d->own_error = -ENOBUFS;
}

bool deputy_family_refuses(struct deputy *d, unsigned int stream)
{
	if (d->is_unused[stream] && !d->own_error) {
		deputy_say(d, "a worker uses more pipes than it could take to another node; start "
			      "fewer workers, or do not use --spread");
		d->own_error = -EMFILE;
	}
	return d->is_unused[stream];
}

void deputy_family_obey(struct deputy *d, const struct link_frame *f)
{
	d->has_new_want |= f->kind == LINK_WANT;
	if (f->kind == LINK_FLUSH)
		d->written[f->arg] = le_get64(f->data);
	else if (f->kind == LINK_DESCENDANT)
		proxies_add((pid_t)le_get32(f->data));
	else if (f->kind == LINK_LEADS)
		lead(d, f->arg);
	else if (f->kind == LINK_WANT && f->arg == LINK_TTY_IN)
		d->leaves_keys = false;
	else if (f->kind == LINK_CALL)
		make_call(d, f->arg, f->data);
	else if (f->kind == LINK_WANT && !deputy_family_refuses(d, f->arg))
		deputy_input_want(d, f->arg, le_get64(f->data),
				  le_get32(f->data + sizeof(uint64_t)));
}

/* The job signals its own processes, so we must not forward our copy of the signal. */
int deputy_family_kill_group(struct deputy *d, int sig)
{
	sigset_t one, before;
	int error;

	if (!sig)
		return 0;
	sigemptyset(&one);
	sigaddset(&one, sig);
	sigprocmask(SIG_BLOCK, &one, &before);
	error = kill(0, sig) < 0 ? errno : 0;
	(void)sigtimedwait(&one, NULL, &(struct timespec){0});
	sigprocmask(SIG_SETMASK, &before, NULL);
	(void)group_witness_saw(&d->witness, sig);
	return error;
}

/* If we cannot fork, our parent waits for the orphans too. */
void deputy_family_hand_over(struct deputy *d, int status)
{
	int ends[2];
	pid_t heir;
	char byte;

	if (d->is_heir || d->ended || pipe2(ends, O_CLOEXEC) < 0)
		return;
	term_set_cooked(&d->io.term);
	d->leaves_keys = true;
	group_witness_stop(&d->witness);
	heir = fork();
	if (heir == 0) {
		close(ends[0]);
		d->is_heir = true;
		d->kill_deadline = 0;
		d->predecessor = ends[1];
		deputy_daemon_hang_up(d);
		group_witness_start(&d->witness);
		deputy_daemon_redial(d);
		return;
	}
	close(ends[1]);
	/* Home would kill the job if we ended before it knows the heir. */
	(void)fd_read_full(ends[0], &byte, 1);
	close(ends[0]);
	if (heir < 0)
		return;
	deputy_input_give_back(d);
	_exit(deputy_end(&(struct deputy_end){WEXITSTATUS(status),
					      WIFSIGNALED(status) ? WTERMSIG(status) : 0}));
}
