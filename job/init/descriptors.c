/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Puts the descriptors that the job inherits at their numbers. mosix-init keeps a copy of each file
 * that the job reads, and of a file on standard output, so that it can tell at the end how far the
 * job has come; criu keeps the two descriptors one open file in a move.
 */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/files/identity.h"
#include "job/init/init_priv.h"

static struct {
	int fd;
	uint32_t stream;
} files[INIT_FILES_MAX];
static size_t file_count;
/* The pipe that a file on standard output has replaced, for ckpt/files/saved_output.h; or -1. */
static int output_pipe = -1;

/* Does not ask a file server, which may refuse root. */
static bool is_file(int fd)
{
	struct statx st;

	return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
	       S_ISREG(st.stx_mode);
}

/* Asks the server for "/": until then, /mfs shows a made-up inode number for it. */
bool descriptor_is_file(int fd, uint64_t number)
{
	struct statx st, root;

	return statx(fd, "", AT_EMPTY_PATH, STATX_TYPE | STATX_INO, &st) == 0 &&
	       S_ISREG(st.stx_mode) && statx(AT_FDCWD, "/", 0, STATX_INO, &root) == 0 &&
	       file_has_number(&st, &root, number);
}

/* Leaves the pipe in place if the path no longer leads to the user's file. */
static void replace_pipe(const struct init_descriptor *d)
{
	const int flags = (int)d->flags &
			  (O_ACCMODE | O_APPEND | O_NONBLOCK | O_SYNC | INIT_APPENDS_UNTIL_SEEK);
	const int fd = open(d->path, flags | O_NONBLOCK | O_NOCTTY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return;
	if (descriptor_is_file(fd, d->inode) && fcntl(fd, F_SETFL, flags) == 0 &&
	    lseek(fd, (off_t)d->offset, SEEK_SET) >= 0)
		(void)dup2(fd, (int)d->source);
	close(fd);
}

static bool is_same_pipe(int a, int b)
{
	struct statx x, y;

	return statx(a, "", AT_EMPTY_PATH, STATX_TYPE | STATX_INO, &x) == 0 &&
	       S_ISFIFO(x.stx_mode) && !is_file(b) &&
	       statx(b, "", AT_EMPTY_PATH, STATX_INO, &y) == 0 && x.stx_ino == y.stx_ino;
}

/* The user's paths need the user's rights, so a child opens them, into a table that we share. */
static void open_files(const struct init_spec *s)
{
	const bool was_file = is_file(STDOUT_FILENO); /* a relayed one */
	const bool err_to_out = !was_file && is_same_pipe(STDOUT_FILENO, STDERR_FILENO);
	const int output = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
	const pid_t child =
		output < 0 ? -1 : (pid_t)syscall(SYS_clone, CLONE_FILES | SIGCHLD, 0, 0, 0, 0);
	int status = 0;

	if (child == 0) {
		init_become_user(s);
		for (size_t i = 0; i < s->descriptor_count; i++)
			if (s->descriptors[i].path)
				replace_pipe(&s->descriptors[i]);
		_exit(0);
	}
	if (child < 0 || waitpid(child, &status, 0) < 0 || status)
		init_fail(INIT_STAGE_INIT, 2, status ? EINTR : errno);
	output_pipe = !was_file && is_file(STDOUT_FILENO) ? output : fd_close(output);
	if (output_pipe >= 0 && err_to_out)
		(void)dup2(STDOUT_FILENO, STDERR_FILENO);
}

static int take_from_bundle(void)
{
	char byte;
	int fd;
	const ssize_t n = unix_receive_fd(INIT_BUNDLE_FD, &byte, 1, &fd, MSG_DONTWAIT);

	errno = n < 0 ? (int)-n : EBADF;
	return fd;
}

static int open_tokens(const struct init_descriptor *d)
{
	static int ends[2] = {-1, -1};

	if (ends[0] < 0 && pipe2(ends, O_CLOEXEC | (int)(d->flags & O_NONBLOCK)) < 0)
		return -1;
	return fcntl(ends[(d->flags & O_ACCMODE) != O_RDONLY], F_DUPFD_CLOEXEC, 3);
}

/* Returns the descriptor that is to become @d, or -1 with errno set. */
static int find_source(const struct init_descriptor *d)
{
	const int fd = (int)d->source;

	if (d->kind == INIT_NULL)
		return open("/dev/null", (int)(d->flags & O_ACCMODE) | O_CLOEXEC);
	if (d->kind == INIT_TOKENS)
		return open_tokens(d);
	if (d->kind == INIT_REAL)
		return take_from_bundle();
	if (d->flags & O_NONBLOCK && fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK) < 0)
		return -1;
	return fd;
}

/* Moves *@fd to a free number if it stands at @wanted. */
static bool make_way(int *fd, int wanted)
{
	const int moved = *fd == wanted ? fcntl(*fd, F_DUPFD_CLOEXEC, 3) : *fd;

	if (moved < 0 && *fd == wanted)
		return false;
	*fd = moved;
	return true;
}

/* @sources[@index] becomes @d. The later ones, up to @count, may move out of its way. */
static bool install(const struct init_descriptor *d, int *sources, size_t index, size_t count)
{
	const int number = (int)d->number;
	const bool is_closed = d->kind == INIT_NULL && d->flags & O_CLOEXEC;
	bool ok = make_way(&init_error_fd, number) && make_way(&output_pipe, number);

	if (d->kind == INIT_COPY)
		sources[index] = (int)d->source;
	for (size_t i = index + 1; ok && i < count; i++)
		ok = make_way(&sources[i], number);
	if (!ok || dup2(sources[index], number) < 0 ||
	    fcntl(number, F_SETFD, is_closed ? FD_CLOEXEC : 0) < 0)
		return false;
	if (d->kind != INIT_COPY && sources[index] != number)
		close(sources[index]);
	return true;
}

static void note_file(const struct init_descriptor *d)
{
	const bool is_output = d->source == LINK_OUT;

	if (!d->path || !(is_output || link_is_input(d->source)) || file_count == INIT_FILES_MAX ||
	    !is_file((int)d->number))
		return;
	/* descriptors_release() moves the file on standard output. */
	files[file_count].fd = is_output ? STDERR_FILENO : (int)d->number;
	files[file_count++].stream = d->source;
}

/* The caller may have opened a descriptor before it lowered its limit. */
static void allow_all_numbers(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return;
	limit.rlim_cur = limit.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &limit);
}

void descriptors_install(const struct init_spec *s)
{
	const size_t count = s->descriptor_count;
	int sources[INIT_DESCRIPTORS_MAX];
	bool has_path = false;

	for (size_t i = 0; i < count; i++)
		has_path |= s->descriptors[i].path != NULL;
	if (has_path)
		open_files(s);
	if (close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) < 0)
		init_fail(INIT_STAGE_INIT, 3, errno);
	if (count)
		allow_all_numbers();
	for (size_t i = 0; i < count; i++) {
		const struct init_descriptor *d = &s->descriptors[i];

		sources[i] = d->kind == INIT_COPY ? -1 : find_source(d);
		if (d->kind != INIT_COPY && sources[i] < 0)
			init_fail(INIT_STAGE_DESCRIPTOR, d->number, errno);
	}
	for (size_t i = 0; i < count; i++) {
		if (!install(&s->descriptors[i], sources, i, count))
			init_fail(INIT_STAGE_DESCRIPTOR, s->descriptors[i].number, errno);
		note_file(&s->descriptors[i]);
	}
}

void descriptors_release(void)
{
	const int null = open("/dev/null", O_RDWR);
	unsigned int next = 3;

	if (output_pipe >= 0) {
		(void)dup2(STDOUT_FILENO, STDERR_FILENO);
		(void)dup2(output_pipe, STDOUT_FILENO);
	}
	for (int fd = 0; fd < (output_pipe >= 0 ? 1 : 3); fd++)
		if (!file_count || files[0].fd != fd)
			(void)(null < 0 ? close(fd) : dup2(null, fd));
	for (size_t i = 0; i < file_count; i++) {
		const unsigned int kept = (unsigned int)files[i].fd;

		if (kept > next)
			(void)close_range(next, kept - 1, 0);
		next = kept >= next ? kept + 1 : next;
	}
	(void)close_range(next, ~0U, 0);
}

/* /mfs may report a failed write only at close(), which few programs call for their output. */
static int late_write_error(int fd)
{
	const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 3);

	return copy >= 0 && close(copy) < 0 ? -errno : 0;
}

void descriptors_report(struct init_end *end)
{
	end->file_count = 0;
	for (size_t i = 0; i < file_count; i++) {
		const int error = files[i].stream == LINK_OUT ? late_write_error(files[i].fd) : 0;
		const off_t offset = error ? error : lseek(files[i].fd, 0, SEEK_CUR);

		if (offset < 0 && !error)
			continue;
		end->files[end->file_count].stream = files[i].stream;
		end->files[end->file_count++].offset = (uint64_t)offset;
	}
}
