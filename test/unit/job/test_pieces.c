/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends writes of many sizes from a real pipe through both ends of a job link. Each write of the
 * deputy must end where one of the job's has ended, and at each page of a longer write too.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/cleanup.h"
#include "job/container/pipe_pieces.h"
#include "job/link/endpoint.h"

#define TOTAL (4u << 20)
#define LAST_BYTE 1 /* of each write; all others are 0 */

struct way {
	unsigned int seed;
	int pipe[2];
	struct endpoint *guest, *deputy;
	size_t written, delivered;
};

static size_t pick(struct way *w, size_t limit)
{
	return (size_t)rand_r(&w->seed) % limit;
}

static void job_writes(struct way *w, size_t size)
{
	for (size_t n = pick(w, 60); n && w->written < TOTAL; n--) {
		uint8_t data[PIPE_BUF] = {0};
		const size_t len = size ? size : 1 + pick(w, PIPE_BUF);

		data[len - 1] = LAST_BYTE;
		if (write(w->pipe[1], data, len) > 0)
			w->written += len;
	}
}

static void guest_reads(struct way *w)
{
	static uint8_t buf[64 << 10];
	bool more = true;

	while (more && endpoint_space(w->guest, LINK_OUT) >= PIPE_BUF) {
		const size_t room = MIN(endpoint_space(w->guest, LINK_OUT), sizeof(buf));
		const ssize_t n = pipe_read_piece(w->pipe[0], buf, room, &more);

		if (n == -EAGAIN)
			return;
		assert_true(n > 0);
		assert_int_equal(endpoint_put(w->guest, LINK_OUT, buf, (size_t)n), 0);
	}
}

static void pass_frames(struct endpoint *from, struct endpoint *to, size_t count)
{
	struct link_frame f;

	while (count-- && endpoint_next_to_send(from, &f))
		assert_int_equal(endpoint_receive(to, &f), 0);
}

static void deputy_writes(struct way *w)
{
	const uint8_t *data;

	for (size_t n = pick(w, 8); n && endpoint_pending(w->deputy, LINK_OUT, &data); n--) {
		size_t len = endpoint_next_write(w->deputy, LINK_OUT);

		assert_true(len > 0 && (len < PIPE_BUF || len % PIPE_BUF == 0));
		if (len > PIPE_BUF)
			len = PIPE_BUF * (1 + pick(w, len / PIPE_BUF)); /* the pipe takes a part */
		assert_int_equal(data[len - 1], LAST_BYTE);
		endpoint_delivered(w->deputy, LINK_OUT, len);
		w->delivered += len;
	}
}

static void move_guest(struct way *w)
{
	_cleanup_free_ uint8_t *state = NULL;
	struct packer pieces = {0};
	struct unpacker u;
	size_t len;

	assert_int_equal(endpoint_pack(w->guest, &state, &len), 0);
	endpoint_pack_pieces(w->guest, &pieces);
	endpoint_free(w->guest);
	assert_int_equal(endpoint_unpack(&w->guest, state, len), 0);
	u = (struct unpacker){.data = pieces.data, .len = pieces.len};
	endpoint_unpack_pieces(w->guest, &u);
	assert_false(u.failed || u.len);
	free(pieces.data);
	endpoint_path_up(w->guest);
	endpoint_path_up(w->deputy);
}

/* @size is that of each write; 0 stands for all sizes. */
static void send_writes(size_t size)
{
	struct way w = {.seed = 1 + (unsigned int)size};

	assert_int_equal(pipe2(w.pipe, O_NONBLOCK), 0);
	assert_int_equal(endpoint_new(&w.guest, ENDPOINT_GUEST), 0);
	assert_int_equal(endpoint_new(&w.deputy, ENDPOINT_DEPUTY), 0);
	move_guest(&w);
	while (w.written < TOTAL || w.delivered < w.written) {
		job_writes(&w, size);
		if (pick(&w, 2))
			guest_reads(&w);
		pass_frames(w.guest, w.deputy, pick(&w, 12));
		deputy_writes(&w);
		pass_frames(w.deputy, w.guest, pick(&w, 4));
		if (!pick(&w, 50))
			move_guest(&w);
	}
	endpoint_free(w.guest);
	endpoint_free(w.deputy);
	close(w.pipe[0]);
	close(w.pipe[1]);
}

static void test_writes_stay_whole(void **state)
{
	static const size_t sizes[] = {0, 300, 1024, 2049, PIPE_BUF - 1, PIPE_BUF};

	for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
		send_writes(sizes[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_writes_stay_whole)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
