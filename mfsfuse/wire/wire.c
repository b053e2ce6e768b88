/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Packs and unpacks the frames of the /mfs protocol (wire.h) for both client and server. All input
 * is treated as untrusted.
 */
#include "mfsfuse/wire/wire.h"

#include <assert.h>
#include <errno.h>

#include "common/array.h"
#include "common/protocol.h"

static_assert(sizeof(struct mfs_fh) == MFS_FH_SIZE, "a handle has no holes");

/* ------------------------------------------------------------------ times, strings */

static void put_i64(struct packer *o, int64_t v)
{
	pack_u64(o, (uint64_t)v);
}

void mfs_put_string(struct packer *o, const char *s, size_t len)
{
	if (len > UINT16_MAX) {
		o->failed = true;
		return;
	}
	pack_u16(o, (uint16_t)len);
	pack_raw(o, s, len);
}

static int64_t get_i64(struct unpacker *in)
{
	return (int64_t)unpack_u64(in);
}

const char *mfs_get_string(struct unpacker *in, size_t *ret_len)
{
	const size_t len = unpack_u16(in);
	const char *s = (const char *)unpack_raw(in, len);

	*ret_len = s ? len : 0;
	return s ? s : "";
}

/* ------------------------------------------------------------------ handles, headers */

void mfs_put_fh(struct packer *o, const struct mfs_fh *fh)
{
	pack_u64(o, fh->mount);
	pack_u8(o, fh->kind);
	pack_u8(o, fh->len);
	pack_u16(o, fh->type);
	pack_u32(o, 0);
	pack_raw(o, fh->data, sizeof(fh->data));
}

static bool fh_canonical(const struct mfs_fh *fh)
{
	if (fh->kind >= _MFS_FH_N || fh->len > MFS_FH_DATA || fh->barred)
		return false;
	for (size_t i = fh->len; i < MFS_FH_DATA; i++) {
		if (fh->data[i])
			return false;
	}
	return fh->kind != MFS_FH_ROOT || (!fh->mount && !fh->len && !fh->type);
}

void mfs_get_fh(struct unpacker *in, struct mfs_fh *fh)
{
	fh->mount = unpack_u64(in);
	fh->kind = unpack_u8(in);
	fh->len = unpack_u8(in);
	fh->type = unpack_u16(in);
	fh->barred = unpack_u32(in);
	unpack_copy(in, fh->data, sizeof(fh->data));
	if (!in->failed && !fh_canonical(fh))
		in->failed = true;
	if (in->failed)
		*fh = (struct mfs_fh){0};
}

void mfs_hdr_pack(const struct mfs_hdr *h, uint8_t ret[MFS_HDR_SIZE])
{
	struct packer o = packer_on(ret, MFS_HDR_SIZE);

	pack_u32(&o, h->len);
	pack_u16(&o, h->op);
	pack_u16(&o, h->flags);
	pack_u64(&o, h->xid);
	pack_u32(&o, h->err);
	pack_u32(&o, h->uid);
	pack_u32(&o, h->gid);
	pack_u16(&o, h->umask);
	pack_u16(&o, h->home);
	pack_u64(&o, h->file);
	pack_u64(&o, h->a);
	pack_u64(&o, h->b);
	pack_u64(&o, h->c);
	mfs_put_fh(&o, &h->node);
	assert(!o.failed && o.len == MFS_HDR_SIZE);
}

int mfs_hdr_unpack(const uint8_t buf[MFS_HDR_SIZE], struct mfs_hdr *ret)
{
	struct unpacker in = {.data = buf, .len = MFS_HDR_SIZE};
	struct mfs_hdr h;

	h.len = unpack_u32(&in);
	h.op = unpack_u16(&in);
	h.flags = unpack_u16(&in);
	h.xid = unpack_u64(&in);
	h.err = unpack_u32(&in);
	h.uid = unpack_u32(&in);
	h.gid = unpack_u32(&in);
	h.umask = unpack_u16(&in);
	h.home = unpack_u16(&in);
	h.file = unpack_u64(&in);
	h.a = unpack_u64(&in);
	h.b = unpack_u64(&in);
	h.c = unpack_u64(&in);
	mfs_get_fh(&in, &h.node);
	if (in.failed || h.len > MFS_BODY_MAX)
		return -EPROTO;
	*ret = h;
	return 0;
}

/* ------------------------------------------------------------------ bodies */

void mfs_put_attr(struct packer *o, const struct mfs_attr *a)
{
	mfs_put_fh(o, &a->fh);
	pack_u64(o, a->ino);
	pack_u64(o, a->size);
	pack_u64(o, a->blocks);
	put_i64(o, a->atime);
	put_i64(o, a->mtime);
	put_i64(o, a->ctime);
	pack_u32(o, a->atime_ns);
	pack_u32(o, a->mtime_ns);
	pack_u32(o, a->ctime_ns);
	pack_u32(o, a->mode);
	pack_u32(o, a->nlink);
	pack_u32(o, a->uid);
	pack_u32(o, a->gid);
	pack_u32(o, a->rdev);
	pack_u32(o, a->flags);
	pack_u64(o, 0);
	pack_u64(o, 0);
	pack_u32(o, 0);
}

void mfs_get_attr(struct unpacker *in, struct mfs_attr *a)
{
	mfs_get_fh(in, &a->fh);
	a->ino = unpack_u64(in);
	a->size = unpack_u64(in);
	a->blocks = unpack_u64(in);
	a->atime = get_i64(in);
	a->mtime = get_i64(in);
	a->ctime = get_i64(in);
	a->atime_ns = unpack_u32(in);
	a->mtime_ns = unpack_u32(in);
	a->ctime_ns = unpack_u32(in);
	a->mode = unpack_u32(in);
	a->nlink = unpack_u32(in);
	a->uid = unpack_u32(in);
	a->gid = unpack_u32(in);
	a->rdev = unpack_u32(in);
	a->flags = unpack_u32(in);
	unpack_u64(in);
	unpack_u64(in);
	unpack_u32(in);
}

void mfs_put_setattr(struct packer *o, const struct mfs_setattr *s)
{
	pack_u32(o, s->valid);
	pack_u32(o, s->mode);
	pack_u32(o, s->uid);
	pack_u32(o, s->gid);
	pack_u64(o, s->size);
	put_i64(o, s->atime);
	put_i64(o, s->mtime);
	pack_u32(o, s->atime_ns);
	pack_u32(o, s->mtime_ns);
}

void mfs_get_setattr(struct unpacker *in, struct mfs_setattr *s)
{
	s->valid = unpack_u32(in);
	s->mode = unpack_u32(in);
	s->uid = unpack_u32(in);
	s->gid = unpack_u32(in);
	s->size = unpack_u64(in);
	s->atime = get_i64(in);
	s->mtime = get_i64(in);
	s->atime_ns = unpack_u32(in);
	s->mtime_ns = unpack_u32(in);
}

void mfs_put_statfs(struct packer *o, const struct mfs_statfs *s)
{
	const uint64_t v[] = {s->bsize, s->frsize, s->blocks, s->bfree,   s->bavail,
			      s->files, s->ffree,  s->favail, s->namemax, s->flag};

	for (size_t i = 0; i < ARRAY_SIZE(v); i++)
		pack_u64(o, v[i]);
}

void mfs_get_statfs(struct unpacker *in, struct mfs_statfs *s)
{
	uint64_t *v[] = {&s->bsize, &s->frsize, &s->blocks, &s->bfree,   &s->bavail,
			 &s->files, &s->ffree,  &s->favail, &s->namemax, &s->flag};

	for (size_t i = 0; i < ARRAY_SIZE(v); i++)
		*v[i] = unpack_u64(in);
}

void mfs_put_lock(struct packer *o, const struct mfs_lock *l)
{
	pack_u32(o, l->type);
	pack_u32(o, l->pid);
	pack_u64(o, l->start);
	pack_u64(o, l->len);
}

void mfs_get_lock(struct unpacker *in, struct mfs_lock *l)
{
	l->type = unpack_u32(in);
	l->pid = unpack_u32(in);
	l->start = unpack_u64(in);
	l->len = unpack_u64(in);
}

void mfs_put_hello(struct packer *o, const struct mfs_hello *h)
{
	pack_u32(o, MOSIX_PROTOCOL);
	pack_u32(o, h->delegates != 0);
	pack_u64(o, h->epoch);
	pack_raw(o, h->session, sizeof(h->session));
	pack_u32(o, h->node);
	pack_u32(o, h->resumed);
	pack_u64(o, h->era);
	pack_u64(o, h->home);
	pack_u64(o, h->must_retake);
	pack_u64(o, h->journal);
}

int mfs_get_hello(struct unpacker *in, struct mfs_hello *h)
{
	if (unpack_u32(in) != MOSIX_PROTOCOL && !in->failed)
		return -EPROTONOSUPPORT;
	h->delegates = unpack_u32(in);
	h->epoch = unpack_u64(in);
	unpack_copy(in, h->session, sizeof(h->session));
	h->node = unpack_u32(in);
	h->resumed = unpack_u32(in);
	h->era = unpack_u64(in);
	h->home = unpack_u64(in);
	h->must_retake = unpack_u64(in);
	h->journal = unpack_u64(in);
	return in->failed ? -EPROTO : 0;
}

int mfs_parse_name(const char *p, size_t len, char *ret)
{
	if (len > MFS_NAME_MAX)
		return -ENAMETOOLONG;
	if (len == 0 || memchr(p, '/', len) || memchr(p, '\0', len))
		return -EINVAL;
	if (p[0] == '.' && (len == 1 || (len == 2 && p[1] == '.')))
		return -EINVAL;
	memcpy(ret, p, len);
	ret[len] = '\0';
	return 0;
}

int mfs_parse_recall(const struct mfs_hdr *h, const uint8_t *body, char *ret_name)
{
	const uint64_t all = MFS_RECALL_NAME | MFS_RECALL_ATTR | MFS_RECALL_ALL;

	*ret_name = '\0';
	if (h->op != MFS_OP_RECALL || !h->a || !h->b || h->b & ~all)
		return -EPROTO;
	if (!(h->b & MFS_RECALL_NAME))
		return h->len ? -EPROTO : 0;
	return mfs_parse_name((const char *)body, h->len, ret_name) < 0 ? -EPROTO : 0;
}

int mfs_parse_event(const struct mfs_hdr *h, const uint8_t *body, char *ret_name)
{
	*ret_name = '\0';
	if (h->op != MFS_OP_EVENT || !h->a)
		return -EPROTO;
	return h->len && mfs_parse_name((const char *)body, h->len, ret_name) < 0 ? -EPROTO : 0;
}

bool mfs_put_dirent(struct packer *o, const struct mfs_dirent *d)
{
	if (o->failed || MFS_DIRENT_SIZE + d->name_len > o->size - o->len)
		return false;
	pack_u64(o, d->ino);
	pack_u64(o, d->off);
	pack_u16(o, d->name_len);
	pack_u8(o, d->type);
	pack_raw(o, d->name, d->name_len);
	return true;
}

int mfs_get_dirent(struct unpacker *in, struct mfs_dirent *ret)
{
	struct mfs_dirent d;

	if (in->len == 0 && !in->failed)
		return 0;
	d.ino = unpack_u64(in);
	d.off = unpack_u64(in);
	d.name_len = unpack_u16(in);
	d.type = unpack_u8(in);
	d.name = (const char *)unpack_raw(in, d.name_len);
	if (in->failed || d.name_len == 0 || d.name_len > MFS_NAME_MAX)
		return -EPROTO;
	*ret = d;
	return 1;
}

void mfs_put_listed(struct packer *o, const struct mfs_listed *l)
{
	if (!mfs_put_dirent(o, &l->entry))
		o->failed = true;
	pack_u8(o, l->kind);
	if (l->kind != MFS_LISTED_NAME)
		mfs_put_attr(o, &l->attr);
}

int mfs_get_listed(struct unpacker *in, struct mfs_listed *ret)
{
	char name[MFS_NAME_MAX + 1];
	const int r = mfs_get_dirent(in, &ret->entry);

	if (r <= 0)
		return r;
	ret->kind = unpack_u8(in);
	if (ret->kind == MFS_LISTED_NAME)
		return in->failed ? -EPROTO : 1;
	mfs_get_attr(in, &ret->attr);
	if (in->failed || ret->kind > MFS_LISTED_STAT ||
	    mfs_parse_name(ret->entry.name, ret->entry.name_len, name) < 0)
		return -EPROTO;
	return 1;
}
