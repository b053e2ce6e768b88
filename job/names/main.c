/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-names answers the lookups of one user's jobs at their home, sends their signals, and writes
 * their lines to the system log, with that user's rights (daemon/home/user_names.h). Each lookup
 * has a thread, so that a slow one delays no other. The process ends when mosixd closes
 * descriptor 3.
 */
#include <argp.h>
#include <errno.h>
#include <grp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/scope_lock.h"
#include "common/version.h"
#include "job/names/dns.h"
#include "job/names/nscd.h"
#include "job/names/processes.h"
#include "proto/mosix.pb-c.h"

#define DAEMON_FD 3
#define THREADS_MAX 768 /* each may have a socket */

/* The only lock. It guards @output, @running and the list in find_result(). */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct chan *output;
static Mosix__NameLookup *running[THREADS_MAX];

/* chan_flush() would also read, and so take a request from the main thread. */
static void flush_output(void)
{
	for (chan_write(output);
	     chan_queued(output) && fd_poll(chan_fd(output), POLLOUT, -1) == POLLOUT;)
		chan_write(output);
}

/*
 * The guest may repeat a request before it has the answer. Returns the result of one that must act
 * only once, or a place for it that holds -1.
 */
static int *find_result(const Mosix__NameLookup *m)
{
	static struct {
		uint64_t job, gen, serial, kind;
	} done[THREADS_MAX];
	static int results[THREADS_MAX];
	static size_t count;
	const typeof(*done) request = {m->job, m->gen, m->serial, m->kind};
	size_t i;

	LOCK_SCOPE(&lock);
	for (i = 0; i < THREADS_MAX; i++)
		if (!memcmp(&done[i], &request, sizeof(request)))
			return &results[i];
	i = count++ % THREADS_MAX;
	done[i] = request;
	results[i] = -1;
	return &results[i];
}

static void send_signal(const Mosix__NameLookup *m, struct packer *ret)
{
	struct unpacker u = {.data = m->data.data, .len = m->data.len};
	const pid_t pid = (pid_t)unpack_u32(&u);
	const int sig = (int)unpack_u32(&u);
	int *result = find_result(m);

	if (*result < 0 && (u.failed || (pid >= -1 && pid <= 1) || pid == getpid()))
		*result = ESRCH;
	else if (*result < 0)
		*result = kill(pid, sig) < 0 ? errno : 0;
	pack_u32(ret, (uint32_t)*result);
}

static int connect_log(int type)
{
	static const struct sockaddr_un log = {AF_UNIX, CONF_SYSTEM_LOG};
	_cleanup_fd_ int fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);

	return fd < 0 || connect(fd, (const struct sockaddr *)&log, sizeof(log)) < 0
		       ? -errno
		       : steal_fd(&fd);
}

static void write_log(const Mosix__NameLookup *m)
{
	int *result = find_result(m);
	_cleanup_fd_ int fd = *result < 0 ? connect_log(SOCK_DGRAM) : -EALREADY;
	struct unpacker lines = {.data = m->data.data, .len = m->data.len};
	const bool is_stream = fd == -EPROTOTYPE;
	size_t len;

	*result = 0;
	if (is_stream)
		fd = connect_log(SOCK_STREAM);
	for (const uint8_t *line;
	     fd >= 0 && lines.len && (line = unpack_blob(&lines, SIZE_MAX, &len));) {
		(void)send(fd, line, len, MSG_NOSIGNAL);
		if (is_stream)
			(void)send(fd, "", 1, MSG_NOSIGNAL);
	}
}

static void *answer_lookup(void *arg)
{
	Mosix__NameLookup **slot = arg, reply = **slot;
	struct packer p = {0};
	struct nscd_request q;

	if (reply.kind == MOSIX__LOOKUP_KIND__LOOKUP_LOG)
		write_log(&reply);
	else if (reply.kind == MOSIX__LOOKUP_KIND__LOOKUP_KILL)
		send_signal(&reply, &p);
	else if (reply.kind == MOSIX__LOOKUP_KIND__LOOKUP_DNS)
		p.failed = !dns_ask(reply.data.data, reply.data.len, &p) || p.failed;
	else if (reply.kind == MOSIX__LOOKUP_KIND__LOOKUP_PROCESS)
		p.failed = !processes_answer(reply.data.data, reply.data.len, &p) || p.failed;
	else if (nscd_parse(reply.data.data, reply.data.len, &q) == 0)
		nscd_answer(&q, &p);
	reply.data = (ProtobufCBinaryData){p.len, p.data};
	pthread_mutex_lock(&lock);
	if (!p.failed && msg_send(output, MOSIX__MSG_TYPE__MSG_NAME_REPLY, &reply.base, -1) >= 0)
		flush_output();
	msg_free(steal_ptr(*slot));
	pthread_mutex_unlock(&lock);
	free(p.data);
	return NULL;
}

/* Returns NULL if @m repeats a lookup that runs, or if all slots are taken. */
static Mosix__NameLookup **find_slot(const Mosix__NameLookup *m)
{
	Mosix__NameLookup **slot = NULL;

	for (size_t i = 0; i < THREADS_MAX; i++) {
		const Mosix__NameLookup *other = running[i];

		if (!other)
			slot = &running[i];
		else if (other->job == m->job && other->gen == m->gen &&
			 other->serial == m->serial && other->kind == m->kind)
			return NULL;
	}
	return slot;
}

/* Takes @m. It may drop the request, because the guest or the job repeats it. */
static void start_lookup(Mosix__NameLookup *m)
{
	Mosix__NameLookup **slot;
	pthread_t thread;

	pthread_mutex_lock(&lock);
	slot = find_slot(m);
	if (!slot) {
		msg_free(m);
	} else {
		*slot = m;
		if (pthread_create(&thread, NULL, answer_lookup, (void *)slot) == 0)
			pthread_detach(thread);
		else
			msg_free(steal_ptr(*slot));
	}
	pthread_mutex_unlock(&lock);
}

/* The first frame is a JobSpec that holds only the user's IDs. */
static bool become_user(struct chan *input)
{
	_cleanup_(msg_freep) Mosix__JobSpec *s = NULL;
	struct chan_frame f;

	if (chan_recv(input, &f, -1) < 0)
		return false;
	s = msg_unpack(&mosix__job_spec__descriptor, f.body, f.len);
	return s && s->has_uid && s->has_gid && setgroups(s->n_groups, s->groups) == 0 &&
	       setresgid(s->gid, s->gid, s->gid) == 0 && setresuid(s->uid, s->uid, s->uid) == 0 &&
	       prctl(PR_SET_DUMPABLE, 0) == 0;
}

static bool open_chan(struct chan **ret, int fd)
{
	struct stream *s;

	return fd >= 0 && fd_set_cloexec(fd, true) == 0 && stream_new_plain(&s, fd) >= 0 &&
	       chan_new(ret, s, CHAN_FRAME_MAX, CHAN_FRAME_MAX) >= 0;
}

const char *argp_program_version = "mosix-names " MOSIX_VERSION;

int main(int argc, char **argv)
{
	static const struct argp argp = {
		.doc = "Looks up users, hosts and processes for MOSIX jobs. "
		       "Started by mosixd, not by hand."};
	static struct chan *input;
	struct chan_frame f;

	argp_parse(&argp, argc, argv, 0, NULL, NULL);
	if (!open_chan(&output, dup(DAEMON_FD)) || !open_chan(&input, DAEMON_FD) ||
	    !become_user(input)) {
		log_err("mosix-names: cannot become the user whom mosixd names on descriptor 3");
		return 1;
	}
	while (chan_recv(input, &f, -1) > 0) {
		Mosix__NameLookup *m = msg_unpack(&mosix__name_lookup__descriptor, f.body, f.len);

		if (m)
			start_lookup(m);
	}
	_exit(0); /* threads may still wait in a name service */
}
