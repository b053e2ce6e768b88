/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * TIOCSTI puts the data back. A write would not do, because the kernel passes it on later, in the
 * modes that the terminal has by then. See terminal_queues.h.
 */
#include "ckpt/state/terminal_queues.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

/* The only special keys in Worker__Terminal.keys, beside the newline. */
#define KEY_EOF 0x04
#define KEY_QUOTE 0x16

int terminal_unread(int end)
{
	/* The kernel passes written data on a moment later, and only poll() waits for that. */
	const bool has_status = fd_poll(end, POLLIN | POLLPRI, 0) & POLLPRI;
	int bytes = 0;

	if (ioctl(end, FIONREAD, &bytes) < 0)
		return 0;
	return has_status ? INT_MAX : bytes;
}

static bool has_input(const Worker__Terminal *contents)
{
	return contents->raw_input.len || contents->keys.len;
}

bool terminal_has_data(const Worker__Terminal *contents)
{
	return contents->output.len || has_input(contents);
}

static int open_slave(int master)
{
	const int fd = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

bool terminal_is_unopened(int master, bool slave_is_open)
{
	return !slave_is_open && !(fd_poll(master, POLLHUP, 0) & POLLHUP) && tcgetsid(master) < 0;
}

bool terminal_is_stopped(int master)
{
	_cleanup_fd_ int slave = open_slave(master);

	return !(fd_poll(master, POLLOUT, 0) & POLLOUT) ||
	       (slave >= 0 && !(fd_poll(slave, POLLOUT, 0) & POLLOUT));
}

static bool edits_lines(const struct termios *modes)
{
	return (modes->c_lflag & (ICANON | EXTPROC)) == ICANON;
}

static int set_modes(int slave, const struct termios *modes)
{
	return tcsetattr(slave, TCSANOW, modes) < 0 ? -errno : 0;
}

/* Returns modes without echo, signals and conversions, in which lines and a Ctrl-S stay. */
static struct termios plain_modes(const struct termios *modes)
{
	struct termios plain = *modes;

	plain.c_iflag &= IXON;
	plain.c_lflag = (modes->c_lflag & (ICANON | EXTPROC)) | IEXTEN;
	memset(plain.c_cc, _POSIX_VDISABLE, sizeof(plain.c_cc));
	/* Packet mode would report a change of these two. */
	plain.c_cc[VSTART] = modes->c_cc[VSTART];
	plain.c_cc[VSTOP] = modes->c_cc[VSTOP];
	plain.c_cc[VEOF] = KEY_EOF;
	plain.c_cc[VLNEXT] = KEY_QUOTE;
	return plain;
}

/* ------------------------------------------------------------------ taking */

/* Reads an end that has no lines. Each read begins with @header bytes that are no data. */
static int take_bytes(int end, size_t header, ProtobufCBinaryData *ret)
{
	uint8_t piece[1 + TERMINAL_QUEUE_MAX];

	while (terminal_unread(end) > 0) {
		const size_t room = TERMINAL_QUEUE_MAX - ret->len;
		const ssize_t n = room ? read(end, piece, header + room) : 0;

		if (n <= 0)
			return n < 0 ? -errno : -ENOBUFS;
		memcpy(ret->data + ret->len, piece + header, (size_t)n - header);
		ret->len += (size_t)n - header;
	}
	return 0;
}

/* A process outside the job may hold the master too, and read first. We must not wait then. */
static int take_output(int master, ProtobufCBinaryData *ret)
{
	const int flags = fcntl(master, F_GETFL);
	int has_packets = 0, r;

	if (flags < 0 || fcntl(master, F_SETFL, flags | O_NONBLOCK) < 0)
		return -errno;
	(void)ioctl(master, TIOCGPKT, &has_packets);
	r = take_bytes(master, has_packets != 0, ret);
	return fcntl(master, F_SETFL, flags) < 0 ? -errno : r;
}

static int add_key(struct terminal_queues *q, uint8_t key, bool is_quoted)
{
	ProtobufCBinaryData *keys = &q->note.keys;

	if (keys->len + 2 > sizeof(q->keys))
		return -ENOBUFS;
	if (is_quoted)
		keys->data[keys->len++] = KEY_QUOTE;
	keys->data[keys->len++] = key;
	return 0;
}

static int add_line(struct terminal_queues *q, const uint8_t *line, size_t len, bool is_half)
{
	const bool has_newline = len > 0 && line[len - 1] == '\n';
	const bool is_first = !q->note.raw_input.len && !q->note.keys.len;
	int r = 0;

	/* Turning ICANON on makes such a line. Once that is off, a Ctrl-D would be a NUL. */
	if (is_first && len > 0 && len <= sizeof(q->raw_input) && line[len - 1] && !has_newline) {
		memcpy(q->raw_input, line, len);
		q->note.raw_input.len = len;
		return 0;
	}
	for (size_t i = 0; r == 0 && i < len - has_newline; i++)
		r = add_key(q, line[i], true);
	return r < 0 || is_half ? r : add_key(q, has_newline ? '\n' : KEY_EOF, false);
}

/* Returns true if the newline has ended a line. */
static bool type_newline(int slave)
{
	const int before = terminal_unread(slave);

	return ioctl(slave, TIOCSTI, "\n") == 0 && terminal_unread(slave) != before;
}

/*
 * A terminal neither counts nor hands out a half-typed line, so we end that line first. A pending
 * Ctrl-V quotes our first newline. If the terminal ignores the second one too, it is full, and
 * reading would let in more than we can put back.
 */
static int take_lines(int slave, const struct termios *modes, struct terminal_queues *q)
{
	const struct termios plain = plain_modes(modes);
	uint8_t line[TERMINAL_QUEUE_MAX + 1];
	int left, r = set_modes(slave, &plain);
	const bool is_quoting = r == 0 && !type_newline(slave);
	const bool is_full = is_quoting && !type_newline(slave);

	left = terminal_unread(slave);
	if (set_modes(slave, modes) < 0 || r < 0)
		return -EIO;
	if (is_full)
		return -ENOBUFS;
	while (r == 0 && left > 0) {
		ssize_t n = read(slave, line, sizeof(line));

		if (n < 0)
			return -errno;
		left -= (int)n;
		/* Drop the quoted newline. In the longest line, the second has replaced it. */
		if (left == 0 && is_quoting && n >= 2 && line[n - 2] == '\n')
			n--;
		r = add_line(q, line, (size_t)n, left == 0);
	}
	return r == 0 && is_quoting ? add_key(q, KEY_QUOTE, false) : r;
}

static int take_input(int slave, struct terminal_queues *q)
{
	struct termios modes;

	if (tcgetattr(slave, &modes) < 0)
		return -errno;
	return edits_lines(&modes) ? take_lines(slave, &modes, q)
				   : take_bytes(slave, 0, &q->note.raw_input);
}

static void init_queues(struct terminal_queues *q)
{
	worker__terminal__init(&q->note);
	q->note.output.data = q->output;
	q->note.raw_input.data = q->raw_input;
	q->note.keys.data = q->keys;
}

/* Takes input only @with_slave. */
static int take_queues(int master, bool with_slave, int limit, struct terminal_queues *q)
{
	/* The kernel checks the right before the pointer. */
	const bool can_fill = ioctl(master, TIOCSTI, NULL) < 0 && errno == EFAULT;
	const int most = can_fill ? limit : 0;
	_cleanup_fd_ int slave = with_slave ? open_slave(master) : -1;
	int r;

	if (with_slave && slave < 0)
		return slave;
	if (terminal_unread(master) > most || terminal_unread(slave) > most)
		return -ENOBUFS;
	r = take_output(master, &q->note.output);
	return r == 0 && can_fill && with_slave ? take_input(slave, q) : r;
}

int terminal_queues_take(int master, bool slave_is_open, int limit, struct terminal_queues *ret)
{
	init_queues(ret);
	ret->note.is_hung_up = fd_poll(master, POLLHUP, 0) & POLLHUP;
	return take_queues(master, !terminal_is_unopened(master, slave_is_open), limit, ret);
}

/* ------------------------------------------------------------------ filling */

static int type_bytes(int end, const ProtobufCBinaryData *bytes)
{
	for (size_t i = 0; i < bytes->len; i++)
		if (ioctl(end, TIOCSTI, bytes->data + i) < 0)
			return -errno;
	return 0;
}

static int type_in_modes(int slave, const struct termios *modes, const ProtobufCBinaryData *bytes)
{
	const int r = bytes->len ? set_modes(slave, modes) : 0;

	return r < 0 ? r : type_bytes(slave, bytes);
}

static int fill_input(int slave, const Worker__Terminal *contents)
{
	struct termios modes, plain, raw;
	int r;

	if (tcgetattr(slave, &modes) < 0)
		return -errno;
	raw = plain = plain_modes(&modes);
	raw.c_lflag &= ~(tcflag_t)ICANON;
	raw.c_cc[VSTART] = raw.c_cc[VSTOP] = _POSIX_VDISABLE;
	r = type_in_modes(slave, &raw, &contents->raw_input);
	if (r == 0)
		r = type_in_modes(slave, &plain, &contents->keys);
	return set_modes(slave, &modes) < 0 ? -EIO : r;
}

int terminal_queues_fill(int master, const Worker__Terminal *contents)
{
	_cleanup_fd_ int slave = -1;
	unsigned int index;
	int r;

	/* Root types only into a terminal whose master the job holds, as the job itself could. */
	if (ioctl(master, TIOCGPTN, &index) < 0)
		return -errno;
	if (contents->output.len > TERMINAL_QUEUE_MAX ||
	    contents->raw_input.len > TERMINAL_QUEUE_MAX || contents->keys.len > TERMINAL_KEYS_MAX)
		return -EPROTO;
	r = type_bytes(master, &contents->output);
	if (r < 0 || (!has_input(contents) && !contents->is_hung_up))
		return r;
	/* If nobody else has the slave open, our close hangs the terminal up. */
	slave = open_slave(master);
	if (slave < 0)
		return slave;
	return has_input(contents) ? fill_input(slave, contents) : 0;
}

/* The job runs for a moment if criu is killed, so we put its newer data behind the older. */
bool terminal_queues_put_back(int master, const Worker__Terminal *contents)
{
	struct terminal_queues newer;
	int taken, filled;

	if (!terminal_has_data(contents))
		return true;
	init_queues(&newer);
	taken = take_queues(master, has_input(contents), TERMINAL_QUEUE_MAX - TERMINAL_CARRIED_MAX,
			    &newer);
	filled = terminal_queues_fill(master, contents);
	if (!terminal_has_data(&newer.note))
		return taken == 0 && filled == 0;
	(void)terminal_queues_fill(master, &newer.note);
	return false;
}
