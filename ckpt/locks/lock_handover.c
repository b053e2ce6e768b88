/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Offers write locks at the source of a move, and joins or borrows them at the destination. */
#include "ckpt/locks/lock_handover.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/locks/adoption.h"
#include "ckpt/locks/descriptor_locks.h"
#include "ckpt/locks/rivals.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/safe_text.h"
#include "common/system/proc.h"

#define LOCKS_IMAGE "filelocks.img"
#define SERVER_MS 10000
#define BORROWED 0 /* as the kind of an offer: criu takes these locks itself */

/* Sends @rq and @fd, if that is not -1, to this node's mosix-mfsd. Connects at the first call. */
static int ask_server(int *connection, const struct mfs_locks_request *rq, int fd,
		      struct mfs_ticket *ret)
{
	struct mfs_locks_reply reply;
	ssize_t r;

	if (*connection < 0)
		*connection = unix_connect(MFS_LOCKS_SOCK);
	if (*connection < 0)
		return *connection;
	r = fd < 0 ? fd_write_full(*connection, rq, sizeof(*rq))
		   : unix_send_fd(*connection, rq, sizeof(*rq), fd, 0);
	if (r >= 0)
		r = fd_wait(*connection, POLLIN, SERVER_MS);
	if (r >= 0)
		r = fd_read_full(*connection, &reply, sizeof(reply));
	if (r < 0)
		return (int)r;
	*ret = reply.ticket;
	return -reply.error;
}

/* @verb is "come" or "leave". */
static int explain_refusal(const char *name, pid_t inner, const char *verb, int r, struct err *e)
{
	const char *why = strerror(-r);

	if (r == -EBUSY)
		why = *verb == 'l' ? "the file is mapped or also open elsewhere"
				   : "the file is also open in a program that is traced, or that "
				     "belongs to another user";
	else if (r == -EMEDIUMTYPE)
		why = "the file is also open elsewhere, and the server has opened it in another "
		      "way";
	else if (r == -EPERM)
		why = "the file belongs to another user, or to the system";
	else if (r == -EOPNOTSUPP)
		why = "its file system cannot keep other programs out meanwhile";
	else if (r == -EEXIST)
		why = "the descriptor is set up to send signals (F_SETOWN, F_SETSIG)";
	else if (r == -EPIPE || r == -ECONNRESET || r == -ECONNREFUSED)
		why = "mosix-mfsd has ended";
	err_set(e, r,
		"it holds a file locked for writing, %.200s, in process %d, and the lock cannot %s "
		"home: %s",
		name ? name : "", (int)inner, verb, why);
	text_make_safe(e->text);
	return r;
}

/* ------------------------------------------------------------------ the source */

static int offer_local(int *connection, int fd, struct mfs_ticket *ret)
{
	return ask_server(connection, &(struct mfs_locks_request){.kind = MFS_LOCKS_OFFER}, fd,
			  ret);
}

static int offer_remote(int fd, const struct descriptor_locks *l, enum lock_kind kind,
			struct mfs_ticket *ret)
{
	struct mfs_offer o = {.lock = MFS_OFFER_FLOCK};

	for (uint32_t i = 0; i < l->count; i++)
		if (l->kinds[i] == kind)
			o.lock = i;
	if (ioctl(fd, MFS_IOC_OFFER, &o) < 0)
		return -errno;
	*ret = o.ticket;
	return 0;
}

/* Returns a new entry of @extra, or NULL. */
static Worker__LockOffer *add_offer(Worker__Extra *extra, pid_t inner, int fd, enum lock_kind kind)
{
	Worker__LockOffer *o;

	if (ARRAY_RESERVE(extra->lock_offers, ARRAY_NO_CAPACITY, extra->n_lock_offers + 1) < 0)
		return NULL;
	o = malloc(sizeof(*o));
	if (!o)
		return NULL;
	worker__lock_offer__init(o);
	extra->lock_offers[extra->n_lock_offers++] = o;
	o->has_pid = o->has_fd = o->has_kind = true;
	o->pid = inner;
	o->fd = fd;
	o->kind = kind;
	return o;
}

static int describe_locks(Worker__LockOffer *o, const struct descriptor_locks *l, const char *name,
			  const struct mfs_ticket *ticket)
{
	o->has_flock = o->has_ticket = true;
	o->flock = o->kind == LOCK_KIND_FLOCK ? l->flock : 0;
	o->name = strdup(name);
	o->ticket = (ProtobufCBinaryData){sizeof(*ticket), malloc(sizeof(ticket->bytes))};
	o->ranges = calloc(3 * l->count + 1, sizeof(*o->ranges));
	if (!o->name || !o->ticket.data || !o->ranges)
		return -ENOMEM;
	memcpy(o->ticket.data, ticket, sizeof(*ticket));
	for (uint32_t i = 0; i < l->count; i++) {
		if (l->kinds[i] != o->kind)
			continue;
		o->ranges[o->n_ranges++] = l->list[i].type;
		o->ranges[o->n_ranges++] = l->list[i].start;
		o->ranges[o->n_ranges++] = l->list[i].len;
	}
	return 0;
}

struct holder {
	pid_t pid;
	int fd;
	enum lock_kind kind;
	uint32_t offer; /* its index in the message */
};

struct offering {
	Worker__Extra *extra;
	struct lock_offers *offers;
	const struct snapshot *job;
	struct holder *holders; /* whose locks are on offer */
	size_t count, size;
};

/* Finds locks that are on offer already, through another descriptor of the same open file. */
static const struct holder *find_holder(const struct offering *o, struct holder h)
{
	for (size_t i = 0; i < o->count; i++) {
		const struct holder *k = &o->holders[i];

		if (k->kind == h.kind && (h.kind != LOCK_KIND_POSIX || k->pid == h.pid) &&
		    syscall(SYS_kcmp, k->pid, h.pid, KCMP_FILE, k->fd, h.fd) == 0)
			return k;
	}
	return NULL;
}

/*
 * Returns -EBUSY if a process outside the job shares the holder's open file description. It could
 * take a POSIX lock without passing the gate, and the server counts only descriptions.
 */
static int check_outsiders(const struct offering *o, struct holder h)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *entry;
	int r = fd_opendir(AT_FDCWD, "/proc", &dir);

	while (r == 0 && (entry = readdir(dir))) {
		const pid_t pid = (pid_t)number_parse(entry->d_name, 1, INT32_MAX);
		const bool is_outsider =
			pid > 0 && pid != getpid() && !snapshot_has_process(o->job, pid);
		_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, is_outsider);

		for (struct holding *d = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &d);)
			if (syscall(SYS_kcmp, pid, h.pid, KCMP_FILE, d->number, h.fd) == 0)
				return -EBUSY;
		r = snapshot_error(s);
	}
	return r;
}

static int pledge(struct offering *o, struct holder h, int fd, const struct descriptor_locks *l,
		  struct mfs_ticket *ret)
{
	struct mfs_locks_request rq = {
		.kind = MFS_LOCKS_PLEDGE, .guest = o->offers->guest, .uid = o->offers->uid};
	const int r = check_outsiders(o, h);

	if (r < 0)
		return r;
	for (uint32_t i = 0; i < l->count; i++) {
		if (l->kinds[i] != LOCK_KIND_POSIX)
			continue;
		rq.locks.list[rq.locks.count] = l->list[i];
		rq.locks.list[rq.locks.count++].pid = (uint32_t)h.pid;
	}
	o->offers->has_pledges = true;
	return ask_server(&o->offers->connection, &rq, fd, ret);
}

static int offer_kind(struct offering *o, struct holder h, const struct descriptor_locks *l)
{
	const struct holder *first = find_holder(o, h);
	_cleanup_fd_ int copy = -1;
	Worker__LockOffer *entry;
	struct mfs_ticket ticket;
	pid_t inner;
	int r = proc_ns_pid(h.pid, &inner);

	if (r < 0)
		return r;
	entry = add_offer(o->extra, inner, h.fd, h.kind);
	if (!entry)
		return -ENOMEM;
	if (first) {
		entry->has_same_as = true;
		entry->same_as = first->offer;
		return 0;
	}
	copy = tasks_copy_fd(h.pid, h.fd);
	if (copy < 0)
		return copy;
	if (l->remote)
		r = offer_remote(copy, l, h.kind, &ticket);
	else if (h.kind == LOCK_KIND_POSIX)
		r = pledge(o, h, copy, l, &ticket);
	else
		r = offer_local(&o->offers->connection, copy, &ticket);
	if (r < 0 && !l->remote)
		return explain_refusal(descriptor_name(h.pid, h.fd).s, inner, "leave", r,
				       &o->offers->refusal);
	if (r == 0)
		r = describe_locks(entry, l, descriptor_name(h.pid, h.fd).s, &ticket);
	return r < 0 ? r : ARRAY_APPEND(o->holders, o->size, o->count, h);
}

static int offer_descriptor(struct offering *o, pid_t pid, int fd, const struct descriptor_locks *l)
{
	int r = l->incomplete ? -ENOLCK : 0;

	for (unsigned int kind = 1; r == 0 && kind <= LOCK_KIND_OFD; kind <<= 1) {
		const struct holder h = {pid, fd, kind, (uint32_t)o->extra->n_lock_offers};

		if (descriptor_locks_to_offer(l) & kind)
			r = offer_kind(o, h, l);
	}
	return r;
}

int lock_handover_list(void *arg, const Image__FileLock *lock)
{
	Worker__Extra *extra = arg;
	ProtobufCBinaryData *p;

	if (ARRAY_RESERVE(extra->locks, ARRAY_NO_CAPACITY, extra->n_locks + 1) < 0)
		return -ENOMEM;
	p = &extra->locks[extra->n_locks];
	if (msg_pack(&lock->base, &p->data, &p->len) < 0)
		return -ENOMEM;
	extra->n_locks++;
	return 0;
}

/*
 * criu saves the locks of a description only for the first process that has it, but each process
 * has its own POSIX locks. It does no harm to take one twice.
 */
static int list_posix_locks(Worker__Extra *extra, pid_t pid, int fd, const char *info)
{
	Image__FileLock m = IMAGE__FILE_LOCK__INIT;
	struct mfs_record_lock range;
	int r = 0;

	m.has_flag = m.has_type = m.has_pid = m.has_fd = m.has_start = m.has_len = true;
	m.flag = LOCK_KIND_POSIX;
	m.fd = fd;
	while (r == 0 && descriptor_locks_next_posix(&info, &range)) {
		m.type = range.type;
		m.start = (int64_t)range.start;
		m.len = (int64_t)range.len;
		if (!m.pid)
			r = proc_ns_pid(pid, &m.pid);
		if (r == 0)
			r = lock_handover_list(extra, &m);
	}
	return r;
}

int lock_handover_offer(struct snapshot *s, Worker__Extra *extra, struct lock_offers *offers)
{
	struct offering o = {.extra = extra, .offers = offers, .job = s};
	struct remote_locks remote = {0};
	int r = 0;

	for (struct holding *h = NULL; r == 0 && snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		const char *info = holding_info(h);
		struct descriptor_locks l;

		if (!info)
			continue;
		r = list_posix_locks(extra, h->pid, h->number, info);
		if (r == 0 && offers && descriptor_locks_get(&remote, h->pid, h->number, info, &l))
			r = offer_descriptor(&o, h->pid, h->number, &l);
	}
	free(o.holders);
	return r < 0 ? r : snapshot_error(s);
}

/* ------------------------------------------------------------------ the destination */

void lock_loans_done(struct lock_loans *l)
{
	for (size_t i = 0; i < l->count; i++)
		fd_close(l->descriptions[i]);
	free(steal_ptr(l->descriptions));
	l->count = 0;
	l->rivals = fd_close(l->rivals);
}

/* Returns the description that the job adopts for the offer at @index, or -1. */
static int find_description(const struct lock_loans *l, const Worker__Extra *extra, size_t index)
{
	const Worker__LockOffer *o = extra->lock_offers[index];
	const size_t first = o->has_ticket ? index : o->same_as;

	return first < l->count ? l->descriptions[first] : -1;
}

static int parse_offer(const Worker__LockOffer *o, struct mfs_join *ret)
{
	if (o->ticket.len != sizeof(ret->ticket) || o->n_ranges % 3 ||
	    o->n_ranges > 3 * (size_t)MFS_LOCKS_MAX)
		return -EBADMSG;
	*ret = (struct mfs_join){.flock = o->flock};
	memcpy(&ret->ticket, o->ticket.data, sizeof(ret->ticket));
	for (size_t i = 0; i < o->n_ranges; i += 3)
		ret->list[ret->count++] = (struct mfs_record_lock){.type = (uint32_t)o->ranges[i],
								   .start = o->ranges[i + 1],
								   .len = o->ranges[i + 2]};
	return 0;
}

int lock_handover_add_to_image(int images, const Worker__Extra *extra)
{
	_cleanup_free_ uint8_t *img = NULL, *more = NULL;
	size_t img_len = 0, more_len;
	int r;

	if (!extra->n_locks)
		return 0;
	r = images_read(images, LOCKS_IMAGE, IMAGE_FIX_MAX, &img, &img_len);
	if (r < 0 && r != -ENOENT)
		return r;
	r = image_add_locks(img, img_len, extra->locks, extra->n_locks, &more, &more_len);
	return r < 0 ? r : images_write(images, LOCKS_IMAGE, more, more_len);
}

/* A descriptor can have only one description, and a POSIX lock belongs to none. */
static bool can_adopt(const Worker__Extra *extra, const Worker__LockOffer *o)
{
	for (size_t i = 0; i < extra->n_lock_offers; i++) {
		const Worker__LockOffer *other = extra->lock_offers[i];

		if (other != o && other->pid == o->pid && other->fd == o->fd)
			return false;
	}
	return o->kind == LOCK_KIND_FLOCK || o->kind == LOCK_KIND_OFD;
}

/* Gets the description for the offer at @index. Returns false if the server does not give it. */
static bool ask_for_description(struct lock_loans *l, size_t index, const struct mfs_join *locks)
{
	const struct mfs_locks_request rq = {.kind = MFS_LOCKS_SHARE, .locks = *locks};
	struct mfs_locks_reply reply;

	if (ARRAY_RESERVE(l->descriptions, l->size, index + 1) < 0)
		return false;
	while (l->count <= index)
		l->descriptions[l->count++] = -1;
	return fd_write_full(l->connection, &rq, sizeof(rq)) >= 0 &&
	       fd_wait(l->connection, POLLIN, SERVER_MS) >= 0 &&
	       unix_receive_fd(l->connection, &reply, sizeof(reply), &l->descriptions[index],
			       MSG_WAITALL) == sizeof(reply) &&
	       l->descriptions[index] >= 0;
}

static int borrow_past_rivals(struct lock_loans *l, const struct mfs_locks_request *rq)
{
	struct ucred server;

	if (l->rivals < 0 && getsockopt(l->connection, SOL_SOCKET, SO_PEERCRED, &server,
					&(socklen_t){sizeof(server)}) == 0)
		l->rivals = rivals_start(rq->uid, server.pid);
	return l->rivals < 0 ? -EBUSY
			     : ask_server(&l->connection, rq, l->rivals, &(struct mfs_ticket){});
}

int lock_handover_borrow(Worker__Extra *extra, pid_t guest, uid_t uid, struct lock_loans *loans,
			 struct err *e)
{
	struct mfs_locks_request rq = {.kind = MFS_LOCKS_BORROW, .guest = guest, .uid = uid};
	struct mfs_ticket unused;

	for (size_t i = 0; i < extra->n_lock_offers; i++) {
		Worker__LockOffer *o = extra->lock_offers[i];
		int r = 0;

		if (o->has_ticket) {
			r = parse_offer(o, &rq.locks);
			if (r == 0)
				r = ask_server(&loans->connection, &rq, -1, &unused);
			if (r == -EBUSY && o->kind != LOCK_KIND_FLOCK)
				r = borrow_past_rivals(loans, &rq);
		} else if (o->same_as >= i || extra->lock_offers[o->same_as]->kind != BORROWED) {
			continue;
		}
		if ((r == -EBUSY || r == -EPERM || r == -EOPNOTSUPP) && can_adopt(extra, o) &&
		    ask_for_description(loans, i, &rq.locks))
			continue;
		if (r == 0)
			o->kind = BORROWED;
		else if (r != -ENOLCK)
			return explain_refusal(o->name, o->pid, "come", r, e);
	}
	return 0;
}

struct arrival {
	const char *cgroup;
	const Worker__Extra *extra;
	const struct lock_loans *loans;
	struct err *e;
};

/* A record lock becomes a marker, which tells mosix-mfs the owner (MFS_LOCK_MARKER). */
static int edit_lock(ProtobufCMessage *m, void *arg)
{
	Image__FileLock *lock = (Image__FileLock *)m;
	const struct arrival *a = arg;
	const Worker__Extra *extra = a->extra;

	for (size_t i = 0; i < extra->n_lock_offers; i++) {
		const Worker__LockOffer *o = extra->lock_offers[i];

		if (o->pid != lock->pid || o->fd != lock->fd || o->kind != lock->flag)
			continue;
		if (o->kind == LOCK_KIND_FLOCK || !o->has_ticket ||
		    find_description(a->loans, extra, i) >= 0)
			lock->pid = 0; /* no process takes it */
		lock->start = MFS_LOCK_MARKER + (int64_t)i;
		lock->len = 1;
		return 1;
	}
	return 0;
}

int lock_handover_edit_image(int images, const Worker__Extra *extra, const struct lock_loans *loans)
{
	if (!extra->n_lock_offers)
		return 0;
	if (extra->n_lock_offers > MFS_LOCK_MARKERS)
		return -E2BIG;
	return image_edit(images, LOCKS_IMAGE, IMAGE_MAGIC_FILE_LOCKS,
			  &image__file_lock__descriptor, edit_lock,
			  &(struct arrival){.extra = extra, .loans = loans});
}

/* Calls @fn for each offer, with the process that has it, until it returns a negative errno. */
static int each_offer(const struct arrival *a, int (*fn)(const struct arrival *, pid_t, size_t))
{
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(a->cgroup, &pids);
	size_t found = 0;
	pid_t inner;

	for (int i = 0; i < n; i++) {
		if (proc_ns_pid(pids[i], &inner) < 0)
			continue;
		for (size_t k = 0; k < a->extra->n_lock_offers; k++) {
			const Worker__LockOffer *o = a->extra->lock_offers[k];
			const int r = o->pid == inner ? fn(a, pids[i], k) : 0;

			if (r == -EMEDIUMTYPE)
				return explain_refusal(descriptor_name(pids[i], o->fd).s, inner,
						       "come", r, a->e);
			if (r < 0)
				return err_sys(a->e, r, "cannot give process %d its lock on %s",
					       (int)inner, descriptor_name(pids[i], o->fd).s);
			found += o->pid == inner;
		}
	}
	if (found != a->extra->n_lock_offers)
		return err_set(a->e, -ESRCH, "a process that holds a lock was not restored");
	return 0;
}

/* The server reads and writes through the description of a flock, but not through an owner's. */
static int prepare_description(const struct arrival *a, pid_t pid, size_t index)
{
	const Worker__LockOffer *o = a->extra->lock_offers[index];
	const int description = find_description(a->loans, a->extra, index);

	if (description < 0)
		return 0;
	return adoption_prepare(a->cgroup, pid, o->fd, description, o->kind == LOCK_KIND_FLOCK);
}

static int adopt_description(const struct arrival *a, pid_t pid, size_t index)
{
	const int description = find_description(a->loans, a->extra, index);

	return description < 0
		       ? 0
		       : adoption_replace(pid, a->extra->lock_offers[index]->fd, description);
}

int lock_handover_adopt(const char *cgroup, const Worker__Extra *extra,
			const struct lock_loans *loans, struct err *e)
{
	const struct arrival a = {cgroup, extra, loans, e};
	const int r = each_offer(&a, prepare_description);

	return r < 0 ? r : each_offer(&a, adopt_description);
}

static int join_offer(const struct arrival *a, pid_t pid, size_t index)
{
	const Worker__LockOffer *o = a->extra->lock_offers[index];
	_cleanup_fd_ int copy = -1;
	struct mfs_join j;
	int r;

	if (!o->has_ticket || o->kind == BORROWED ||
	    find_description(a->loans, a->extra, index) >= 0)
		return 0;
	copy = tasks_copy_fd(pid, o->fd);
	r = copy < 0 ? copy : parse_offer(o, &j);
	if (r < 0)
		return r;
	j.marker = (uint32_t)index;
	return ioctl(copy, MFS_IOC_JOIN, &j) < 0 ? -errno : 0;
}

int lock_handover_join(const char *cgroup, const Worker__Extra *extra,
		       const struct lock_loans *loans, struct err *e)
{
	if (loans->rivals >= 0 && fd_poll(loans->rivals, POLLIN, 0))
		return err_set(e, -ENOLCK, "mosix-rivals ended while it guarded the job's locks.");
	return extra->n_lock_offers
		       ? each_offer(&(struct arrival){cgroup, extra, loans, e}, join_offer)
		       : 0;
}
