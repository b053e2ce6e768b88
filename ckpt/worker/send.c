/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drives the image connection in the source's worker: connects, has the destination reserve memory,
 * sends the stream, pauses criu when it outruns the network, and reads the destination's reply.
 * Before it reports the dump as complete, it refuses a job that shares a deleted file with outside
 * processes.
 */
#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/tcp.h>

#include "ckpt/criu/ghost_files.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/files/shared_files.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/preload/environment.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "ckpt/worker/mapped_files.h"
#include "ckpt/worker/source.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/flow.h"
#include "common/net/message.h"
#include "common/net/preamble.h"

#define PROGRESS_STEP (32u << 20)
#define CONNECT_MS 10000
#define MEASURED_BYTES (256u << 10) /* minimum traffic for measuring the link's speed */

/*
 * Bounds of the limit on unsent image bytes. They take memory in addition to the job's own, on a
 * node that may be moving the job for lack of memory. criu can exceed the limit until the next
 * check.
 */
#define WAITING_MAX (256u << 20)
#define WAITING_LEAST (16u << 20)

/* Returns a connected socket or a negative errno. */
static int connect_to(const char *address, uint16_t number)
{
	const struct timeval limit = {.tv_sec = CONNECT_MS / 1000};
	_cleanup_fd_ int fd = -1;
	union socket_address a = {0};
	socklen_t len = sizeof(a.in);
	uint16_t port = htons(number);

	if (inet_pton(AF_INET, address, &a.in.sin_addr) == 1) {
		a.in.sin_family = AF_INET;
		a.in.sin_port = port;
	} else if (inet_pton(AF_INET6, address, &a.in6.sin6_addr) == 1) {
		a.in6.sin6_family = AF_INET6;
		a.in6.sin6_port = port;
		len = sizeof(a.in6);
	} else {
		return -EINVAL;
	}
	fd = socket(a.sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	/* The send timeout also limits connect(). */
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	/* The last record of a batch is small; it must not wait for an acknowledgement. */
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	if (connect(fd, &a.sa, len) < 0)
		return errno == EINPROGRESS ? -ETIMEDOUT : -errno;
	return steal_fd(&fd);
}

static int send_preamble(const struct source *s, int fd)
{
	struct preamble p = {.kind = PREAMBLE_BULK};
	uint8_t buf[PREAMBLE_SIZE];

	memcpy(p.token, s->cmd->token.data, PREAMBLE_TOKEN);
	preamble_pack(&p, buf);
	/*
	 * These are the first bytes on the connection, so they always fit into the socket buffer.
	 */
	return send(fd, buf, sizeof(buf), MSG_NOSIGNAL) == (ssize_t)sizeof(buf) ? 0 : -EPIPE;
}

int source_connect(struct source *s)
{
	_cleanup_fd_ int fd = connect_to(s->cmd->address, (uint16_t)s->cmd->port);
	int r = fd < 0 ? fd : send_preamble(s, fd);

	if (r == 0)
		r = stream_new_bulk_tls(&s->net, steal_fd(&fd), false, WORKER_BULK_IDENTITY,
					s->cmd->key.data);
	if (r == 0)
		r = stream_handshake_full(s->net, CONNECT_MS);
	if (r == -EACCES)
		return err_set(&s->err, r, "The other node refused the key of this move.");
	if (r < 0)
		return err_sys(&s->err, r, "Cannot connect to the other node at %s:%u",
			       s->cmd->address, s->cmd->port);
	steps_add(&s->w->steps, "connected");
	return 0;
}

int source_connect_store(struct source *s)
{
	const int fd = chan_take_fd(s->w->chan);
	int r = fd < 0 ? -EPROTO : stream_new_plain(&s->net, fd);

	return r < 0 ? err_sys(&s->err, r, "Cannot write %s", s->cmd->address) : 0;
}

int source_reserve(struct source *s)
{
	_cleanup_free_ pid_t *pids = NULL;
	int n = tasks_list(s->cmd->cgroup, &pids);
	uint64_t bytes = 0;

	for (int i = 0; i < n; i++)
		bytes += memory_proportional_bytes(pids[i]);
	job_clocks_note(&s->clocks, CLOCKS_AT_NEED);
	return xfer_ask_memory(s->net, bytes, WORKER_STALL_MS, &s->err);
}

struct open_files_job source_job(const struct source *s)
{
	return (struct open_files_job){.init = s->cmd->init,
				       .cgroup = s->cmd->cgroup,
				       .mounts = s->cmd->mounts,
				       .mount_count = s->cmd->n_mounts,
				       .briefing = s->w->briefing};
}

int source_announce_programs(struct source *s)
{
	const struct open_files_job job = source_job(s);
	_cleanup_(msg_freep) Worker__MappedFiles *files = mapped_files_list(&job);
	_cleanup_free_ uint8_t *list = NULL;
	size_t len;

	if (!files || msg_pack(&files->base, &list, &len) < 0 || len > XFER_EXTRA_MAX)
		return 0;
	return xfer_ask_mapped(s->net, list, len, WORKER_STALL_MS, &s->err);
}

double source_link_speed(const struct source *s)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof(info);

	if (getsockopt(stream_fd(s->net), IPPROTO_TCP, TCP_INFO, &info, &len) < 0 ||
	    info.tcpi_bytes_acked < MEASURED_BYTES || !info.tcpi_delivery_rate)
		return HUGE_VAL;
	return (double)info.tcpi_delivery_rate;
}

int source_write(struct source *s, const void *data, size_t len)
{
	struct xfer_sender *x = NULL;
	int r = stream_write_full(s->net, data, len, WORKER_STALL_MS);

	if (r == 0)
		return 0;
	/* The destination may have sent a reason before it closed the connection. */
	if (xfer_sender_new(&x, s->net, -1) < 0 || xfer_sender_answer(x, &s->err) != -EREMOTEIO)
		err_sys(&s->err, r, "The image connection to %s broke", s->cmd->address);
	xfer_sender_free(x);
	return r;
}

int source_send_state(struct source *s)
{
	const struct xfer_head h = {.kind = XFER_STATE, .len = (uint32_t)s->cmd->state.len};
	uint8_t head[XFER_HEADER];
	int r;

	xfer_head_pack(&h, head);
	job_clocks_note(&s->clocks, CLOCKS_AT_STATE);
	r = source_write(s, head, sizeof(head));
	return r < 0 ? r : source_write(s, s->cmd->state.data, s->cmd->state.len);
}

int source_start_sending(struct source *s)
{
	s->phase = SOURCE_SENDING;
	s->net_events = POLLIN;
	return source_send(s);
}

static int tell_sent_bytes(struct source *s)
{
	uint64_t bytes = xfer_sender_bytes(s->sender);

	if (bytes - s->reported_bytes < PROGRESS_STEP)
		return 0;
	s->reported_bytes = bytes;
	return worker_tell(s->w, ENGINE_PROGRESS, bytes, 0);
}

int source_send(struct source *s)
{
	int r;

	r = xfer_sender_pump(s->sender);
	/* The destination may have sent a reason before it closed the connection. */
	if (r < 0 && xfer_sender_answer(s->sender, &s->err) == -EREMOTEIO)
		return r;
	if (r < 0)
		return err_sys(&s->err, r, "The image connection to %s broke", s->cmd->address);
	s->net_events = (short)(POLLIN | (xfer_sender_wants_write(s->sender) ? POLLOUT : 0));
	if (r > 0) {
		assert(s->phase == SOURCE_SENDING && s->dumped);
		s->phase = SOURCE_CONFIRMING;
		steps_add(&s->w->steps, "sent");
	}
	return tell_sent_bytes(s);
}

static int check_shared_files(struct source *s)
{
	/* The semaphores of a grafted process stay behind, and the guest has checked the rest. */
	const unsigned int kinds = getenv(GRAFT_ENV) ? 0 : SHARED_DELETED | SHARED_PIPE;
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(s->cmd->cgroup);
	int r = file_reader_become(&s->user);

	if (r == 0)
		r = shared_files_check(s->cmd->init, job, kinds, &s->err);
	else
		err_sys(&s->err, r, "Cannot check the job's files as its user");
	(void)file_user_become_root();
	return r;
}

static int on_confirmed(struct source *s)
{
	int r;

	r = FAIL_POINT("ckpt/confirmed");
	if (r < 0)
		return err_sys(&s->err, r, "The dump was made to fail");
	/* A file may have been deleted, or a named pipe opened, since the guest checked the job. */
	if (ghost_files_may_exist(s->images_fd) ||
	    faccessat(s->images_fd, "fifo-data.img", F_OK, 0) == 0)
		r = check_shared_files(s);
	if (r < 0)
		return r;
	assert(s->dumped); /* the vote promises that the job stays frozen */
	s->phase = SOURCE_AWAITS_DECISION;
	steps_add(&s->w->steps, "confirmed");
	s->net_events = 0;
	return 1;
}

int source_on_net(struct source *s)
{
	int r;

	if (s->phase == SOURCE_SENDING || s->phase == SOURCE_CONFIRMING) {
		/* The destination may send FAIL at any time. */
		r = xfer_sender_answer(s->sender, &s->err);
		if (r < 0)
			return r;
		if (r > 0)
			return on_confirmed(s);
	}
	return s->phase == SOURCE_SENDING && xfer_sender_wants_write(s->sender) ? source_send(s)
										: 0;
}

void source_throttle_criu(struct source *s)
{
	uint64_t waiting = images_used(s->images_fd), max = s->images_budget / 4;
	/* Any remaining data is sent but not yet freed, or is sent only after criu has finished. */
	bool all_sent = s->phase == SOURCE_SENDING && !xfer_sender_wants_write(s->sender);

	if (max > WAITING_MAX)
		max = WAITING_MAX;
	else if (max < WAITING_LEAST)
		max = WAITING_LEAST;
	if (waiting > max && !all_sent)
		criu_pause(s->criu, true);
	else if (waiting < max / 2 || all_sent)
		criu_pause(s->criu, false);
}

int source_poll_images(struct source *s)
{
	uint64_t before;
	int r = 0;

	if (s->phase == SOURCE_SENDING) {
		before = xfer_sender_bytes(s->sender);
		r = xfer_sender_scan(s->sender);
		if (r < 0)
			return err_sys(&s->err, r, "Cannot read the job's images");
		r = source_send(s);
		if (xfer_sender_bytes(s->sender) != before)
			s->idle_ms = 0;
	}
	source_throttle_criu(s);
	return r;
}
