/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests questions to the kernel about the test's own sockets. */
#include <sys/stat.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

#include "common/system/sock_diag.h"
#include "test/unit/harness.h"

/* So many that their list needs several datagrams. */
#define PAIRS 400

struct search {
	uint32_t inode, peer;
	int reports, result;
};

static int note_peer(void *arg, const struct sock_diag_report *report)
{
	const struct unix_diag_msg *m = report->head;
	const uint32_t *peer = sock_diag_attribute(report, UNIX_DIAG_PEER, sizeof(*peer), NULL);
	struct search *s = arg;

	assert_null(sock_diag_attribute(report, UNIX_DIAG_PEER, sizeof(*peer) + 1, NULL));
	assert_null(sock_diag_attribute(report, UNIX_DIAG_RQLEN, 0, NULL));
	if (m->udiag_ino == s->inode && peer)
		s->peer = *peer;
	s->reports++;
	return s->result;
}

static int ask(int fd, int flags, struct search *s)
{
	const struct sock_diag_reader reader = {sizeof(struct unix_diag_msg), note_peer, s};
	const struct unix_diag_req q = {.sdiag_family = AF_UNIX,
					.udiag_ino = s->inode,
					.udiag_states = ~0u,
					.udiag_show = UDIAG_SHOW_PEER,
					.udiag_cookie = {~0u, ~0u}};

	s->peer = s->reports = 0;
	return sock_diag_ask(fd, SOCK_DIAG_BY_FAMILY, flags, &q, sizeof(q), &reader);
}

static uint32_t inode_of(int fd)
{
	struct stat st;

	assert_int_equal(fstat(fd, &st), 0);
	return st.st_ino;
}

static void test_one_socket_is_described(void **state)
{
	const int fd = sock_diag_open(0);
	struct search s = {0};
	int pair[2];

	test_socketpair(pair);
	s.inode = inode_of(pair[0]);
	assert_int_equal(ask(fd, 0, &s), 0);
	assert_int_equal(s.reports, 1);
	assert_int_equal(s.peer, inode_of(pair[1]));
	close(pair[0]);
	close(pair[1]);
	assert_int_equal(ask(fd, 0, &s), -ENOENT);
	assert_int_equal(s.reports, 0);
	close(fd);
}

static void test_a_list_is_read_to_its_end(void **state)
{
	const int fd = sock_diag_open(0);
	struct search s = {.result = -ENOMEM};
	int pairs[PAIRS][2];

	for (int i = 0; i < PAIRS; i++)
		test_socketpair(pairs[i]);
	s.inode = inode_of(pairs[0][0]);
	assert_int_equal(ask(fd, NLM_F_DUMP, &s), -ENOMEM);
	assert_int_equal(s.reports, 1);
	assert_int_equal(sock_diag_receive(fd, &(struct sock_diag_reader){0, note_peer, &s}),
			 -EAGAIN);
	s.result = 0;
	assert_int_equal(ask(fd, NLM_F_DUMP, &s), 0);
	assert_true(s.reports >= 2 * PAIRS);
	assert_int_equal(s.peer, inode_of(pairs[0][1]));
	for (int i = 0; i < PAIRS; i++) {
		close(pairs[i][0]);
		close(pairs[i][1]);
	}
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_one_socket_is_described),
		cmocka_unit_test(test_a_list_is_read_to_its_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
