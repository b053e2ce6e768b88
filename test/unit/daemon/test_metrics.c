/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the text formats of metrics, and their HTTP server with good and bad clients. */
#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "daemon/api/metrics_http.h"
#include "daemon/api/metrics_write.h"
#include "daemon/base/acceptor.h"
#include "test/unit/harness.h"

static const double bounds[HISTOGRAM_BUCKETS - 1] = {0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
						     1,    2.5,   5,    10,  30};

static char *write_text(enum metrics_format format)
{
	struct histogram h = {.bounds = bounds};
	struct metrics_write w = {.format = format};
	char *text = NULL;
	size_t len;

	w.f = open_memstream(&text, &len);
	assert_non_null(w.f);
	metrics_family(&w, "n", "info", NULL, "N.");
	metrics_sample(&w, 1, "_info", "name", "n1");
	metrics_family(&w, "c_bytes", "counter", "bytes", "C.");
	metrics_sample(&w, 3, "_total");
	metrics_family(&w, "a_bytes", "gauge", "bytes", "Line one\nand \\ two.");
	metrics_sample(&w, 12345678901.0, "");
	metrics_sample(&w, 0.5, "", "name", "a\"b\\c\nd", "other", "");
	histogram_add(&h, 0.01);
	histogram_add(&h, 0.3);
	histogram_add(&h, 1000);
	metrics_family(&w, "t_seconds", "histogram", "seconds", "T.");
	metrics_histogram(&w, &h);
	metrics_end(&w);
	fclose(w.f);
	return text;
}

static void test_openmetrics(void **state)
{
	_cleanup_free_ char *text = write_text(METRICS_OPEN);

	assert_string_equal(text, "# TYPE n info\n"
				  "# HELP n N.\n"
				  "n_info{name=\"n1\"} 1\n"
				  "# TYPE c_bytes counter\n"
				  "# UNIT c_bytes bytes\n"
				  "# HELP c_bytes C.\n"
				  "c_bytes_total 3\n"
				  "# TYPE a_bytes gauge\n"
				  "# UNIT a_bytes bytes\n"
				  "# HELP a_bytes Line one\\nand \\\\ two.\n"
				  "a_bytes 12345678901\n"
				  "a_bytes{name=\"a\\\"b\\\\c\\nd\",other=\"\"} 0.5\n"
				  "# TYPE t_seconds histogram\n"
				  "# UNIT t_seconds seconds\n"
				  "# HELP t_seconds T.\n"
				  "t_seconds_bucket{le=\"0.01\"} 1\n"
				  "t_seconds_bucket{le=\"0.025\"} 1\n"
				  "t_seconds_bucket{le=\"0.05\"} 1\n"
				  "t_seconds_bucket{le=\"0.1\"} 1\n"
				  "t_seconds_bucket{le=\"0.25\"} 1\n"
				  "t_seconds_bucket{le=\"0.5\"} 2\n"
				  "t_seconds_bucket{le=\"1.0\"} 2\n"
				  "t_seconds_bucket{le=\"2.5\"} 2\n"
				  "t_seconds_bucket{le=\"5.0\"} 2\n"
				  "t_seconds_bucket{le=\"10.0\"} 2\n"
				  "t_seconds_bucket{le=\"30.0\"} 2\n"
				  "t_seconds_bucket{le=\"+Inf\"} 3\n"
				  "t_seconds_count 3\n"
				  "t_seconds_sum 1000.31\n"
				  "# EOF\n");
}

/* The Prometheus format has the same samples, but names each family after its samples. */
static void test_prometheus(void **state)
{
	static const char begin[] = "# TYPE n_info gauge\n"
				    "# HELP n_info N.\n"
				    "n_info{name=\"n1\"} 1\n"
				    "# TYPE c_bytes_total counter\n"
				    "# HELP c_bytes_total C.\n"
				    "c_bytes_total 3\n"
				    "# TYPE a_bytes gauge\n"
				    "# HELP a_bytes Line one\\nand \\\\ two.\n"
				    "a_bytes 12345678901\n";
	static const char end[] = "t_seconds_sum 1000.31\n";
	_cleanup_free_ char *text = write_text(METRICS_PROMETHEUS);

	assert_memory_equal(text, begin, sizeof(begin) - 1);
	assert_string_equal(text + strlen(text) - sizeof(end) + 1, end);
}

/* ------------------------------------------------------------------ HTTP */

#define BODY_SIZE (4u << 20)

struct server {
	pid_t pid;
	struct sockaddr_in at;
};

/* Returns a body that is larger than a socket's buffer. */
static char *make_body(void *arg, enum metrics_format format)
{
	char *text = malloc(BODY_SIZE + 1);

	if (!text)
		return NULL;
	memset(text, format == METRICS_OPEN ? 'x' : 'p', BODY_SIZE);
	text[BODY_SIZE] = '\0';
	return text;
}

static int start_server(void **state)
{
	static struct server s;
	struct sockaddr_in any = {.sin_family = AF_INET};
	struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
	struct metrics_http *h;

	any.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	h = metrics_http_new(loop, tcp_listen(&any, 128), make_body, NULL);
	if (!h)
		return -1;
	s.at = any;
	s.pid = fork();
	if (s.pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		ev_loop_fork(loop);
		ev_run(loop, 0);
		_exit(1);
	}
	metrics_http_free(h);
	ev_loop_destroy(loop);
	*state = &s;
	return s.pid > 0 ? 0 : -1;
}

static int stop_server(void **state)
{
	struct server *s = *state;
	int status;

	kill(s->pid, SIGKILL);
	/* The server must not have exited by itself. */
	return waitpid(s->pid, &status, 0) == s->pid && WIFSIGNALED(status) ? 0 : -1;
}

static int dial(const struct server *s)
{
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert_true(fd >= 0);
	assert_int_equal(connect(fd, (const struct sockaddr *)&s->at, sizeof(s->at)), 0);
	return fd;
}

static void send_text(int fd, const char *text, size_t len)
{
	while (len) {
		ssize_t n = send(fd, text, len, MSG_NOSIGNAL);

		assert_true(n > 0);
		text += n;
		len -= (size_t)n;
	}
}

/* Reads the response until end of file, closes @fd and returns the HTTP status. */
static int read_answer(int fd, char **ret, size_t *ret_len)
{
	size_t room = 2 * BODY_SIZE, got = 0;
	char *text = malloc(room + 1);
	int status = 0;
	ssize_t n;

	assert_non_null(text);
	while ((n = recv(fd, text + got, room - got, 0)) > 0)
		got += (size_t)n;
	assert_int_equal(n, 0);
	text[got] = '\0';
	assert_int_equal(sscanf(text, "HTTP/1.1 %d ", &status), 1);
	*ret = text;
	*ret_len = got;
	fd_close(fd);
	return status;
}

static int ask(const struct server *s, const char *request)
{
	_cleanup_free_ char *text = NULL;
	size_t len;
	int fd = dial(s);

	send_text(fd, request, strlen(request));
	return read_answer(fd, &text, &len);
}

static void test_answer(void **state)
{
	static const char request[] = "GET /metrics?x=1 HTTP/1.1\r\nHost: a\r\nAccept: */*\r\n\r\n";
	_cleanup_free_ char *text = NULL;
	const char *body;
	size_t len;
	int fd = dial(*state);

	/* Send the request one byte at a time. */
	for (const char *p = request; *p; p++)
		send_text(fd, p, 1);
	assert_int_equal(read_answer(fd, &text, &len), 200);
	assert_non_null(strstr(text, "Content-Type: application/openmetrics-text; version=1.0.0"));
	assert_non_null(strstr(text, "Content-Length: 4194304\r\n"));
	body = strstr(text, "\r\n\r\n");
	assert_non_null(body);
	assert_int_equal(text + len - body - 4, BODY_SIZE);
}

/* Returns the format that the server chooses for @header: 'x' OpenMetrics, 'p' Prometheus. */
static char format_for(const struct server *s, const char *header)
{
	_cleanup_free_ char *text = NULL;
	char request[256];
	size_t len;
	int fd = dial(s);

	snprintf(request, sizeof(request),
		 "GET /metrics HTTP/1.1\r\nHost: a\r\n%sX: text/plain\r\n\r\n", header);
	send_text(fd, request, strlen(request));
	assert_int_equal(read_answer(fd, &text, &len), 200);
	if (text[len - 1] == 'p')
		assert_non_null(strstr(text, "Content-Type: text/plain; version=0.0.4"));
	else
		assert_non_null(strstr(text, "Content-Type: application/openmetrics-text"));
	return text[len - 1];
}

static void test_format(void **state)
{
	assert_int_equal(format_for(*state, ""), 'x');
	assert_int_equal(format_for(*state, "Accept: */*\r\n"), 'x');
	assert_int_equal(format_for(*state, "accept: text/plain;version=0.0.4, */*;q=0.1\r\n"),
			 'p');
	assert_int_equal(format_for(*state,
				    "Accept: application/openmetrics-text;version=1.0.0;q=0.5,"
				    "text/plain;version=0.0.4;q=0.2\r\n"),
			 'x');
}

static void test_refused(void **state)
{
	assert_int_equal(ask(*state, "GET /metrics HTTP/1.0\r\n\r\n"), 200);
	assert_int_equal(ask(*state, "GET / HTTP/1.1\r\n\r\n"), 404);
	assert_int_equal(ask(*state, "GET /metricsx HTTP/1.1\r\n\r\n"), 404);
	assert_int_equal(ask(*state, "GET /metrics/../etc HTTP/1.1\r\n\r\n"), 404);
	assert_int_equal(ask(*state, "POST /metrics HTTP/1.1\r\n\r\n"), 405);
	assert_int_equal(ask(*state, "GETGET /metrics HTTP/1.1\r\n\r\n"), 405);
	assert_int_equal(ask(*state, "\r\n\r\n"), 400);
	assert_int_equal(ask(*state, "GET\r\n\r\n"), 400);
	assert_int_equal(ask(*state, "GET /metrics\r\n\r\n"), 400);
	assert_int_equal(ask(*state, "GET  HTTP/1.1\r\n\r\n"), 400);
	assert_int_equal(ask(*state, "GET /metrics SPDY\r\n\r\n"), 400);
	assert_int_equal(ask(*state, "GET /metrics HTTP/1.\r\n\r\n"), 400);
}

static void test_too_long(void **state)
{
	_cleanup_free_ char *big = calloc(1, 100000), *text = NULL;
	size_t len;
	int fd = dial(*state);

	assert_non_null(big);
	memset(big, 'h', 100000);
	/* The response arrives although the server has not read the whole request. */
	send_text(fd, big, 100000);
	assert_int_equal(read_answer(fd, &text, &len), 431);
}

/* Stalled clients push out their own oldest connections, and none of another address. */
static void test_stalled_clients(void **state)
{
	const struct sockaddr_in own = {AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1)};
	const struct server *s = *state;
	int fds[100], other = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char byte;

	assert_int_equal(bind(other, (const struct sockaddr *)&own, sizeof(own)), 0);
	assert_int_equal(connect(other, (const struct sockaddr *)&s->at, sizeof(s->at)), 0);
	for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
		fds[i] = dial(s);
	assert_int_equal(ask(*state, "GET /metrics HTTP/1.1\r\n\r\n"), 200);
	assert_int_equal(recv(fds[0], &byte, 1, MSG_DONTWAIT), 0);
	send_text(other, "GET /metrics HTTP/1.1\r\n\r\n", 25);
	assert_int_equal(recv(other, &byte, 1, 0), 1);
	fd_close(other);
	for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
		fd_close(fds[i]);
}

/* The server survives clients that reset the connection during the response. */
static void test_client_resets(void **state)
{
	struct linger hard = {.l_onoff = 1};
	char buf[1000];

	for (int i = 0; i < 30; i++) {
		int fd = dial(*state);

		send_text(fd, "GET /metrics HTTP/1.1\r\n\r\n", 25);
		assert_true(recv(fd, buf, sizeof(buf), 0) > 0);
		setsockopt(fd, SOL_SOCKET, SO_LINGER, &hard, sizeof(hard));
		fd_close(fd);
	}
	assert_int_equal(ask(*state, "GET /metrics HTTP/1.1\r\n\r\n"), 200);
}

/* Without a free file descriptor the server pauses instead of spinning, and later answers. */
static void test_out_of_descriptors(void **state)
{
	struct server s = {
		.at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)}};
	struct ev_loop *loop = ev_loop_new(EVFLAG_AUTO);
	struct rlimit before, none;
	struct metrics_http *h;
	ev_tstamp end;
	int fd;
	char c;

	h = metrics_http_new(loop, tcp_listen(&s.at, 16), make_body, NULL);
	assert_non_null(h);
	fd = dial(&s);
	send_text(fd, "GET / HTTP/1.1\r\n\r\n", 18);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
	none = (struct rlimit){.rlim_max = before.rlim_max};
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
	for (end = ev_now(loop) + 0.3; ev_now(loop) < end;)
		ev_run(loop, EVRUN_ONCE);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
	assert_in_range(ev_iteration(loop), 1, 50);
	while (recv(fd, &c, 1, MSG_DONTWAIT) < 0)
		ev_run(loop, EVRUN_ONCE);
	fd_close(fd);
	metrics_http_free(h);
	ev_loop_destroy(loop);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_openmetrics),
		cmocka_unit_test(test_prometheus),
		cmocka_unit_test(test_out_of_descriptors),
		cmocka_unit_test_setup_teardown(test_answer, start_server, stop_server),
		cmocka_unit_test_setup_teardown(test_format, start_server, stop_server),
		cmocka_unit_test_setup_teardown(test_refused, start_server, stop_server),
		cmocka_unit_test_setup_teardown(test_too_long, start_server, stop_server),
		cmocka_unit_test_setup_teardown(test_stalled_clients, start_server, stop_server),
		cmocka_unit_test_setup_teardown(test_client_resets, start_server, stop_server),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
