/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes and reads the memory file of saved_sessions.h. It is a list of records, each with a kind
 * and a length; a session's records follow its own.
 */
#include "mfsfuse/server/upgrade/saved_sessions.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/link_paths.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/locks/owners.h"
#include "mfsfuse/server/session/cached_replies.h"
#include "mfsfuse/server/session/pins.h"

#define RECORD_MAX (512 + PATH_MAX)
/* Recalls go on until execve(), and clients ignore grants that are older than their last recall. */
#define AGE_MARGIN (UINT64_C(1) << 32)

enum record_kind {
	RECORD_SERVER = 1,
	RECORD_SESSION = 2,
	RECORD_FILE = 3,
	RECORD_LOCK_OWNER = 4,
	RECORD_PIN = 5,
	RECORD_REPLY = 6,
	RECORD_LINK_PATH = 8,
	RECORD_NFS_PIN = 9,
};

/* ------------------------------------------------------------------ saving */

struct saver {
	FILE *file; /* NULL: only close the descriptors on execve() again */
	struct packer out;
	uint8_t buf[RECORD_MAX];
};

static void end_record(struct saver *v, enum record_kind kind)
{
	uint8_t buf[RECORD_MAX + 8];
	struct packer framed = packer_on(buf, sizeof(buf));

	pack_u32(&framed, kind);
	mfs_put_string(&framed, (const char *)v->buf, v->out.len);
	if (v->file)
		fwrite(buf, 1, framed.len, v->file);
	v->out.len = 0;
}

static void put_fd(struct saver *v, int fd)
{
	(void)fd_set_cloexec(fd, !v->file);
	pack_u32(&v->out, (uint32_t)fd);
}

static void save_file(struct saver *v, const struct served_file *f)
{
	put_fd(v, f->fd);
	mfs_put_fh(&v->out, &f->node);
	pack_u64(&v->out, f->id);
	pack_u64(&v->out, f->pos);
	pack_u32(&v->out, (uint32_t)f->flags);
	pack_u32(&v->out, f->flocked);
	pack_u32(&v->out, writer_may_map(f->writer));
	pack_u32(&v->out, writer_has_seen_lock(f->writer));
	pack_u32(&v->out, f->flock_shared);
	if (f->flock_shared)
		put_fd(v, f->flock_fd);
	end_record(v, RECORD_FILE);
}

static void save_lock_owner(void *saver, const struct saved_lock_owner *o)
{
	struct saver *v = saver;

	put_fd(v, o->fd);
	mfs_put_fh(&v->out, &o->node);
	pack_u64(&v->out, o->owner);
	pack_u64(&v->out, o->file);
	pack_u32(&v->out, o->shared);
	end_record(v, RECORD_LOCK_OWNER);
}

static void save_pin(void *saver, const struct pin_target *t)
{
	struct saver *v = saver;

	put_fd(v, t->fd);
	pack_u64(&v->out, t->mount);
	pack_u64(&v->out, t->dev);
	pack_u64(&v->out, t->ino);
	if (t->handle)
		pack_raw(&v->out, t->handle, sizeof(*t->handle));
	end_record(v, t->handle ? RECORD_NFS_PIN : RECORD_PIN);
}

static void save_reply(void *saver, const struct mfs_hdr *h, const uint8_t *body)
{
	struct saver *v = saver;
	uint8_t head[MFS_HDR_SIZE];

	mfs_hdr_pack(h, head);
	mfs_put_string(&v->out, (const char *)head, sizeof(head));
	mfs_put_string(&v->out, (const char *)body, h->len);
	end_record(v, RECORD_REPLY);
}

static void save_link_path(void *saver, const struct link_key *key, const char *path)
{
	struct saver *v = saver;

	mfs_put_fh(&v->out, &key->fh);
	pack_u32(&v->out, key->node);
	pack_u32(&v->out, key->home);
	mfs_put_string(&v->out, path, strlen(path));
	end_record(v, RECORD_LINK_PATH);
}

static void save_session(struct saver *v, struct session *s)
{
	mfs_put_string(&v->out, (const char *)s->id, sizeof(s->id));
	pack_u32(&v->out, s->node);
	end_record(v, RECORD_SESSION);
	for (const struct served_file *f = s->files; f; f = f->hh.next)
		save_file(v, f);
	lock_owners_each(s, save_lock_owner, v);
	pins_each(s, save_pin, v);
	cached_replies_each(s, save_reply, v);
}

static void save_all(const struct session_list *l, FILE *file, uint64_t age)
{
	struct saver v = {.file = file};

	v.out = packer_on(v.buf, sizeof(v.buf));
	pack_u64(&v.out, server.epoch);
	pack_u64(&v.out, age);
	end_record(&v, RECORD_SERVER);
	link_paths_each(save_link_path, &v);
	for (size_t i = 0; i < l->count; i++)
		save_session(&v, l->v[i]);
}

void sessions_unsave(const struct session_list *l, int fd)
{
	save_all(l, NULL, 0);
	fd_close(fd);
}

int sessions_save(const struct session_list *l, uint64_t age, struct err *e)
{
	_cleanup_free_ char *data = NULL;
	size_t len;
	FILE *file = open_memstream(&data, &len);
	bool complete;
	int fd, r;

	if (!file)
		return err_sys(e, -ENOMEM, "its sessions cannot be saved");
	save_all(l, file, age);
	complete = !ferror(file);
	fd = fclose(file) == 0 && complete ? memfd_from("mosix-mfsd", data, len) : -ENOMEM;
	r = fd < 0 ? fd : fd_set_cloexec(fd, false);
	if (r == 0)
		return fd;
	sessions_unsave(l, fd);
	return err_sys(e, r, "its sessions cannot be saved");
}

/* ------------------------------------------------------------------ restoring */

static int get_fd(struct unpacker *in)
{
	const int fd = (int)unpack_u32(in);

	(void)fd_set_cloexec(fd, true);
	return fd;
}

static int restore_server(struct unpacker *in)
{
	server.epoch = unpack_u64(in);
	deleg_set_age(unpack_u64(in) + AGE_MARGIN);
	return 0;
}

static int restore_session(struct unpacker *in, struct session **ret)
{
	size_t len;
	const char *id = mfs_get_string(in, &len);
	bool existed;
	int r;

	*ret = NULL;
	r = len == MFS_SESSION_SIZE ? session_get((const uint8_t *)id, ret, &existed) : -EINVAL;
	if (r < 0)
		return r;
	(*ret)->node = unpack_u32(in);
	session_put(*ret); /* it stays: only this thread expires sessions */
	LOCK_SCOPE(&(*ret)->lock);
	(*ret)->disconnected_ms = (uint64_t)clock_ms();
	return 0;
}

static int restore_file(struct session *s, struct unpacker *in)
{
	_cleanup_file_ref_ struct file_ref file = {.s = s};
	struct new_file n = {.fd = get_fd(in)};
	struct mfs_fh node;
	uint64_t id, pos;
	bool flocked;
	int r;

	mfs_get_fh(in, &node);
	id = unpack_u64(in);
	pos = unpack_u64(in);
	n.flags = (int)unpack_u32(in);
	flocked = unpack_u32(in);
	n.may_map = unpack_u32(in);
	n.writer = writer_new(s, 0, n.fd, n.flags);
	if (unpack_u32(in))
		writer_note_lock(n.writer, n.fd);
	r = served_file_add(s, id, &node, &n);
	if (r == 0)
		r = served_file_get(s, id, &file.f);
	if (r < 0)
		return r;
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): served_file_get() has set it */
	file.f->pos = pos;
	file.f->flocked = flocked;
	file.f->flock_shared = unpack_u32(in);
	if (file.f->flock_shared)
		file.f->flock_fd = get_fd(in);
	return 0;
}

static int restore_lock_owner(struct session *s, struct unpacker *in)
{
	struct saved_lock_owner o = {.fd = get_fd(in)};

	mfs_get_fh(in, &o.node);
	o.owner = unpack_u64(in);
	o.file = unpack_u64(in);
	o.shared = unpack_u32(in);
	return lock_owner_restore(s, &o);
}

static int restore_pin(struct session *s, struct unpacker *in, bool is_nfs)
{
	_cleanup_fd_ int fd = get_fd(in);
	union nfs_handle handle;
	struct pin_target t = {.fd = fd, .handle = is_nfs ? &handle : NULL};
	struct mfs_fh fh;

	t.mount = unpack_u64(in);
	t.dev = unpack_u64(in);
	t.ino = unpack_u64(in);
	if (in->len != (is_nfs ? sizeof(handle) : 0))
		return -EINVAL;
	if (is_nfs)
		memcpy(&handle, in->data, sizeof(handle));
	return pin_make(s, &t, &fh);
}

static int restore_reply(struct session *s, struct unpacker *in)
{
	struct mfs_hdr h;
	size_t head_len, len;
	const char *head = mfs_get_string(in, &head_len), *body = mfs_get_string(in, &len);

	if (in->failed || head_len != MFS_HDR_SIZE || len > MFS_ATTR_SIZE ||
	    mfs_hdr_unpack((const uint8_t *)head, &h) < 0 || h.len != len)
		return -EINVAL;
	LOCK_SCOPE(&s->lock);
	cached_replies_add(s, &h, (const uint8_t *)body, len);
	return 0;
}

static int restore_link_path(struct unpacker *in)
{
	struct link_key key = {0};
	char path[PATH_MAX] = "";
	const char *text;
	size_t len;

	mfs_get_fh(in, &key.fh);
	key.node = unpack_u32(in);
	key.home = unpack_u32(in);
	text = mfs_get_string(in, &len);
	if (in->failed || len >= sizeof(path))
		return -EINVAL;
	memcpy(path, text, len);
	link_path_add(&key, path);
	return 0;
}

/* @s is the session of the last RECORD_SESSION, or NULL. */
static int restore_record(uint32_t kind, struct unpacker *in, struct session **s)
{
	if (kind == RECORD_SERVER)
		return restore_server(in);
	if (kind == RECORD_LINK_PATH)
		return restore_link_path(in);
	if (kind == RECORD_SESSION)
		return restore_session(in, s);
	if (!*s)
		return -EINVAL;
	switch (kind) {
	case RECORD_FILE:
		return restore_file(*s, in);
	case RECORD_LOCK_OWNER:
		return restore_lock_owner(*s, in);
	case RECORD_PIN:
	case RECORD_NFS_PIN:
		return restore_pin(*s, in, kind == RECORD_NFS_PIN);
	case RECORD_REPLY:
		return restore_reply(*s, in);
	default:
		return -EINVAL;
	}
}

int sessions_restore(int fd)
{
	_cleanup_free_ char *data = NULL;
	struct session *s = NULL;
	struct unpacker in = {0};
	/* The working directory is /proc/self/fd. */
	int r = file_read_at(AT_FDCWD, fd_path(fd).s, INT32_MAX, &data, &in.len);

	fd_close(fd);
	in.data = (const uint8_t *)data;
	while (r == 0 && in.len) {
		const uint32_t kind = unpack_u32(&in);
		struct unpacker record = {0};

		record.data = (const uint8_t *)mfs_get_string(&in, &record.len);
		r = in.failed ? -EINVAL : restore_record(kind, &record, &s);
		/* A client finds the inode of a missing pin again by its name. */
		if ((kind == RECORD_PIN || kind == RECORD_NFS_PIN) && r == -ENFILE)
			r = 0;
	}
	if (r == 0)
		log_info("mosix-mfsd has taken over the sessions of its previous program");
	return r;
}
