/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the restore of unread input (sockets.Input). Each entry goes to a fresh set of sockets,
 * which stand for descriptors 3 to 7 of a job's process 1. If the entry is accepted, its socket
 * must deliver exactly the entry's data.
 *
 * The entries hold addresses, so the sockets live in a network namespace of their own. Without the
 * right to make one, the target only unpacks the message.
 */
#include "test/fuzz/fuzz.h"

#include <net/if.h>
#include <sched.h>
#include <sys/un.h>
#include <unistd.h>

#include "ckpt/sockets/sockets_priv.h"
#include "ckpt/sockets/unread_input.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/interface.h"

#define FIRST_NUMBER 3

static const struct {
	int family;
	char name; /* abstract; 0 = none */
} kinds[] = {{AF_INET, 0}, {AF_INET6, 0}, {AF_UNIX, 'a'}, {AF_UNIX, 'b'}, {AF_UNIX, 0}};

static bool enter_own_network(void)
{
	static int entered = -1;

	if (entered < 0) {
		entered = unshare(CLONE_NEWNET) == 0;
		fuzz_check(!entered || interface_up(if_nametoindex("lo"), 65536) == 0);
	}
	return entered;
}

static void make_sockets(struct job_sockets *s)
{
	s->count = ARRAY_SIZE(kinds);
	s->list = calloc(s->count, sizeof(*s->list));
	fuzz_check(s->list);
	for (size_t i = 0; i < s->count; i++) {
		const struct sockaddr_un name = {AF_UNIX, {0, kinds[i].name}};
		const bool tcp = kinds[i].family != AF_UNIX;
		const int fd = socket(kinds[i].family, tcp ? SOCK_STREAM : SOCK_DGRAM, 0);

		fuzz_check(fd >= 0 || kinds[i].family == AF_INET6); /* a kernel without IPv6 */
		if (fd >= 0 && kinds[i].name)
			fuzz_check(bind(fd, (const struct sockaddr *)&name,
					offsetof(struct sockaddr_un, sun_path) + 2) == 0);
		s->list[i] = (struct job_socket){.pid = 1,
						 .node_pid = getpid(),
						 .number = FIRST_NUMBER + (int)i,
						 .fd = fd,
						 .family = kinds[i].family,
						 .tcp = tcp};
	}
}

static void expect_data(int fd, const ProtobufCBinaryData *data)
{
	_cleanup_free_ uint8_t *got = malloc(data->len + 1);

	fuzz_check(got);
	fuzz_check(recv(fd, got, data->len + 1, MSG_DONTWAIT) == (ssize_t)data->len);
	fuzz_check(!data->len || memcmp(got, data->data, data->len) == 0);
}

static void try_ended(const Sockets__Ended *m)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	int fd;

	make_sockets(&s);
	if (ended_put_back(&s, m) < 0)
		return;
	fd = job_sockets_find(&s, m->pid, m->fd)->fd;
	if (m->was_open && m->data.len)
		expect_data(fd, &m->data);
	fuzz_check(recv(fd, &(char){0}, 1, MSG_DONTWAIT) <= 0);
}

static void try_queue(const Sockets__Queue *q)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	int fd;

	make_sockets(&s);
	if (unix_datagrams_put_back(&s, q) < 0)
		return;
	fd = job_sockets_find(&s, q->pid, q->fd)->fd;
	for (size_t i = 0; i < q->n_datagrams; i++)
		expect_data(fd, &q->datagrams[i]->data);
	fuzz_check(recv(fd, &(char){0}, 1, MSG_DONTWAIT) < 0);
}

static void try_inner(const Sockets__Input *input)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};

	make_sockets(&s);
	(void)inner_put_back(&s, input);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const ProtobufCBinaryData saved = {size, (uint8_t *)data};
	_cleanup_(msg_freep) Sockets__Input *input =
		msg_unpack(&sockets__input__descriptor, data, size);

	fuzz_check(unread_input_has_connections(&saved) == (input && input->n_ended));
	if (!input || !enter_own_network())
		return 0;
	for (size_t i = 0; i < input->n_ended; i++)
		try_ended(input->ended[i]);
	try_inner(input);
	for (size_t i = 0; i < input->n_queues; i++)
		try_queue(input->queues[i]);
	return 0;
}
