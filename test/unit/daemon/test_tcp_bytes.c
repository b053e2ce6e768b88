/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the counting of TCP bytes per cgroup (daemon/sample/tcp_bytes.h) with this process's own
 * loopback connections. Both ends are in one cgroup, so each byte counts as sent and as received.
 * The test has its own network namespace, because other tests in that cgroup may have connections.
 */
#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/system/cgroup.h"
#include "daemon/sample/tcp_bytes.h"
#include "test/unit/harness.h"

#define MIB (1u << 20)
#define OTHERS 200u

struct pair {
	int client, server;
};

/* SYN and FIN count as one byte each. */
static void assert_about(uint64_t got, uint64_t want)
{
	if (got < want || got > want + 16)
		fail_msg("%llu bytes, not %llu", (unsigned long long)got, (unsigned long long)want);
}

static uint64_t own_group(void)
{
	char path[512];
	struct stat st;

	if (cgroup_self(path, sizeof(path)) < 0 || stat(path, &st) < 0)
		return 0;
	return st.st_ino;
}

static struct pair connect_pair(int family)
{
	union {
		struct sockaddr s;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	} a = {.s.sa_family = (sa_family_t)family};
	socklen_t len = family == AF_INET ? sizeof(a.v4) : sizeof(a.v6);
	int listener = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct pair p;

	if (family == AF_INET)
		a.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	else
		a.v6.sin6_addr = in6addr_loopback;
	assert_int_equal(bind(listener, &a.s, len), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(getsockname(listener, &a.s, &len), 0);
	p.client = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(connect(p.client, &a.s, len), 0);
	p.server = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	assert_true(p.server >= 0);
	close(listener);
	return p;
}

static void send_bytes(const struct pair *p, size_t bytes)
{
	static char buf[65536];

	for (; bytes; bytes -= sizeof(buf)) {
		assert_int_equal(fd_write_full(p->client, buf, sizeof(buf)), 0);
		assert_int_equal(fd_read_full(p->server, buf, sizeof(buf)), 0);
	}
}

static void close_pair(const struct pair *p)
{
	close(p->client);
	close(p->server);
}

static uint64_t poll_bytes(struct tcp_bytes *t, bool old)
{
	struct tcp_group g[2] = {{.id = own_group(), .already_counted = old}, {.id = UINT64_MAX}};

	assert_int_equal(tcp_bytes_poll(t, g, 2), 0);
	assert_int_equal(g[0].id == UINT64_MAX ? g[0].bytes : g[1].bytes, 0);
	return g[0].id == UINT64_MAX ? g[1].bytes : g[0].bytes;
}

/* Polls until @bytes are counted. A socket's final count arrives shortly after its close. */
static uint64_t poll_until(struct tcp_bytes *t, uint64_t bytes)
{
	uint64_t sum = 0;

	for (int i = 0; i < 1000 && sum < bytes; i++) {
		sum += poll_bytes(t, false);
		if (sum < bytes)
			usleep(1000);
	}
	return sum;
}

static bool enter_own_network(void)
{
	struct ifreq lo = {.ifr_name = "lo", .ifr_flags = IFF_UP};
	bool ok;
	int fd;

	if (unshare(CLONE_NEWNET) < 0)
		return false;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	ok = ioctl(fd, SIOCSIFFLAGS, &lo) == 0;
	close(fd);
	return ok;
}

static int open_or_skip(void **state)
{
	struct tcp_group g[1] = {{.id = own_group()}};
	struct tcp_bytes *t;

	/* Skip without root, cgroup v2 or support in the kernel. */
	if (!enter_own_network() || !g[0].id || tcp_bytes_new(&t) < 0)
		return 0;
	if (tcp_bytes_poll(t, g, 1) < 0) {
		tcp_bytes_free(t);
		return 0;
	}
	*state = t;
	return 0;
}

static int close_counter(void **state)
{
	tcp_bytes_free(*state);
	return 0;
}

static void count_one(struct tcp_bytes *t, int family)
{
	struct pair p = connect_pair(family);

	send_bytes(&p, MIB);
	assert_about(poll_bytes(t, false), 2 * MIB);
	assert_int_equal(poll_bytes(t, false), 0);
	send_bytes(&p, 3 * MIB);
	assert_about(poll_bytes(t, false), 6 * MIB);
	/* Bytes sent between the last poll and the close count too. */
	send_bytes(&p, 2 * MIB);
	close_pair(&p);
	assert_about(poll_until(t, 4 * MIB), 4 * MIB);
}

static void test_counts(void **state)
{
	if (!*state)
		skip();
	count_one(*state, AF_INET);
	count_one(*state, AF_INET6);
}

/* Bytes that an earlier daemon has counted do not count again. */
static void test_inherited_group(void **state)
{
	struct pair p;

	if (!*state)
		skip();
	p = connect_pair(AF_INET);
	send_bytes(&p, MIB);
	assert_int_equal(poll_bytes(*state, true), 0);
	send_bytes(&p, MIB);
	assert_about(poll_bytes(*state, false), 2 * MIB);
	close_pair(&p);
}

/* The counter idles while there are no connections, but notices a new one. */
static void test_after_quiet(void **state)
{
	struct pair p;

	if (!*state)
		skip();
	for (int i = 0; i < 5; i++)
		assert_int_equal(poll_bytes(*state, false), 0);
	p = connect_pair(AF_INET);
	send_bytes(&p, MIB);
	assert_about(poll_bytes(*state, false), 2 * MIB);
	close_pair(&p);
}

/* With too many cgroups for a filter in the kernel, the counts are still right. */
static void test_many_groups(void **state)
{
	struct tcp_group g[OTHERS + 1] = {{.id = own_group()}};
	uint64_t sum = 0, own = 0;
	struct pair p;

	if (!*state)
		skip();
	p = connect_pair(AF_INET);
	send_bytes(&p, MIB);
	for (unsigned int i = 1; i <= OTHERS; i++)
		g[i].id = UINT64_MAX - i;
	assert_int_equal(tcp_bytes_poll(*state, g, OTHERS + 1), 0);
	for (unsigned int i = 0; i <= OTHERS; i++) {
		sum += g[i].bytes;
		own += g[i].id == own_group() ? g[i].bytes : 0;
	}
	assert_about(own, 2 * MIB);
	assert_int_equal(sum, own);
	close_pair(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_counts, open_or_skip, close_counter),
		cmocka_unit_test_setup_teardown(test_inherited_group, open_or_skip, close_counter),
		cmocka_unit_test_setup_teardown(test_after_quiet, open_or_skip, close_counter),
		cmocka_unit_test_setup_teardown(test_many_groups, open_or_skip, close_counter),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
