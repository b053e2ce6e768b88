/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Repeats the job's calls on the real open file; see relayed_output.h. */
#include "cli/run/deputy/relayed_output.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "job/link/fifo.h"

#define ROOM_BYTES (4 * LINK_EARLY_MAX)

static struct output {
	bool appended;   /* the job has got it with O_APPEND */
	bool has_sought; /* and has then moved the offset, */
	bool is_cleared; /* and cleared that flag, as xz does to leave holes */
	bool has_gone_early;
	uint64_t next; /* an offset, or one of LINK_AT_* */
	struct fifo collected;
} outputs[LINK_STREAM_END];

void relayed_output_begin(unsigned int stream, int fd)
{
	outputs[stream] =
		(struct output){.appended = fcntl(fd, F_GETFL) & O_APPEND, .next = LINK_AT_OFFSET};
}

/* Returns true if that has changed the flags. */
static bool set_flag(int fd, int flag, bool on)
{
	const int flags = fcntl(fd, F_GETFL), wanted = on ? flags | flag : flags & ~flag;

	return flags >= 0 && flags != wanted && fcntl(fd, F_SETFL, wanted) == 0;
}

static void clear_append(struct output *o, int fd, bool clears)
{
	if (o->is_cleared != clears && set_flag(fd, O_APPEND, !clears))
		o->is_cleared = clears;
}

static ssize_t write_at(int fd, const struct iovec *v, uint64_t at)
{
	_cleanup_fd_ int own = -1;
	ssize_t n;

	/* After a restore, the file may be a pipe. */
	if (at == LINK_AT_OFFSET || (at > INT64_MAX && lseek(fd, 0, SEEK_CUR) < 0)) {
		n = writev(fd, v, 1);
	} else if (at > INT64_MAX) {
		n = pwritev2(fd, v, 1, at == LINK_AT_END ? -1 : 0, RWF_APPEND);
	} else {
		/* With O_APPEND, Linux ignores the offset. */
		if (fcntl(fd, F_GETFL) & O_APPEND && (own = fd_reopen(fd, O_WRONLY)) < 0)
			return own;
		n = pwritev(own < 0 ? fd : own, v, 1, (off_t)at);
	}
	return n < 0 ? -errno : n;
}

ssize_t relayed_output_continue(unsigned int stream, int fd, const void *data, size_t len)
{
	const struct iovec v = {(void *)data, len};
	struct output *o = &outputs[stream];
	ssize_t n = write_at(fd, &v, o->next);

	/* The job may have set O_DIRECT on the file at home, but our writes are not aligned. */
	if (n == -EINVAL && set_flag(fd, O_DIRECT, false))
		n = write_at(fd, &v, o->next);
	if (n > 0 && o->next <= INT64_MAX)
		o->next += (uint64_t)n;
	return n;
}

ssize_t relayed_output_collect(unsigned int stream, const void *data, size_t len)
{
	const int r = fifo_put(&outputs[stream].collected, data, len, 2 * (size_t)LINK_WRITE_MAX);

	return r < 0 ? r : (ssize_t)len;
}

static ssize_t write_collected(unsigned int stream, int fd, uint64_t at)
{
	struct output *o = &outputs[stream];
	ssize_t n;

	if (!o->collected.len)
		return 0;
	if (o->appended && o->has_sought && (at == LINK_AT_OFFSET || at == LINK_AT_END))
		clear_append(o, fd, at == LINK_AT_OFFSET);
	/* The real file may have stopped appending (job/guest/tether/seeks.h). */
	o->next = o->appended && at == LINK_AT_END ? LINK_AT_OFFSET : at;
	n = relayed_output_continue(stream, fd, fifo_data(&o->collected), o->collected.len);
	fifo_drop(&o->collected, o->collected.len);
	return n;
}

/* Only a write shows the job's flags, so we assume that it has set O_APPEND again. */
void relayed_output_end(unsigned int stream, int fd)
{
	(void)write_collected(stream, fd, outputs[stream].appended ? LINK_AT_END : LINK_AT_OFFSET);
	clear_append(&outputs[stream], fd, false);
}

bool relayed_output_has_gone_early(unsigned int stream)
{
	return outputs[stream].has_gone_early;
}

/* The job must learn of a failure from the very write, if we can see it coming. */
static bool has_room(int fd)
{
	struct rlimit limit;
	struct statvfs fs;

	return getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur == RLIM_INFINITY &&
	       fstatvfs(fd, &fs) == 0 && fs.f_bavail * fs.f_frsize >= ROOM_BYTES;
}

static int64_t make_write(unsigned int stream, int fd, uint64_t at)
{
	const ssize_t n = write_collected(stream, fd, at);

	if (n < 0 || !has_room(fd))
		return n;
	outputs[stream].has_gone_early = true;
	return n | LINK_HAS_ROOM;
}

static int64_t find_size_and_mode(int fd)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return -1;
	return MIN(st.st_size, LINK_SIZE_MASK) | (int64_t)(st.st_mode & ALLPERMS)
							 << LINK_MODE_SHIFT;
}

int64_t relayed_output_call(unsigned int stream, int fd, enum link_call call,
			    const uint64_t args[LINK_CALL_WORDS])
{
	int64_t r;

	if (fd < 0)
		return -EBADF;
	if (call == LINK_CALL_WRITE)
		return make_write(stream, fd, args[1]);
	if (call == LINK_CALL_SEEK) {
		outputs[stream].has_sought |= args[1] || args[2] != SEEK_CUR;
		r = lseek(fd, (off_t)args[1], (int)args[2]);
	} else if (call == LINK_CALL_TRUNCATE) {
		r = ftruncate(fd, (off_t)args[1]);
	} else if (call == LINK_CALL_SIZE) {
		r = find_size_and_mode(fd);
	} else if (call == LINK_CALL_CHMOD) {
		r = fchmod(fd, (mode_t)args[1]);
	} else if (call == LINK_CALL_CHOWN) {
		r = fchown(fd, (uid_t)args[1], (gid_t)args[2]);
	} else if (call == LINK_CALL_TOUCH) {
		r = futimens(fd, (struct timespec[]){{.tv_nsec = UTIME_OMIT},
						     {(time_t)args[1], (long)args[2]}});
	} else {
		r = fsync(fd);
	}
	return r < 0 ? -errno : r;
}
