/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a terminal with carried contents behaves like a twin that nobody has touched. */
#include <poll.h>
#include <pty.h>
#include <sys/ioctl.h>

#include "ckpt/state/terminal_queues.h"
#include "common/fd.h"
#include "policy/random.h"
#include "test/unit/harness.h"

#define ROUNDS 2000

struct terminal {
	int master, slave;
};

static struct terminal open_terminal(const struct termios *modes)
{
	struct terminal t;

	assert_int_equal(openpty(&t.master, &t.slave, NULL, modes, NULL), 0);
	assert_int_equal(fcntl(t.master, F_SETFL, O_NONBLOCK), 0);
	assert_int_equal(fcntl(t.slave, F_SETFL, O_NONBLOCK), 0);
	return t;
}

static void close_terminal(struct terminal t)
{
	close(t.master);
	fd_close(t.slave);
}

static void type(int slave, char key)
{
	assert_int_equal(ioctl(slave, TIOCSTI, &key), 0);
}

static void change_modes(int slave, struct random *random)
{
	static const tcflag_t local[] = {ICANON, ICANON, ICANON, ECHO, ECHONL};
	static const tcflag_t input[] = {ICRNL, INLCR, ISTRIP, PARMRK};
	struct termios modes;

	assert_int_equal(tcgetattr(slave, &modes), 0);
	modes.c_lflag = IEXTEN;
	modes.c_iflag = 0;
	for (int i = 0; i < 2; i++) {
		modes.c_lflag |= local[random_below(random, 5)];
		modes.c_iflag |= input[random_below(random, 4)];
	}
	modes.c_cc[VMIN] = (cc_t)random_below(random, 9);
	modes.c_cc[VEOL] = ';';
	assert_int_equal(tcsetattr(slave, TCSANOW, &modes), 0);
}

/* Takes the generator by value, so that twins get the same. */
static void use(struct terminal t, struct random random, bool may_change_modes)
{
	static const char keys[] = "ab;\n\r\003\004\023\025\177\377";

	for (uint32_t left = random_below(&random, 30); left > 0; left--) {
		const uint32_t action = random_below(&random, 10);
		const char key = keys[random_below(&random, sizeof(keys))];

		if (action == 0 && may_change_modes) {
			change_modes(t.slave, &random);
		} else if (action == 1) {
			assert_int_equal(write(t.slave, &key, 1), 1);
		} else {
			if (action == 2)
				type(t.slave, '\026');
			type(t.slave, key);
		}
	}
	if (random_below(&random, 4) == 0)
		type(t.slave, '\026');
}

/* Reads an end empty. With @marks, it also notes where each read has ended. */
static size_t drain(int end, bool marks, char *ret, size_t size)
{
	size_t len = 0;
	ssize_t n;

	while ((n = read(end, ret + len, size - len - 1)) > 0 || (n == 0 && marks)) {
		len += (size_t)n;
		if (marks)
			ret[len++] = '|';
	}
	return len;
}

static void assert_same_contents(int end, int twin, bool marks)
{
	char got[1024], expected[1024];
	const size_t len = drain(twin, marks, expected, sizeof(expected));

	assert_int_equal(drain(end, marks, got, sizeof(got)), len);
	assert_memory_equal(got, expected, len);
}

static void test_twins(void **state)
{
	struct random random;

	for (uint64_t seed = 1; seed <= ROUNDS; seed++) {
		const struct terminal twin = open_terminal(NULL), old = open_terminal(NULL);
		struct terminal_queues q;
		struct termios modes;
		struct terminal new;

		random_seed(&random, seed);
		change_modes(twin.slave, &random);
		assert_int_equal(tcgetattr(twin.slave, &modes), 0);
		assert_int_equal(tcsetattr(old.slave, TCSANOW, &modes), 0);
		use(twin, random, true);
		use(old, random, true);
		assert_int_equal(terminal_queues_take(old.master, true, TERMINAL_CARRIED_MAX, &q),
				 0);
		assert_int_equal(tcgetattr(old.slave, &modes), 0);
		/* Every second round is a failed move. */
		new = seed % 2 ? old : open_terminal(&modes);
		if (seed % 2)
			assert_true(terminal_queues_put_back(new.master, &q.note));
		else
			assert_int_equal(terminal_queues_fill(new.master, &q.note), 0);
		random_seed(&random, ROUNDS + seed);
		use(twin, random, false);
		use(new, random, false);
		assert_same_contents(new.master, twin.master, false);
		assert_same_contents(new.slave, twin.slave, modes.c_lflag & ICANON);
		close_terminal(twin);
		close_terminal(old);
		if (seed % 2 == 0)
			close_terminal(new);
	}
}

static void test_closed_slave(void **state)
{
	const int new = posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK);
	const struct terminal old = open_terminal(NULL);
	struct terminal_queues q;
	char text[9];

	assert_int_equal(unlockpt(new), 0);
	assert_int_equal(terminal_queues_take(new, false, 0, &q), 0);
	assert_int_equal(fd_poll(new, POLLHUP, 0), 0);

	assert_int_equal(write(old.slave, "a\n", 2), 2);
	close(old.slave);
	assert_int_equal(terminal_queues_take(old.master, false, 3, &q), 0);
	assert_int_equal(terminal_queues_fill(new, &q.note), 0);
	assert_int_equal(read(new, text, sizeof(text)), 3);
	assert_memory_equal(text, "a\r\n", 3);
	assert_int_equal(read(new, text, sizeof(text)), -1);
	assert_int_equal(errno, EIO);
	close(old.master);
	close(new);
}

static void test_packets_and_limit(void **state)
{
	const struct terminal t = open_terminal(NULL);
	struct terminal_queues q;
	const int on = 1;
	char text[9];

	assert_int_equal(ioctl(t.master, TIOCPKT, &on), 0);
	assert_int_equal(write(t.slave, "abc", 3), 3);
	assert_int_equal(terminal_queues_take(t.master, true, 2, &q), -ENOBUFS);
	assert_int_equal(terminal_queues_take(t.master, true, 3, &q), 0);
	assert_int_equal(terminal_queues_fill(t.master, &q.note), 0);
	assert_int_equal(read(t.master, text, sizeof(text)), 4);
	assert_memory_equal(text, "\0abc", 4);
	assert_int_equal(tcflush(t.slave, TCIFLUSH), 0);
	assert_int_equal(terminal_queues_take(t.master, true, TERMINAL_CARRIED_MAX, &q), -ENOBUFS);
	close_terminal(t);
}

static void set_local_modes(int slave, tcflag_t flags)
{
	struct termios modes;

	assert_int_equal(tcgetattr(slave, &modes), 0);
	modes.c_lflag = flags;
	assert_int_equal(tcsetattr(slave, TCSANOW, &modes), 0);
}

/* The terminal counts only the short line, and the long one may fill it. */
static void test_long_lines(void **state)
{
	for (size_t len = 4080; len < 4110; len++) {
		const struct terminal t = open_terminal(NULL);
		char sent[4200], got[sizeof(sent)];
		struct terminal_queues q;

		set_local_modes(t.slave, ICANON);
		memset(sent, 'x', len);
		sent[20] = sent[len - 1] = '\n';
		for (size_t i = 0; i < len && i < TERMINAL_QUEUE_MAX; i++)
			type(t.slave, sent[i]);
		if (len > TERMINAL_QUEUE_MAX)
			assert_true(write(t.master, sent + TERMINAL_QUEUE_MAX,
					  len - TERMINAL_QUEUE_MAX) > 0);
		assert_int_equal(terminal_queues_take(t.master, true, TERMINAL_QUEUE_MAX, &q),
				 len < TERMINAL_QUEUE_MAX ? 0 : -ENOBUFS);
		assert_int_equal(terminal_queues_fill(t.master, &q.note), 0);
		assert_int_equal(drain(t.slave, false, got, sizeof(got)), len);
		assert_memory_equal(got, sent, len);
		close_terminal(t);
	}
}

static void test_quote_after_longest_line(void **state)
{
	const struct terminal t = open_terminal(NULL);
	char text[TERMINAL_QUEUE_MAX + 2];
	struct terminal_queues q;

	set_local_modes(t.slave, ICANON | IEXTEN);
	for (size_t i = 0; i < TERMINAL_QUEUE_MAX; i++)
		type(t.slave, 'x');
	type(t.slave, '\026');
	assert_int_equal(terminal_queues_take(t.master, true, TERMINAL_CARRIED_MAX, &q), 0);
	assert_int_equal(terminal_queues_fill(t.master, &q.note), 0);
	type(t.slave, '\177');
	type(t.slave, '\n');
	assert_int_equal(read(t.slave, text, sizeof(text)), TERMINAL_QUEUE_MAX + 1);
	close_terminal(t);
}

static void test_full_input_does_not_spoil_output(void **state)
{
	const struct terminal t = open_terminal(NULL);
	struct terminal_queues q;
	char text[9];

	/* With a closed slave, terminal_queues_take() looks at the input too. */
	set_local_modes(t.slave, ICANON);
	for (size_t i = 0; i < TERMINAL_QUEUE_MAX; i++)
		type(t.slave, i == 20 ? '\n' : 'x');
	assert_int_equal(write(t.slave, "a", 1), 1);
	close(t.slave);
	assert_int_equal(terminal_queues_take(t.master, false, TERMINAL_CARRIED_MAX, &q), -ENOBUFS);
	assert_true(terminal_queues_put_back(t.master, &q.note));
	assert_int_equal(read(t.master, text, sizeof(text)), 1);
	close(t.master);
}

/* A shell reads its commands in raw mode, and turns ICANON on for each. */
static void test_typed_ahead_and_stopped(void **state)
{
	const struct terminal t = open_terminal(NULL);
	struct terminal_queues q;
	char text[9];

	set_local_modes(t.slave, 0);
	type(t.slave, 'a');
	type(t.slave, '\023');
	set_local_modes(t.slave, ICANON);
	assert_int_equal(terminal_queues_take(t.master, true, TERMINAL_CARRIED_MAX, &q), 0);
	assert_int_equal(terminal_queues_fill(t.master, &q.note), 0);
	set_local_modes(t.slave, 0);
	assert_int_equal(read(t.slave, text, sizeof(text)), 1);
	assert_int_equal(fd_poll(t.slave, POLLOUT, 0), 0);
	close_terminal(t);
}

static void test_newer_data_go_behind(void **state)
{
	const struct terminal t = open_terminal(NULL);
	struct terminal_queues q;
	char text[9];

	assert_int_equal(write(t.slave, "a", 1), 1);
	assert_int_equal(terminal_queues_take(t.master, true, TERMINAL_CARRIED_MAX, &q), 0);
	assert_true(terminal_queues_put_back(t.master, &q.note));
	assert_int_equal(terminal_queues_take(t.master, true, TERMINAL_CARRIED_MAX, &q), 0);
	assert_int_equal(write(t.slave, "b", 1), 1);
	assert_false(terminal_queues_put_back(t.master, &q.note));
	assert_int_equal(read(t.master, text, sizeof(text)), 2);
	assert_memory_equal(text, "ab", 2);
	close_terminal(t);
}

static void test_only_masters_are_filled(void **state)
{
	const struct terminal t = open_terminal(NULL);
	Worker__Terminal contents = WORKER__TERMINAL__INIT;
	uint8_t command[] = "id\n";

	contents.output = (ProtobufCBinaryData){sizeof(command) - 1, command};
	assert_int_equal(terminal_queues_fill(t.slave, &contents), -ENOTTY);
	assert_int_equal(terminal_unread(t.slave), 0);
	close_terminal(t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_twins),
		cmocka_unit_test(test_closed_slave),
		cmocka_unit_test(test_packets_and_limit),
		cmocka_unit_test(test_long_lines),
		cmocka_unit_test(test_quote_after_longest_line),
		cmocka_unit_test(test_full_input_does_not_spoil_output),
		cmocka_unit_test(test_typed_ahead_and_stopped),
		cmocka_unit_test(test_newer_data_go_behind),
		cmocka_unit_test(test_only_masters_are_filled),
	};

	return geteuid() == 0 ? cmocka_run_group_tests(tests, NULL, NULL) : 77;
}
