/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens the user's terminal for the deputy and switches its modes; see user_terminal.h. */
#include "cli/run/user/user_terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

void term_init(struct term *t)
{
	*t = (struct term){.fd = -1};
}

static int open_terminal(const char *path, unsigned int dev)
{
	_cleanup_fd_ int tty = open(path, O_RDWR | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	unsigned int n;

	return tty >= 0 && ioctl(tty, TIOCGDEV, &n) >= 0 && n == dev ? steal_fd(&tty) : -1;
}

/*
 * /dev/tty works even if another user owns the terminal (su). It comes second, because a root
 * cannot be saved while one of its deputies has it open.
 */
static int reopen_terminal(int fd, unsigned int dev)
{
	const int tty = open_terminal(fd_link(fd).s, dev);

	return tty >= 0 ? tty : open_terminal("/dev/tty", dev);
}

void term_take(struct term *t, int fd, unsigned int dev)
{
	if (t->fd >= 0)
		return;
	t->dev = dev;
	t->fd = reopen_terminal(fd, dev);
	if (t->fd < 0) {
		t->fd = fcntl(fd, F_DUPFD_CLOEXEC, 3);
		t->shared = true;
	}
}

void term_renew(const struct term *t)
{
	_cleanup_fd_ int fd = term_exists(t) ? reopen_terminal(t->fd, t->dev) : -1;

	if (fd >= 0)
		(void)dup3(fd, t->fd, O_CLOEXEC);
}

void term_done(struct term *t)
{
	term_set_cooked(t);
	t->fd = fd_close(t->fd);
}

struct ufd term_ufd(const struct term *t, bool write)
{
	if (!term_exists(t))
		return UFD_NULL;
	return (struct ufd){.fd = -1,
			    .io_fd = t->fd,
			    .way = t->shared ? UFD_SMALL : UFD_OWN,
			    .write = write,
			    .is_terminal = true};
}

bool term_is_foreground(const struct term *t)
{
	/* ENOTTY: it is not our controlling terminal, so no job control would stop us. */
	pid_t pgrp = tcgetpgrp(t->fd);

	return pgrp == getpgrp() || (pgrp < 0 && errno == ENOTTY);
}

bool term_is_background(const struct term *t)
{
	pid_t pgrp = tcgetpgrp(t->fd);

	return pgrp > 0 && pgrp != getpgrp();
}

bool term_is_canonical(const struct term *t)
{
	struct termios m;

	return tcgetattr(t->fd, &m) == 0 && (m.c_lflag & ICANON);
}

static void make_sane(struct termios *m)
{
	m->c_iflag &= (tcflag_t) ~(IGNBRK | INLCR | IGNCR | IXOFF);
	m->c_iflag |= BRKINT | ICRNL | IXON | IMAXBEL;
	m->c_oflag |= OPOST | ONLCR;
	m->c_lflag |= ISIG | ICANON | IEXTEN | ECHO | ECHOE | ECHOK | ECHOCTL | ECHOKE;
	m->c_lflag &= (tcflag_t) ~(ECHONL | NOFLSH | TOSTOP | ECHOPRT);
}

bool term_modes(const struct term *t, struct termios *ret)
{
	if (tcgetattr(t->fd, ret) < 0)
		return false;
	if (!term_is_foreground(t))
		make_sane(ret);
	return true;
}

bool term_size(const struct term *t, struct winsize *ret)
{
	return ioctl(t->fd, TIOCGWINSZ, ret) >= 0;
}

/*
 * Sets the modes with SIGTTOU blocked. If we have just been put in the background, the call then
 * fails or succeeds instead of stopping us.
 */
static bool set_modes(int fd, const struct termios *m)
{
	sigset_t ttou, before;
	int r;

	sigemptyset(&ttou);
	sigaddset(&ttou, SIGTTOU);
	sigprocmask(SIG_BLOCK, &ttou, &before);
	r = tcsetattr(fd, TCSANOW, m);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return r == 0;
}

void term_set_raw(struct term *t)
{
	struct termios m;

	if (t->raw || !term_exists(t) || !term_is_foreground(t) || tcgetattr(t->fd, &m) < 0)
		return;
	t->saved = m;
	cfmakeraw(&m);
	t->raw = set_modes(t->fd, &m);
}

void term_set_cooked(struct term *t)
{
	if (!t->raw)
		return;
	t->raw = false;
	/* In the background, leave alone the modes that the shell has set since. */
	if (term_is_foreground(t))
		set_modes(t->fd, &t->saved);
}

/* The job chooses the keys, so root must not use its right to push keys where users cannot. */
static bool may_push_keys(const struct term *t)
{
	uint64_t allowed = 0;

	(void)file_read_number(AT_FDCWD, "/proc/sys/dev/tty/legacy_tiocsti", 10, &allowed);
	return allowed && tcgetpgrp(t->fd) == getpgrp();
}

bool term_push_keys(const struct term *t, const uint8_t *keys, size_t len)
{
	struct termios saved, silent;
	size_t done = 0;

	if (!len || !may_push_keys(t) || tcgetattr(t->fd, &saved) < 0)
		return !len;
	silent = saved;
	silent.c_lflag &= (tcflag_t) ~(ECHO | ECHONL | ISIG);
	silent.c_iflag &= (tcflag_t)~IXON;
	if (!set_modes(t->fd, &silent))
		return false;
	while (done < len && ioctl(t->fd, TIOCSTI, &keys[done]) == 0)
		done++;
	set_modes(t->fd, &saved);
	return done == len;
}
