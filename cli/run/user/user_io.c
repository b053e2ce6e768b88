/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classifies the deputy's standard descriptors as /dev/null, pipe or terminal; see user_io.h. */
#include "cli/run/user/user_io.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "cli/base/closed_streams.h"
#include "cli/run/user/carried_fds.h"
#include "cli/run/user/open_file.h"

bool user_io_is_null(const struct stat *st)
{
	return S_ISCHR(st->st_mode) && st->st_rdev == makedev(1, 3);
}

/* Makes the first terminal the job's. Returns false for any other, which is carried as a pipe. */
static bool take_terminal(struct user_io *io, int fd)
{
	unsigned int dev;

	if (ioctl(fd, TIOCGDEV, &dev) < 0)
		return false;
	term_take(&io->term, fd, dev);
	return term_exists(&io->term) && io->term.dev == dev;
}

static Mosix__StdioKind classify_descriptor(struct user_io *io, int fd, bool terminal)
{
	struct stat st;

	if (fstat(fd, &st) < 0) {
		/* open() returns this number, because the lower ones are open. */
		(void)!open("/dev/null", O_RDWR);
		return MOSIX__STDIO_KIND__STDIO_NULL;
	}
	if (user_io_is_null(&st))
		return MOSIX__STDIO_KIND__STDIO_NULL;
	if (terminal && S_ISCHR(st.st_mode) && take_terminal(io, fd))
		return MOSIX__STDIO_KIND__STDIO_TTY;
	/* A job without a terminal must not steal the user's keys. */
	if (!terminal && fd == STDIN_FILENO && isatty(fd))
		return MOSIX__STDIO_KIND__STDIO_NULL;
	ufd_init(&io->std[fd], fd, fd != 0);
	return MOSIX__STDIO_KIND__STDIO_PIPE;
}

static void note_background_and_pipe(struct user_io *io)
{
	io->background = term_exists(&io->term) && term_is_background(&io->term);
	io->piped_out = io->kind[1] == MOSIX__STDIO_KIND__STDIO_PIPE && io->std[1].way != UFD_PLAIN;
}

void user_io_init(struct user_io *ret, bool terminal)
{
	user_io_init_null(ret);
	for (int fd = 0; fd < 3; fd++)
		ret->kind[fd] = classify_descriptor(ret, fd, terminal);
	ret->err_to_out = ret->kind[1] == MOSIX__STDIO_KIND__STDIO_PIPE &&
			  ret->kind[2] == MOSIX__STDIO_KIND__STDIO_PIPE &&
			  (open_file_is_same(1, 2) || open_file_appends_alike(1, 2));
	note_background_and_pipe(ret);
}

void user_io_init_of_child(struct user_io *ret)
{
	user_io_init(ret, true);
	for (int fd = 0; fd < 3; fd++) {
		if (!carried_fd_mode(fd))
			continue;
		ret->kind[fd] = MOSIX__STDIO_KIND__STDIO_NULL;
		ret->std[fd] = UFD_NULL;
		ret->err_to_out &= fd == STDIN_FILENO;
	}
}

void user_io_init_like(struct user_io *ret, const Mosix__JobSpec *saved)
{
	user_io_init_null(ret);
	closed_streams_fill(O_RDWR, O_RDWR);
	for (int fd = 0; fd < 3; fd++) {
		ret->kind[fd] = saved->stdio[fd];
		if (ret->kind[fd] == MOSIX__STDIO_KIND__STDIO_TTY)
			(void)take_terminal(ret, fd);
		else if (ret->kind[fd] == MOSIX__STDIO_KIND__STDIO_PIPE)
			ufd_init(&ret->std[fd], fd, fd != 0);
	}
	ret->err_to_out = saved->err_to_out;
	note_background_and_pipe(ret);
}

void user_io_init_null(struct user_io *ret)
{
	struct user_io io = {0};

	term_init(&io.term);
	for (int fd = 0; fd < 3; fd++)
		io.std[fd] = UFD_NULL;
	*ret = io;
}

bool user_io_owns_keys(const struct user_io *io)
{
	if (!term_exists(&io->term) || io->piped_out)
		return false;
	if (io->kind[0] == MOSIX__STDIO_KIND__STDIO_TTY)
		return true;
	/* In "... | mosix-run less" the job gets the keys once the pipe has ended. */
	return io->kind[0] == MOSIX__STDIO_KIND__STDIO_PIPE && io->in_ended &&
	       io->kind[1] == MOSIX__STDIO_KIND__STDIO_TTY;
}
