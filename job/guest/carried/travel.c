/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Settles with the deputy at the source, and makes descriptors at the destination; see travel.h. */
#include "job/guest/carried/travel.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "ckpt/files/stat_shim_layout.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "job/container/descriptor_spec.h"
#include "job/guest/carried/deputy_fds.h"
#include "job/guest/family/borrowed.h"

#define BUSY "it is opening or closing a connection; try again in a moment"
#define ITEM_HAS_OWN_FLAGS 1
#define ITEM_IS_SPARE 2
#define ITEM_IS_REGULAR 4

/* All that the next copy must know of one descriptor. */
struct item {
	int32_t home_fd;
	enum carried_mode mode;
	bool has_own_flags, is_spare, is_regular;
	struct socket_facts facts;
	int real;     /* at home, until the job runs */
	char key[32]; /* for criu */
};

struct travel {
	struct job_copy *copy;
	struct carried *carried;
	struct lane *lane;

	struct carriable found;
	bool may_go_home;
	enum { TRAVEL_BEGUN, TRAVEL_ASKED, TRAVEL_SETTLED, TRAVEL_FAILED } state;
	uint32_t attempt; /* the id of its requests; results may come after it has ended */
	size_t gift_count, real_count;
	bool must_resume; /* the deputy may have gifts */
	struct item items[CARRIED_MAX];
};

struct travel *travel_new(struct job_copy *copy, struct carried *carried, struct lane *lane)
{
	struct travel *t = calloc(1, sizeof(*t));

	if (!t)
		return NULL;
	t->copy = copy;
	t->carried = carried;
	t->lane = lane;
	return t;
}

/* ------------------------------------------------------------------------------- arrival */

static bool is_valid(const struct item *i)
{
	if (i->mode == CARRIED_KEPT)
		return true;
	return socket_facts_are_valid(&i->facts) &&
	       (i->mode == CARRIED_OWN ||
		(i->mode == CARRIED_SHARED && i->facts.state == SOCKET_CONNECTED));
}

static void on_adopted(void *carried, uint32_t id, int32_t value, const struct socket_facts *facts)
{
	struct carried_entry *e = carried_find(carried, id);

	if (!e)
		return;
	e->awaits_peer = false;
	if (facts)
		e->stand_in.facts.peer = facts->peer;
}

/* Returns the job's descriptor, or a negative errno. The lane has no path before the commit. */
static int arrive(struct travel *t, const struct item *i)
{
	const struct carried_entry model = {.id = carried_new_id(t->carried),
					    .home_fd = i->home_fd,
					    .mode = i->mode,
					    .awaits_peer = true,
					    .has_own_flags = i->has_own_flags,
					    .is_spare = i->is_spare,
					    .is_regular = i->is_regular};
	const struct timespec times[2] = {{KEPT_ATIME_SECONDS, i->home_fd}};
	const uint8_t mode = (uint8_t)i->mode;
	_cleanup_fd_ int fd = -1;

	if (!job_copy_carries(t->copy) || !is_valid(i))
		return -EPROTO;
	if (job_copy_is_at_home(t->copy))
		return deputy_fds_copy(i->home_fd);
	carried_ask(t->carried, (struct lane_record){LANE_ADOPT, model.id, i->home_fd, &mode, 1},
		    on_adopted, t->carried);
	fd = carried_add(t->carried, &model, &i->facts, NULL);
	if (fd >= 0 && i->mode == CARRIED_KEPT && futimens(fd, times) < 0)
		return -errno;
	return steal_fd(&fd);
}

static int finish_arrival(struct travel *t, const struct traps *traps)
{
	lane_tell(t->lane, LANE_RESUME, 0, 0);
	if (job_copy_is_at_home(t->copy))
		return 0;
	if (!traps_fit(traps))
		return -EMFILE;
	t->copy->traps = *traps;
	return 0;
}

/* @ends has the job's descriptor for each earlier one of the JobSpec, or -1. */
static int start_one(struct travel *t, size_t index, int *ends)
{
	Mosix__Descriptor *const *all = t->copy->spec->descriptors;
	const Mosix__Descriptor *d = all[index];
	struct item item = {.home_fd = (int32_t)d->number,
			    .mode = (enum carried_mode)d->carried_mode,
			    .is_regular = d->is_regular};

	for (size_t i = 0; i < index; i++)
		if (all[i]->number == d->source)
			return ends[i];
	if (d->socket.len == sizeof(item.facts))
		memcpy(&item.facts, d->socket.data, sizeof(item.facts));
	ends[index] = carried_count(t->carried) < CARRIED_MAX ? arrive(t, &item) : -EMFILE;
	return ends[index];
}

int travel_start(struct travel *t, int *ret_bundle, struct err *e)
{
	const Mosix__JobSpec *spec = t->copy->spec;
	const size_t count = MIN(spec->n_descriptors, INIT_DESCRIPTORS_MAX);
	int ends[INIT_DESCRIPTORS_MAX], bundle[2], r = 0;
	struct traps traps = {0};

	*ret_bundle = -1;
	if (spec->split || !descriptor_spec_has_carried(spec))
		return 0;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, bundle) < 0)
		return err_sys(e, -errno, "cannot pass its descriptors to the job");
	memset(ends, -1, sizeof(ends));
	for (size_t i = 0; r >= 0 && i < count; i++) {
		const Mosix__Descriptor *d = spec->descriptors[i];

		if (!d->carried_mode)
			continue;
		r = traps_add(&traps, d->number, (enum carried_mode)d->carried_mode, d->is_regular)
			    ? start_one(t, i, ends)
			    : -EMFILE;
		if (r >= 0)
			r = (int)unix_send_fd(bundle[0], "", 1, r, MSG_DONTWAIT);
	}
	for (size_t i = 0; i < count; i++)
		fd_close(ends[i]);
	close(bundle[0]);
	if (r >= 0)
		r = finish_arrival(t, &traps);
	*ret_bundle = r < 0 ? fd_close(bundle[1]) : bundle[1];
	return r < 0 ? err_sys(e, r, "cannot give the job its sockets and inherited files") : 0;
}

static int unpack_one(struct travel *t, struct unpacker *u, uint32_t index,
		      struct engine_inherit *ret)
{
	struct item *i = &t->items[index];
	uint8_t flags;
	int fd;

	i->home_fd = (int32_t)unpack_u32(u);
	i->mode = (enum carried_mode)unpack_u8(u);
	flags = unpack_u8(u);
	i->has_own_flags = flags & ITEM_HAS_OWN_FLAGS;
	i->is_spare = flags & ITEM_IS_SPARE;
	i->is_regular = flags & ITEM_IS_REGULAR;
	unpack_copy(u, &i->facts, sizeof(i->facts));
	fd = u->failed ? -EPROTO : arrive(t, i);
	if (fd < 0)
		return fd;
	if (job_copy_is_at_home(t->copy)) {
		i->real = fd;
		t->real_count++;
		fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	}
	snprintf(i->key, sizeof(i->key), "/memfd:" CARRIED_MEMFD, index);
	*ret = (struct engine_inherit){.key = i->key, .fd = fd};
	return fd < 0 ? -EMFILE : 0;
}

int travel_unpack(struct travel *t, struct unpacker *u, struct engine_inherit *inherit,
		  size_t *count, struct err *e)
{
	const uint32_t items = unpack_u32(u);
	struct traps traps;
	int r = items > CARRIED_MAX ? -EPROTO : 0;

	if (!items)
		return 0;
	unpack_copy(u, &traps, sizeof(traps));
	for (uint32_t i = 0; r == 0 && i < items; i++) {
		r = unpack_one(t, u, i, &inherit[*count]);
		*count += r == 0;
	}
	if (r == 0)
		r = finish_arrival(t, &traps);
	return r < 0 ? err_sys(e, r, "cannot give the job its sockets and inherited files") : 0;
}

/* The real sockets get the job's options only now, because the move might have failed. */
void travel_end(struct travel *t)
{
	for (const struct item *i = t->items; i < t->items + t->real_count; i++) {
		if (i->mode == CARRIED_OWN)
			socket_facts_apply(&i->facts, i->real);
		else if (i->has_own_flags)
			(void)fd_set_nonblock(i->real, i->facts.is_nonblocking);
		close(i->real);
	}
	if (t->must_resume)
		lane_tell(t->lane, LANE_RESUME, 0, 0);
	t->must_resume = false;
	t->attempt = 0;
	t->real_count = t->found.count = 0;
	snapshot_hide(NULL, 0);
}

/* ----------------------------------------------------------------------------- departure */

void travel_begin(struct travel *t, const struct carriable *found, bool may_go_home)
{
	t->found = *found;
	t->may_go_home = may_go_home;
	t->state = TRAVEL_BEGUN;
	t->attempt = carried_new_id(t->carried);
	t->gift_count = 0;
	/* A search among stand-ins finds only the kept ones' numbers. */
	if (!job_copy_is_at_home(t->copy)) {
		t->found.traps = t->copy->traps;
		memcpy(t->found.traps.kept, found->traps.kept, sizeof(found->traps.kept));
	}
	snapshot_hide(t->found.files, t->found.count);
}

static void ask(struct travel *t, enum lane_kind kind, carried_result_fn *done)
{
	t->state = TRAVEL_ASKED;
	carried_ask(t->carried, (struct lane_record){.kind = kind, .id = t->attempt}, done, t);
}

static void on_synced(void *arg, uint32_t id, int32_t value, const struct socket_facts *unused)
{
	struct travel *t = arg;

	if (id == t->attempt && t->state == TRAVEL_ASKED)
		t->state = TRAVEL_SETTLED;
}

static void on_gift_taken(void *arg, uint32_t id, int32_t value, const struct socket_facts *unused)
{
	struct travel *t = arg;

	if (id == t->attempt && value < 0)
		t->state = TRAVEL_FAILED;
	else if (id == t->attempt)
		t->items[t->gift_count++].home_fd = value;
}

/* The deputy must not make root write to a socket of somebody else's. */
static bool is_hatch(int fd)
{
	struct ucred maker;

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &maker, &(socklen_t){sizeof(maker)}) == 0 &&
	       maker.pid == deputy_fds_pid();
}

static void on_hatch(void *arg, uint32_t id, int32_t value, const struct socket_facts *unused)
{
	struct travel *t = arg;
	_cleanup_fd_ int hatch = -1;

	if (id != t->attempt)
		return;
	hatch = deputy_fds_copy(value);
	if (is_hatch(hatch))
		(void)socket_set_int(hatch, SOL_SOCKET, SO_SNDBUFFORCE, CARRIED_QUEUE_BYTES);
	for (const struct carried_file *f = t->found.files; f < t->found.files + t->found.count;
	     f++) {
		_cleanup_fd_ int fd = tasks_copy_fd(f->pid, f->number);

		if (fd < 0 || !is_hatch(hatch) ||
		    unix_send_fd(hatch, "", 1, fd, MSG_DONTWAIT) < 0) {
			t->state = TRAVEL_FAILED;
			return;
		}
		ask(t, LANE_GIFT, on_gift_taken);
	}
	ask(t, LANE_SYNC, on_synced);
}

static int describe(struct travel *t, const struct carried_file *f, struct item *ret,
		    struct err *why)
{
	const bool is_socket = f->mode != CARRIED_KEPT;
	_cleanup_fd_ int fd = is_socket ? tasks_copy_fd(f->pid, f->number) : -1;
	struct carried_entry *e = carried_find_inode(t->carried, f->inode, is_socket);

	*ret = (struct item){.home_fd = f->number,
			     .mode = (enum carried_mode)f->mode,
			     .is_spare = f->is_spare,
			     .is_regular = f->is_regular};
	if (is_socket && !socket_facts_read(fd, &ret->facts))
		return err_set(
			why, -ENOTSUP,
			"its socket with the descriptor %d sends signals (O_ASYNC); close it",
			f->number);
	if (job_copy_is_at_home(t->copy))
		return 0;
	if (!e)
		return err_set(why, -EBUSY, BUSY);
	ret->home_fd = e->home_fd;
	ret->mode = e->mode;
	ret->is_spare = e->is_spare;
	ret->is_regular = e->is_regular;
	ret->has_own_flags =
		e->has_own_flags || ret->facts.is_nonblocking != e->stand_in.facts.is_nonblocking;
	return !e->flow.id || socket_flow_settle(&e->flow, fd) ? 0 : -EAGAIN;
}

static int ask_deputy(struct travel *t, struct err *why)
{
	const bool is_at_home = job_copy_is_at_home(t->copy);

	for (size_t i = 0; i < t->found.count; i++) {
		const int r = describe(t, &t->found.files[i], &t->items[i], why);

		if (r < 0)
			return r;
	}
	if (!is_at_home && t->found.count != carried_count(t->carried))
		return err_set(why, -EBUSY, BUSY);
	if (job_copy_is_borrowed(t->copy) || (!is_at_home && carried_is_fenced(t->carried)) ||
	    (!t->found.count && lane_has_reached(t->lane, lane_mark(t->lane)))) {
		t->state = TRAVEL_SETTLED;
	} else if (is_at_home && t->found.count) {
		t->must_resume = true;
		ask(t, LANE_HATCH, on_hatch);
	} else {
		ask(t, LANE_SYNC, on_synced);
	}
	return 0;
}

int travel_settle(struct travel *t, struct err *why)
{
	const uint64_t mark = lane_mark(t->lane);
	int r = 0;

	err_set(why, 0, "its deputy, which holds its sockets, does not answer; is it stopped?");
	carried_serve(t->carried, FLOW_SETTLE);
	/* A connection may end by itself, and the deputy must have heard all that we have said. */
	if (!job_copy_is_at_home(t->copy) && mark != lane_mark(t->lane)) {
		t->state = TRAVEL_BEGUN;
		t->attempt = carried_new_id(t->carried);
	}
	if (t->state == TRAVEL_BEGUN)
		r = ask_deputy(t, why);
	if (r < 0 || t->state == TRAVEL_ASKED)
		return r < 0 ? r : -EAGAIN;
	if (t->state == TRAVEL_FAILED)
		return err_set(why, -EMFILE, "its deputy cannot take its sockets; close them");
	if (t->may_go_home && t->found.count && carried_is_blocked(t->carried))
		return err_set(
			why, -EAGAIN,
			"its output waits for room in a socket; try again when it has been read");
	return 0;
}

void travel_pack(const struct travel *t, struct packer *p)
{
	pack_u32(p, (uint32_t)t->found.count);
	if (!t->found.count)
		return;
	pack_raw(p, &t->found.traps, sizeof(t->found.traps));
	for (const struct item *i = t->items; i < t->items + t->found.count; i++) {
		pack_u32(p, (uint32_t)i->home_fd);
		pack_u8(p, (uint8_t)i->mode);
		pack_u8(p, (i->has_own_flags ? ITEM_HAS_OWN_FLAGS : 0) |
				   (i->is_spare ? ITEM_IS_SPARE : 0) |
				   (i->is_regular ? ITEM_IS_REGULAR : 0));
		pack_raw(p, &i->facts, sizeof(i->facts));
	}
}
