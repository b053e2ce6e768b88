/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The network devices of the copies on this node, and their part in a move.
 *
 * While a job is frozen, the source holds its input. If the job stays, it gets these packets.
 * Otherwise the source sends them to the destination, followed by FRAME_HANDOVER. Home sends new
 * packets to the destination from the commit on, and the destination holds those until it has the
 * older ones. So no packet is lost, and no client waits for a retransmission.
 */
#include <errno.h>
#include <math.h>
#include <pthread.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "relay/relay.h"

#define HELD_MAX (16u << 20) /* bytes in each queue */
#define SOURCE_SECONDS 1.0   /* a running copy waits this long for FRAME_HANDOVER */
#define AFTER_SECONDS 2.0    /* a copy that is gone handles late packets for at least this long */
#define DRAIN_MAX 65536      /* packets; more than a device holds */

#define RUNNING MOSIX__COPY_STATE__COPY_RUNNING
#define LEFT MOSIX__COPY_STATE__COPY_LEFT

struct held_packet {
	struct held_packet *prev, *next;
	struct packet packet;
	uint8_t frame[];
};

static void hold_packet(struct copy *c, struct packet_queue *q, const struct packet *p)
{
	const size_t size = sizeof(struct held_packet) + p->len;
	struct held_packet *h = q->bytes + size <= HELD_MAX ? malloc(size) : NULL;

	if (!h) {
		usage_add(c->relay, &c->relay->usage.dropped, 1);
		return;
	}
	h->packet = *p;
	h->packet.frame = memcpy(h->frame, p->frame, p->len);
	h->packet.ip.data = NULL;
	q->bytes += size;
	DL_APPEND(q->list, h);
}

/* Empties both queues, and passes each packet to @take, the oldest first. */
static void release_packets(struct copy *c, void (*take)(struct copy *c, struct packet *p))
{
	struct held_packet *list = c->from_source.list, *h, *next;

	DL_CONCAT(list, c->held.list);
	c->from_source = c->held = (struct packet_queue){0};
	DL_FOREACH_SAFE (list, h, next) {
		take(c, &h->packet);
		free(h);
	}
}

/* ------------------------------------------------------------------ input */

static bool opens_connection(const struct ip_packet *ip)
{
	return (ip->flags & (TH_SYN | TH_ACK)) == TH_SYN;
}

/* Returns the entry if @p belongs to the closing connection @f. A new connection replaces it. */
static struct closing_flow *closing_flow_of(struct copy *c, const struct packet *p,
					    const struct flow *f)
{
	struct closing_flow *entry =
		p->ip.protocol == IPPROTO_TCP ? closing_find(c->closing, f) : NULL;

	if (entry && opens_connection(&p->ip)) {
		closing_remove(&c->closing, entry);
		return NULL;
	}
	if (entry)
		entry->seen = ev_now(c->relay->loop);
	return entry;
}

/* Returns true if the packet belongs to a former copy, and passes it on to that. */
static bool pass_if_closing(struct copy *c, struct packet *p)
{
	const struct closing_flow *entry = closing_flow_of(c, p, &p->ip.flow);

	if (!entry)
		return false;
	p->h.gen = entry->gen;
	if (entry->node == c->relay->self)
		copies_take_closing(c->relay, p);
	else
		forward_to_node(c->relay, p, entry->node);
	return true;
}

static void deliver_packet(struct copy *c, struct packet *p)
{
	const uint32_t sender = job_address_of(&p->ip.flow.remote);

	if (pass_if_closing(c, p))
		return;
	usage_add_packet(c, p, pool_has_job(c->pool, sender) ? sender : 0, p->h.origin);
	if (!packet_write(c->device.fd, p))
		usage_add(c->relay, &c->relay->usage.dropped, 1);
}

static bool takes_input(const struct copy *c)
{
	return c->state == RUNNING && !c->awaits_source;
}

/* True at home once the daemon has said where the job went: it may have moved on since. */
static bool home_knows_better(const struct relay *r, const struct packet *p)
{
	return p->h.home == r->self && route_find(r, p->h.home, p->h.to)->node != r->self;
}

bool copy_take(struct copy *c, struct packet *p)
{
	if (takes_input(c)) {
		deliver_packet(c, p);
	} else if (c->state != LEFT) {
		hold_packet(c, &c->held, p);
	} else if (!pass_if_closing(c, p)) {
		if (!c->destination || home_knows_better(c->relay, p))
			return false;
		p->h.flags = 0;
		forward_to_node(c->relay, p, c->destination);
	}
	return true;
}

static struct copy *copy_find(const struct relay *r, const struct frame_header *h)
{
	const struct route *to = route_find(r, h->home, h->to);
	struct copy *c = to ? to->local : NULL;

	while (c && c->gen != h->gen)
		c = c->older;
	return c;
}

void copies_take_closing(struct relay *r, const struct packet *p)
{
	struct copy *c = copy_find(r, &p->h);

	if (c && c->state == LEFT && closing_flow_of(c, p, &p->ip.flow))
		(void)packet_write(c->device.fd, p);
}

void copies_take_held(struct relay *r, struct packet *p)
{
	struct copy *c = copy_find(r, &p->h);

	p->h.gen = 0;
	if (c && c->awaits_source)
		hold_packet(c, &c->from_source, p);
	else
		forward_packet(r, p);
}

static void stop_awaiting_source(struct copy *c)
{
	c->awaits_source = false;
	if (takes_input(c))
		release_packets(c, deliver_packet);
}

void copies_take_handover(struct relay *r, const struct frame_header *h, const uint8_t *records,
			  size_t len)
{
	struct copy *c = copy_find(r, h);

	if (!c)
		return;
	closing_unpack(&c->closing, records, len, ev_now(r->loop));
	stop_awaiting_source(c);
}

/* ------------------------------------------------------------------ output */

/* Forwards up to @max packets that the copy has sent. */
static void read_device(struct copy *c, int max)
{
	struct packet p;

	for (int i = 0; i < max && packet_read(c->device.fd, &p); i++) {
		const struct flow own_view = flow_reversed(&p.ip.flow);
		const struct closing_flow *entry = closing_flow_of(c, &p, &own_view);

		/* The other sockets of a copy that has left must die silently. */
		if (c->state != LEFT || (entry && entry->gen == c->gen))
			forward_from_copy(c, &p);
	}
}

static void on_device(struct ev_loop *loop, struct ev_io *io, int revents)
{
	errno = 0;
	read_device(io->data, READ_BATCH);
	if (errno == EBADFD)
		ev_io_stop(loop, io); /* root has removed the device */
}

/* ------------------------------------------------------------------ the end */

static void *close_descriptor(void *fd)
{
	close((int)(intptr_t)fd);
	return NULL;
}

/* The kernel needs tens of milliseconds to remove a device. Other traffic must not wait. */
static void close_device(struct copy *c)
{
	void *fd = (void *)(intptr_t)c->device.fd;
	pthread_t thread;

	ev_io_stop(c->relay->loop, &c->device);
	if (c->device.fd < 0)
		return;
	if (pthread_create(&thread, NULL, close_descriptor, fd) == 0)
		pthread_detach(thread);
	else
		close_descriptor(fd);
}

static void forward_anew(struct copy *c, struct packet *p)
{
	forward_packet(c->relay, p);
}

static void copy_free(struct copy *c)
{
	struct relay *r = c->relay;
	struct route *to = route_find(r, jobid_home(c->job), c->address);

	LL_DELETE2(to->local, c, older);
	DL_DELETE(r->copies, c);
	release_packets(c, forward_anew);
	ev_timer_stop(r->loop, &c->timer);
	closing_expire(&c->closing, HUGE_VAL);
	close_device(c);
	free(c);
}

/* True if a copy that has left still has connections, or is the only one to know who has. */
static bool is_still_closing(const struct copy *c)
{
	for (const struct closing_flow *f = c->closing; f; f = f->hh.next)
		if (!c->moved || f->gen == c->gen)
			return true;
	return false;
}

static void on_timer(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct copy *c = t->data;

	closing_expire(&c->closing,
		       ev_now(loop) - TEST_NUMBER("relay/closing-seconds", CLOSING_SECONDS));
	c->destination = 0;
	if (!c->has_guest && (c->state != LEFT || !is_still_closing(c)))
		copy_free(c);
	else if (c->awaits_source)
		stop_awaiting_source(c);
	else if (c->has_guest && !c->closing)
		ev_timer_stop(loop, t);
}

static void arm_timer(struct copy *c, double seconds)
{
	c->timer.repeat = seconds;
	ev_timer_again(c->relay->loop, &c->timer);
}

/* If the guest was killed, the job's connections end in a moment, and their peers must learn it. */
void copy_lose_guest(struct copy *c)
{
	c->has_guest = false;
	if (c->state == RUNNING || c->state == LEFT)
		arm_timer(c, AFTER_SECONDS);
	else
		copy_free(c);
}

/* ------------------------------------------------------------------ the guest's orders */

static void hand_packet_over(struct copy *c, struct packet *p)
{
	if (pass_if_closing(c, p))
		return;
	p->h.gen = c->gen + 1;
	link_send(c->relay, c->destination, FRAME_HELD_PACKET, &p->h, p->frame, p->len);
}

static void hand_over(struct copy *c)
{
	const struct frame_header h = {
		.home = (uint16_t)jobid_home(c->job), .to = c->address, .gen = c->gen + 1};
	_cleanup_free_ uint8_t *frame = NULL;
	size_t len;

	release_packets(c, hand_packet_over);
	len = FRAME_HEADER + HASH_COUNT(c->closing) * sizeof(struct closing_record);
	frame = malloc(len);
	if (!frame)
		return;
	closing_pack(c->closing, frame + FRAME_HEADER);
	link_send(c->relay, c->destination, FRAME_HANDOVER, &h, frame, len);
	c->moved = true;
}

static void copy_leave(struct copy *c, const Mosix__RelayAttach *m)
{
	struct relay *r = c->relay;
	struct flow f;

	for (size_t at = 0; at + sizeof(f) <= m->closing.len; at += sizeof(f)) {
		memcpy(&f, m->closing.data + at, sizeof(f));
		closing_add(&c->closing, &f, r->self, c->gen, ev_now(r->loop));
	}
	c->awaits_source = false;
	c->destination = m->other;
	/* The destination of an earlier copy is out of date, and could lead in a circle. */
	for (struct copy *older = c->older; older; older = older->older)
		older->destination = 0;
	if (c->destination)
		hand_over(c);
	else
		release_packets(c, forward_anew);
	arm_timer(c, AFTER_SECONDS);
}

void copy_update(struct copy *c, const Mosix__RelayAttach *m, int fd)
{
	struct ev_loop *loop = c->relay->loop;
	const Mosix__CopyState before = c->state;

	if (c->device.fd < 0)
		ev_io_set(&c->device, fd, EV_READ);
	else if (fd >= 0)
		close(fd);
	/* Send all that the job has sent up to now. */
	if (ev_is_active(&c->device))
		read_device(c, DRAIN_MAX);
	c->state = m->state;
	if (c->state == MOSIX__COPY_STATE__COPY_MUTED || c->device.fd < 0)
		ev_io_stop(loop, &c->device);
	else
		ev_io_start(loop, &c->device);
	if (c->state == LEFT && before != LEFT)
		copy_leave(c, m);
	else if (takes_input(c))
		release_packets(c, deliver_packet);
	if (c->state == RUNNING)
		arm_timer(c, SOURCE_SECONDS);
}

struct copy *copy_new(struct relay *r, const Mosix__RelayAttach *m)
{
	const struct pool pool = pool_of(m->address, m->prefix);
	struct route *to = route_get(r, jobid_home(m->job), m->address);
	struct copy *c = to && pool_has_job(pool, m->address) ? calloc(1, sizeof(*c)) : NULL;

	if (!c)
		return NULL;
	c->relay = r;
	c->job = m->job;
	c->gen = m->gen;
	c->address = m->address;
	c->pool = pool;
	c->has_guest = true;
	c->awaits_source = m->state == MOSIX__COPY_STATE__COPY_ARRIVING && m->other;
	ev_io_init(&c->device, on_device, -1, EV_READ);
	ev_init(&c->timer, on_timer);
	c->device.data = c->timer.data = c;
	to->uid = m->uid;
	LL_PREPEND2(to->local, c, older);
	DL_APPEND(r->copies, c);
	/* Make the links now, while nobody waits for them. */
	(void)link_is_up(r, jobid_home(m->job));
	(void)link_is_up(r, m->other);
	return c;
}
