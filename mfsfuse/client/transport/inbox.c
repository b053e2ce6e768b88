/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads frames from a peer's socket, and confirms replies; see inbox.h. */
#include "mfsfuse/client/transport/inbox.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <linux/sockios.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/net/stream.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/transport/outbox.h"

int inbox_receive(struct peer *p, struct receiver *rx)
{
	for (;;) {
		size_t want = MFS_HDR_SIZE - rx->have;
		uint8_t *to = rx->head + rx->have;
		ssize_t n;

		if (rx->have >= MFS_HDR_SIZE) {
			want = MFS_HDR_SIZE + rx->h.len - rx->have;
			to = rx->body + (rx->have - MFS_HDR_SIZE);
		}
		if (want == 0)
			return 1;
		n = stream_read(p->stream, to, want);
		if (n == -EAGAIN)
			return 0;
		if (n <= 0)
			return n < 0 ? (int)n : -ECONNRESET;
		rx->received_ms = (uint64_t)clock_ms();
		rx->have += (size_t)n;
		if (rx->have != MFS_HDR_SIZE)
			continue;
		if (mfs_hdr_unpack(rx->head, &rx->h) < 0 ||
		    (!(rx->h.flags & MFS_FLAG_REPLY) && rx->h.op != MFS_OP_RECALL &&
		     rx->h.op != MFS_OP_EVENT && rx->h.op != MFS_OP_ASK))
			return -EPROTO;
	}
}

/*
 * Confirms only the older half. Another thread may still be answering the kernel for a recent call,
 * which the kernel would resend if we died now.
 */
void inbox_confirm(struct peer *p, struct answered_calls *a, uint64_t xid)
{
	uint8_t body[sizeof(a->xids) / 2];
	struct packer out = packer_on(body, sizeof(body));

	a->xids[a->count++] = xid;
	if (a->count < ARRAY_SIZE(a->xids))
		return;
	for (unsigned int i = 0; i < CONFIRMED_AT_ONCE; i++)
		pack_u64(&out, a->xids[i]);
	memcpy(a->xids, a->xids + CONFIRMED_AT_ONCE, sizeof(body));
	a->count = CONFIRMED_AT_ONCE;
	LOCK_SCOPE(&p->lock);
	peer_notify_with_body(p, &(struct mfs_hdr){.op = MFS_OP_PING}, &out);
}

bool inbox_check_sending(struct peer *p, struct receiver *rx)
{
	int unsent = 0, before = rx->unsent;

	if (ioctl(stream_fd(p->stream), SIOCOUTQ, &unsent) < 0)
		return false;
	rx->unsent = unsent;
	return unsent < before;
}

int inbox_wait(struct peer *p, unsigned int timeout_ms)
{
	struct pollfd fds[2] = {
		{.fd = stream_fd(p->stream), .events = POLLIN},
		{.fd = p->wake_fd, .events = POLLIN},
	};
	uint64_t drop;
	bool broken;

	pthread_mutex_lock(&p->lock);
	outbox_flush(p);
	broken = p->broken;
	if (p->queue)
		fds[0].events |= POLLOUT;
	pthread_mutex_unlock(&p->lock);
	if (broken)
		return -ECONNRESET;
	if (poll(fds, 2, (int)timeout_ms) < 0 && errno != EINTR)
		return -errno;
	if (fds[1].revents & POLLIN)
		(void)eventfd_read(p->wake_fd, &drop);
	return 0;
}
