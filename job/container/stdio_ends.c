/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates and closes the guest's ends of a job's standard streams; see stdio_ends.h. stdio_move.c
 * carries them across a move, and terminal.c handles the terminal.
 */
#include "job/container/stdio_ends.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/relayed_name.h"
#include "common/fd.h"
#include "common/number.h"
#include "job/container/terminal.h"

void stdio_init(struct stdio *s)
{
	*s = (struct stdio){.master = -1, .slave = -1};
	for (int i = 0; i < LINK_STREAM_END; i++)
		s->pipes[i] = -1;
}

void stdio_done(struct stdio *s)
{
	for (int i = 0; i < LINK_STREAM_END; i++)
		fd_close(s->pipes[i]);
	fd_close(s->master);
	fd_close(s->slave);
	fifo_clear(&s->type_ahead);
	stdio_init(s);
}

bool stdio_has_tty(const struct stdio *s)
{
	for (int i = 0; i < 3; i++)
		if (s->kinds[i] == STDIO_KIND_TTY)
			return true;
	return false;
}

bool stdio_has_pipe(const struct stdio *s, unsigned int stream)
{
	if (stream >= LINK_EXTRA)
		return s->extra >> (stream - LINK_EXTRA) & 1;
	return stream <= LINK_ERR && s->kinds[stream] == STDIO_KIND_PIPE &&
	       !(stream == LINK_ERR && s->err_to_out);
}

int stdio_make_pipe(struct stdio *s, unsigned int stream, uid_t owner, int *ret_job)
{
	const bool input = link_is_input(stream);
	struct stat st;
	int fds[2];

	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	/* Opening /dev/stdout needs the permission of the pipe. */
	if (fchown(fds[0], owner, (gid_t)-1) < 0 || fstat(fds[0], &st) < 0 ||
	    fd_set_nonblock(fds[input], true) < 0) {
		fd_close(fds[0]);
		fd_close(fds[1]);
		return -errno;
	}
	s->pipes[stream] = fds[input];
	*ret_job = fds[!input];
	snprintf(s->pipe_keys[stream], STDIO_KEY_MAX, "pipe:[%lu]", (unsigned long)st.st_ino);
	return 0;
}

static int create_streams(struct stdio *s, const struct stdio_spec *spec, const struct container *c,
			  int child[LINK_STREAM_END], struct err *e)
{
	int r = 0;

	for (int i = 0; i < 3; i++) {
		s->kinds[i] = spec->kinds[i];
		if (spec->kinds[i] == STDIO_KIND_TTY)
			child[i] = CONTAINER_TTY;
	}
	for (unsigned int i = 0; r >= 0 && i < LINK_STREAM_END; i++)
		if (stdio_has_pipe(s, i))
			r = stdio_make_pipe(s, i, spec->owner, &child[i]);
	if (r >= 0 && s->err_to_out) {
		child[2] = fcntl(child[1], F_DUPFD_CLOEXEC, 3);
		r = child[2] < 0 ? -errno : 0;
	}
	if (r < 0)
		return err_sys(e, r, "cannot create a pipe for the job");
	if (!stdio_has_tty(s))
		return 0;
	r = terminal_open(s, c, spec->owner);
	if (r >= 0 && spec->termios && tcsetattr(s->slave, TCSANOW, spec->termios) < 0)
		r = -errno;
	if (r >= 0 && spec->winsize && ioctl(s->master, TIOCSWINSZ, spec->winsize) < 0)
		r = -errno;
	return r < 0 ? err_sys(e, r, "cannot create the job's terminal") : 0;
}

int stdio_create(struct stdio *ret, const struct stdio_spec *spec, const struct container *c,
		 int ret_child[LINK_STREAM_END], struct err *e)
{
	int child[LINK_STREAM_END], r;
	struct stdio s;

	stdio_init(&s);
	memcpy(child, s.pipes, sizeof(child));
	s.extra = spec->extra;
	s.err_to_out = spec->err_to_out && spec->kinds[1] == STDIO_KIND_PIPE &&
		       spec->kinds[2] == STDIO_KIND_PIPE;
	r = create_streams(&s, spec, c, child, e);
	if (r < 0) {
		for (int i = 0; i < LINK_STREAM_END; i++)
			fd_close(child[i]);
		stdio_done(&s);
		return r;
	}
	*ret = s;
	memcpy(ret_child, child, sizeof(child));
	return 0;
}

size_t stdio_inodes(const struct stdio *s, ino_t ret[STDIO_PIPES_MAX])
{
	size_t n = 0;

	for (int i = 0; i < LINK_STREAM_END && n < STDIO_PIPES_MAX; i++)
		if (s->pipes[i] >= 0)
			ret[n++] = number_after(s->pipe_keys[i], "[", 10);
	return n;
}

unsigned int stdio_find_stream(const struct stdio *s, const char *link)
{
	char text[sizeof(RELAYED_DIR) + STDIO_KEY_MAX] = "";
	const char *name = text;

	if (readlink(link, text, sizeof(text) - 1) <= 0)
		return LINK_CONTROL;
	if (!strncmp(text, RELAYED_PREFIX, strlen(RELAYED_PREFIX)))
		name += strlen(RELAYED_DIR);
	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		if (!strcmp(name, s->pipe_keys[i]))
			return i;
	return LINK_CONTROL;
}

int stdio_end_input(struct stdio *s, unsigned int stream)
{
	const int fd = fd_reopen(s->pipes[stream], O_RDONLY | O_NONBLOCK);

	fd_close(s->pipes[stream]);
	s->pipes[stream] = fd < 0 ? -1 : fd;
	s->input_ended[stream] = true;
	return fd < 0 ? fd : 0;
}

uint64_t stdio_unread(const struct stdio *s, unsigned int stream)
{
	int n = 0;

	if (s->pipes[stream] < 0 || ioctl(s->pipes[stream], FIONREAD, &n) < 0 || n < 0)
		return 0;
	return (uint64_t)n;
}
