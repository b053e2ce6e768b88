/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Repeats the job's call in a way that does not wait; see kept_call.h. */
#include "cli/run/family/kept_call.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

static int flags_of(const struct lane_forward *f)
{
	return f->number == SYS_sendto || f->number == SYS_recvfrom ? (int)f->args[2] : 0;
}

static bool is_ready(int fd, short event)
{
	const bool ready = fd_poll(fd, event, 0);

	errno = EAGAIN;
	return ready;
}

/* A pipe that is ready takes PIPE_BUF bytes without a wait. */
static int64_t write_pipe(int fd, const struct fifo *data)
{
	size_t done = 0;
	ssize_t n = 0;

	while (n >= 0 && done < data->len) {
		n = is_ready(fd, POLLOUT)
			    ? write(fd, fifo_data(data) + done, MIN(data->len - done, PIPE_BUF))
			    : -1;
		done += (size_t)MAX(n, 0);
	}
	return done ? (int64_t)done : n;
}

/* O_DIRECT needs an aligned buffer. */
static int64_t write_file(int fd, const struct fifo *data)
{
	_cleanup_free_ void *aligned = NULL;

	if (!data->len || !(fcntl(fd, F_GETFL) & O_DIRECT))
		return write(fd, fifo_data(data), data->len);
	aligned = valloc(data->len);
	return aligned ? write(fd, memcpy(aligned, fifo_data(data), data->len), data->len) : -1;
}

/* Returns as a system call does. @into has room for what the call reads. */
static int64_t call(int fd, mode_t mode, const struct lane_forward *f, const struct fifo *data,
		    void *into)
{
	switch (f->number) {
	case SYS_write:
	case SYS_writev:
	case SYS_sendto:
		if (S_ISSOCK(mode) || f->number == SYS_sendto)
			return send(fd, fifo_data(data), data->len,
				    flags_of(f) | MSG_DONTWAIT | MSG_NOSIGNAL);
		if (S_ISFIFO(mode))
			return write_pipe(fd, data);
		return is_ready(fd, POLLOUT) ? write_file(fd, data) : -1;
	case SYS_read:
	case SYS_recvfrom:
		if (S_ISSOCK(mode) || f->number == SYS_recvfrom)
			return recv(fd, into, f->args[1], flags_of(f) | MSG_DONTWAIT);
		return is_ready(fd, POLLIN) ? read(fd, into, f->args[1]) : -1;
	case SYS_pwrite64:
		return pwrite(fd, fifo_data(data), data->len, (off_t)f->args[2]);
	case SYS_pread64:
		return pread(fd, into, f->args[1], (off_t)f->args[2]);
	case SYS_fstat:
		return fstat(fd, into);
	case SYS_statx:
		return statx(fd, "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, into);
	case SYS_flock:
		return flock(fd, (int)f->args[0] | LOCK_NB);
	case SYS_lseek:
	case SYS_ftruncate:
	case SYS_fsync:
	case SYS_fdatasync:
		return syscall((long)f->number, fd, f->args[0], f->args[1]);
	default:
		errno = ENOSYS;
		return -1;
	}
}

static bool may_wait(int fd, const struct lane_forward *f)
{
	if (f->number == SYS_flock)
		return !(f->args[0] & LOCK_NB);
	return f->number != SYS_pwrite64 && !(flags_of(f) & MSG_DONTWAIT) &&
	       !(fcntl(fd, F_GETFL) & O_NONBLOCK);
}

static enum lane_forwarded judge(int fd, mode_t mode, const struct lane_forward *f, int64_t result,
				 size_t payload_bytes)
{
	const bool is_message =
		S_ISSOCK(mode) && socket_get_int(fd, SOL_SOCKET, SO_TYPE) != SOCK_STREAM;

	if (result == -EPIPE && S_ISFIFO(mode))
		return LANE_FORWARDED_BROKEN_PIPE;
	if ((result != -EAGAIN && (result <= 0 || (size_t)result >= payload_bytes)) ||
	    !may_wait(fd, f))
		return LANE_FORWARDED_DONE;
	return payload_bytes && !is_message ? LANE_FORWARDED_WAITS_FOR_ROOM : LANE_FORWARDED_WAITS;
}

int kept_call_make(struct lane *lane, int fd, const struct lane_record *record,
		   struct fifo *payload)
{
	_cleanup_free_ void *into = NULL;
	struct lane_forward f = {0};
	size_t room = 0, stat_size = 0;
	enum lane_forwarded outcome;
	struct stat st = {0};
	int64_t result;

	memcpy(&f, record->data, MIN(record->len, sizeof(f)));
	if (f.number == SYS_read || f.number == SYS_pread64 || f.number == SYS_recvfrom)
		room = f.args[1];
	if (f.number == SYS_fstat || f.number == SYS_statx)
		room = stat_size =
			f.number == SYS_fstat ? sizeof(struct stat) : sizeof(struct statx);
	if (room > LANE_PAYLOAD_MAX)
		return -EPROTO;
	into = valloc(MAX(room, 1)); /* for O_DIRECT */
	if (!into)
		return -ENOMEM;
	result = fstat(fd, &st) < 0 ? -1 : call(fd, st.st_mode, &f, payload, into);
	if (result < 0)
		result = -errno;
	outcome = judge(fd, st.st_mode, &f, result, payload->len);
	fifo_clear(payload);
	lane_send_payload(lane, &result, sizeof(result));
	if (result >= 0)
		lane_send_payload(lane, into, stat_size ? stat_size : MIN(room, (size_t)result));
	lane_tell(lane, LANE_RESULT, record->id, outcome);
	return 0;
}
