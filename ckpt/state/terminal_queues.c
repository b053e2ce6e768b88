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

static int open_slave(int master)
{
	const int fd = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

static bool edits_lines(const struct termios *modes)
{
	return (modes->c_lflag & (ICANON | EXTPROC)) == ICANON;
}

/* ------------------------------------------------------------------ taking */

static int take_output(int master, struct terminal_queues *q)
{
	ProtobufCBinaryData *output = &q->note.output;
	uint8_t piece[1 + TERMINAL_QUEUE_MAX];
	int has_packets = 0;

	(void)ioctl(master, TIOCGPKT, &has_packets);
	while (terminal_unread(master) > 0) {
		const size_t header = has_packets != 0, room = sizeof(q->output) - output->len;
		const ssize_t n = room ? read(master, piece, header + room) : 0;

		if (n <= 0)
			return n < 0 ? -errno : -ENOBUFS;
		memcpy(output->data + output->len, piece + header, (size_t)n - header);
		output->len += (size_t)n - header;
	}
	return 0;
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

enum piece { PIECE_RAW, PIECE_LINE, PIECE_HALF_LINE };

static int take_piece(int slave, enum piece kind, struct terminal_queues *q)
{
	uint8_t piece[TERMINAL_QUEUE_MAX + 1];
	const ssize_t n = read(slave, piece, sizeof(piece));
	const bool has_newline = kind == PIECE_LINE && n > 0 && piece[n - 1] == '\n';
	int r = n < 0 ? -errno : 0;

	for (ssize_t i = 0; r == 0 && i < n - has_newline; i++)
		r = add_key(q, piece[i], kind != PIECE_RAW);
	if (r == 0 && kind == PIECE_LINE)
		r = add_key(q, has_newline ? '\n' : KEY_EOF, false);
	return r;
}

static int take_rest(int slave, enum piece kind, struct terminal_queues *q)
{
	int r = 0;

	while (r == 0 && terminal_unread(slave) > 0)
		r = take_piece(slave, kind, q);
	return r;
}

static int take_input(int slave, struct terminal_queues *q)
{
	struct termios modes, raw;
	int r = 0;

	if (tcgetattr(slave, &modes) < 0)
		return -errno;
	if (!edits_lines(&modes))
		return take_rest(slave, PIECE_RAW, q);
	while (r == 0 && (fd_poll(slave, POLLIN, 0) & POLLIN))
		r = take_piece(slave, PIECE_LINE, q);
	if (r < 0)
		return r;
	raw = modes;
	raw.c_lflag &= ~(tcflag_t)ICANON;
	if (tcsetattr(slave, TCSANOW, &raw) < 0)
		return -errno;
	r = take_rest(slave, PIECE_HALF_LINE, q);
	return tcsetattr(slave, TCSANOW, &modes) < 0 ? -errno : r;
}

int terminal_queues_take(int master, bool slave_is_open, int limit, struct terminal_queues *ret)
{
	const bool is_hung_up = fd_poll(master, POLLHUP, 0) & POLLHUP;
	/* The kernel checks the right before the pointer. */
	const bool can_fill = ioctl(master, TIOCSTI, NULL) < 0 && errno == EFAULT;
	const int most = can_fill ? limit : 0;
	_cleanup_fd_ int slave = -1;
	int r;

	worker__terminal__init(&ret->note);
	ret->note.output.data = ret->output;
	ret->note.keys.data = ret->keys;
	ret->note.is_hung_up = is_hung_up;
	if (slave_is_open || is_hung_up || tcgetsid(master) >= 0) {
		slave = open_slave(master);
		if (slave < 0)
			return slave;
	}
	if (terminal_unread(master) > most || terminal_unread(slave) > most)
		return -ENOBUFS;
	r = take_output(master, ret);
	return r == 0 && can_fill && slave >= 0 ? take_input(slave, ret) : r;
}

/* ------------------------------------------------------------------ filling */

static int type_bytes(int end, const ProtobufCBinaryData *bytes)
{
	for (size_t i = 0; i < bytes->len; i++)
		if (ioctl(end, TIOCSTI, bytes->data + i) < 0)
			return -errno;
	return 0;
}

static int type_keys(int slave, const ProtobufCBinaryData *keys)
{
	struct termios modes, plain;
	int r;

	if (tcgetattr(slave, &modes) < 0)
		return -errno;
	/* A change of ICANON or EXTPROC would erase the ends of the lines. */
	plain = modes;
	plain.c_iflag = 0;
	plain.c_lflag = (modes.c_lflag & (ICANON | EXTPROC)) | IEXTEN;
	memset(plain.c_cc, _POSIX_VDISABLE, sizeof(plain.c_cc));
	plain.c_cc[VEOF] = KEY_EOF;
	plain.c_cc[VLNEXT] = KEY_QUOTE;
	if (tcsetattr(slave, TCSANOW, &plain) < 0)
		return -errno;
	r = type_bytes(slave, keys);
	return tcsetattr(slave, TCSANOW, &modes) < 0 ? -errno : r;
}

int terminal_queues_fill(int master, const Worker__Terminal *contents)
{
	_cleanup_fd_ int slave = -1;
	unsigned int index;
	int r;

	/* Whoever holds a master may type there anyway. That is not so for any other terminal. */
	if (ioctl(master, TIOCGPTN, &index) < 0)
		return -errno;
	if (contents->output.len > TERMINAL_QUEUE_MAX ||
	    contents->keys.len > 2 * (size_t)TERMINAL_QUEUE_MAX)
		return -EPROTO;
	r = type_bytes(master, &contents->output);
	if (r < 0 || (!contents->keys.len && !contents->is_hung_up))
		return r;
	/* If nobody else has the slave open, our close hangs the terminal up. */
	slave = open_slave(master);
	if (slave < 0)
		return slave;
	return contents->keys.len ? type_keys(slave, &contents->keys) : 0;
}
