/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations on the data of open files: READ, WRITE, PATCH, FSYNC, FALLOCATE, LSEEK
 * and COPY.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/write_behind.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/server/session/attributes.h"
#include "mfsfuse/server/session/connection.h"
#include "mfsfuse/server/sharing/lone_mappers.h"
#include "mfsfuse/server/tracker/holders.h"

/* Smaller replies are copied, so that header and data go out together. */
#define SENDFILE_MIN (32u << 10)
#define COPY_MAX (64u << 20)
#define PAGE_BYTES 4096
/* Others wait two seconds for a write grant, and a coarse mtime loses up to one. */
#define OVERTAKEN_MS 1000

/* Limits @size to the bytes that the file has from @off on; that is 0 at or beyond its end. */
static int clamp_to_file_size(int fd, uint64_t off, uint64_t size, size_t *ret)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return -errno;
	if ((uint64_t)st.st_size <= off)
		size = 0;
	else if (size > (uint64_t)st.st_size - off)
		size = (uint64_t)st.st_size - off;
	*ret = size;
	return 0;
}

/* The client's kernel takes a short read for the end of the file, so an error must not cause one.
 */
static int pread_full(int fd, uint8_t *buf, size_t len, off_t off, size_t *ret)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = pread(fd, buf + done, len - done, off + (off_t)done);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		if (n == 0)
			break;
		done += (size_t)n;
	}
	*ret = done;
	return 0;
}

int op_read(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	size_t len = 0;
	int r;

	if (rq->h.a > INT64_MAX - MFS_DATA_MAX || rq->h.b > MFS_DATA_MAX)
		return -EINVAL;
	r = request_file(rq, false, &file);
	if (r < 0)
		return r;
	if ((file.f->flags & O_ACCMODE) == O_WRONLY)
		return -EBADF;
	if (rq->h.flags & MFS_FLAG_WANTS_ALONE)
		rp->h.a = lone_mapper_begin(file.f);
	if (!file.f->is_remote)
		file_await_writes(file.f->fd);
	r = clamp_to_file_size(file.f->fd, rq->h.a, rq->h.b, &len);
	/* A network file system may refuse fstat() to a reader who did not open the file. */
	if (r == -EACCES)
		return pread_full(file.f->fd, rp->out.data, rq->h.b, (off_t)rq->h.a, &rp->out.len);
	if (r < 0)
		return r;
	if (len >= SENDFILE_MIN && !atomic_load(&file.f->no_sendfile) && conn_has_no_tls(rq->s)) {
		rp->file = steal_ptr(file.f);
		rp->off = (off_t)rq->h.a;
		rp->len = len;
		return 0;
	}
	return pread_full(file.f->fd, rp->out.data, len, (off_t)rq->h.a, &rp->out.len);
}

static int pwrite_full(int fd, const uint8_t *buf, size_t len, off_t off, size_t *ret)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = pwrite(fd, buf + done, len - done, off + (off_t)done);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && done == 0)
			return -errno;
		if (n <= 0)
			break;
		done += (size_t)n;
	}
	*ret = done;
	return 0;
}

/*
 * True if a previous server appended this resent write and died before it replied. The data is
 * then at the offset where the writer saw the end of the file. If others appended in between, the
 * check misses it and the write is repeated.
 */
static bool was_appended(const struct request *rq, int fd)
{
	_cleanup_fd_ int file = -1;
	_cleanup_free_ uint8_t *there = NULL;
	int flags;

	if (!rq->may_have_run || !rq->h.len)
		return false;
	flags = fcntl(fd, F_GETFL);
	if (flags < 0 || !(flags & O_APPEND))
		return false;
	/* @fd may be write-only. */
	file = reopen_fd(fd, O_RDONLY | O_NONBLOCK);
	there = malloc(rq->h.len);
	return file >= 0 && there &&
	       pread(file, there, rq->h.len, (off_t)rq->h.a) == (ssize_t)rq->h.len &&
	       memcmp(there, rq->body, rq->h.len) == 0;
}

static int follow_append_flag(const struct request *rq, struct served_file *f)
{
	int flags;

	if (!(rq->h.flags & (f->appends ? MFS_FLAG_POSITIONED : MFS_FLAG_APPENDS)))
		return 0;
	flags = fcntl(f->fd, F_GETFL) & ~O_APPEND;
	if (fcntl(f->fd, F_SETFL, rq->h.flags & MFS_FLAG_APPENDS ? flags | O_APPEND : flags) < 0)
		return -errno;
	f->appends = rq->h.flags & MFS_FLAG_APPENDS;
	return 0;
}

/* The server closes the connection of a client before it lets others stop waiting for that. */
static bool check_cut_off(struct session *s, struct served_file *f)
{
	LOCK_SCOPE(&s->lock);
	const bool was_cut_off = !s->conn || f->conn_number != s->conn_number;

	f->conn_number = s->conn_number;
	return was_cut_off;
}

/*
 * True if a write that has long been reported as done would overwrite newer data: its client was
 * cut off, and another program has stopped waiting for it. The writes after it are as old.
 */
static bool check_overtaken(const struct request *rq, struct served_file *f)
{
	const int64_t now_ms = clock_read_nsec(CLOCK_REALTIME) / 1000000;
	const int64_t since_ms = f->written_ms + OVERTAKEN_MS;
	struct stat st;

	if (check_cut_off(rq->s, f) && rq->h.flags & MFS_FLAG_BEHIND && !f->appends &&
	    now_ms > since_ms && fstat(f->fd, &st) == 0 && st.st_mtim.tv_sec >= 0 &&
	    st.st_mtim.tv_sec <= now_ms / 1000 &&
	    st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000 > since_ms)
		f->is_overtaken = true;
	return f->is_overtaken;
}

/*
 * The client's kernel may divide a write at the end of a page, unless the file was opened with
 * O_APPEND. Returns true if this append looks like such a second part, and missed the first.
 */
static bool check_torn(const struct request *rq, struct served_file *f, size_t done)
{
	struct stat st;
	bool is_torn;

	if (!f->appends || (f->flags & (O_ACCMODE | O_APPEND)) != O_RDWR || fstat(f->fd, &st) < 0)
		return false;
	is_torn = rq->h.a && rq->h.a % PAGE_BYTES == 0 && rq->h.a == f->append_offset &&
		  (uint64_t)st.st_size != f->append_end + done;
	f->append_offset = rq->h.a + done;
	f->append_end = (uint64_t)st.st_size;
	return is_torn;
}

int op_write(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	size_t done = 0;
	int r;

	if (rq->h.a > INT64_MAX - MFS_BODY_MAX)
		return -EFBIG;
	r = request_file(rq, false, &file);
	if (r == 0)
		r = follow_append_flag(rq, file.f);
	if (r == 0 && was_appended(rq, file.f->fd)) {
		rp->h.a = rq->h.len;
		return 0;
	}
	if (r == 0)
		r = request_become(rq);
	if (r < 0)
		return r;
	FAIL_POINT("mfs/write");
	if (check_overtaken(rq, file.f))
		return -ETIMEDOUT;
	{
		WRITE_SCOPE(&file.f->node);
		r = pwrite_full(file.f->fd, rq->body, rq->h.len, (off_t)rq->h.a, &done);
	}
	file.f->written_ms = clock_read_nsec(CLOCK_REALTIME) / 1000000;
	if (r < 0)
		return r;
	rp->h.a = done;
	if (check_torn(rq, file.f, done))
		rp->h.flags |= MFS_FLAG_TORN;
	behind_grant(rq, file.f, rp);
	if (mirror_renew(rq, rp))
		(void)request_put_attr(rq, file.f->fd, rp);
	return FAIL_POINT("mfsfuse/server/written");
}

static int write_patch_runs(int fd, const struct request *rq)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	size_t done;
	int r = 0;

	while (r == 0 && in.len) {
		const uint32_t off = unpack_u32(&in), len = unpack_u32(&in);
		const uint8_t *data = unpack_raw(&in, len);

		if (in.failed)
			return -EPROTO;
		r = pwrite_full(fd, data, len, (off_t)(rq->h.a + off), &done);
		if (r == 0 && done < len)
			r = -ENOSPC;
	}
	return r;
}

/*
 * Writes the words of a mapped file that a client has changed; the other words may be newer here.
 * They go to their offsets even if the file was opened with O_APPEND.
 */
int op_patch(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	_cleanup_fd_ int not_appending = -1;
	int r;

	if (rq->h.a > INT64_MAX - UINT32_MAX - MFS_BODY_MAX)
		return -EFBIG;
	r = request_file(rq, false, &file);
	/* The reopen below uses the server's capabilities, so the kernel would not check this. */
	if (r == 0 && (file.f->flags & O_ACCMODE) == O_RDONLY)
		return -EBADF;
	if (r == 0 && fcntl(file.f->fd, F_GETFL) & O_APPEND)
		r = not_appending = reopen_fd(file.f->fd, O_WRONLY);
	if (r >= 0)
		r = request_become(rq);
	if (r >= 0)
		r = write_patch_runs(not_appending < 0 ? file.f->fd : not_appending, rq);
	/* A mapping may outlast the last FLUSH. */
	return r < 0 ? r : served_file_flush(file.f);
}

int op_fsync(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};
	int r;

	r = served_file_get(rq->s, rq->h.file, &file.f);
	if (r < 0)
		return r;
	r = rq->h.a ? fdatasync(file.f->fd) : fsync(file.f->fd);
	return r < 0 ? -errno : 0;
}

int op_fallocate(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	int r;

	if (rq->h.a > INT32_MAX || rq->h.b > INT64_MAX || rq->h.c > INT64_MAX)
		return -EINVAL;
	r = request_file(rq, false, &file);
	if (r == 0)
		r = request_become(rq);
	if (r < 0)
		return r;
	r = fallocate(file.f->fd, (int)rq->h.a, (off_t)rq->h.b, (off_t)rq->h.c);
	return r < 0 ? -errno : 0;
}

int op_lseek(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	off_t off;
	int r;

	if ((rq->h.b != SEEK_DATA && rq->h.b != SEEK_HOLE) || rq->h.a > INT64_MAX)
		return -EINVAL;
	r = request_file(rq, false, &file);
	if (r < 0)
		return r;
	off = lseek(file.f->fd, (off_t)rq->h.a, (int)rq->h.b);
	if (off < 0)
		return -errno;
	rp->h.a = (uint64_t)off;
	return 0;
}

int op_copy(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref from = {0}, to = {.s = rq->s};
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	uint64_t id = unpack_u64(&in);
	off_t off, off_to;
	ssize_t n;
	int r;

	if (in.failed || rq->h.a > INT64_MAX || rq->h.c > INT64_MAX)
		return -EINVAL;
	r = request_file(rq, false, &from);
	if (r == 0)
		r = served_file_get(rq->s, id, &to.f);
	if (r == 0)
		r = request_become(rq);
	if (r < 0)
		return r;
	off = (off_t)rq->h.a;
	off_to = (off_t)rq->h.c;
	WRITE_SCOPE(&to.f->node);
	n = copy_file_range(from.f->fd, &off, to.f->fd, &off_to,
			    rq->h.b < COPY_MAX ? rq->h.b : COPY_MAX, 0);
	if (n < 0)
		return -errno;
	rp->h.a = (uint64_t)n;
	return 0;
}
