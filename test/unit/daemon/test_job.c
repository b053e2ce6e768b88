/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests parts of a job's home: the checks of a JobSpec, the CPU features that a job relies on, the
 * kernel version, process identity, a job's start time and its stored decisions.
 */
#include <sched.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <termios.h>
#include <time.h>

#include "common/net/message.h"
#include "daemon/api/control_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/process.h"
#include "daemon/cluster/node_info.h"
#include "daemon/copies/copies.h"
#include "daemon/home/decision.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/record.h"
#include "daemon/home/start/caller_limits.h"
#include "daemon/home/start/placement.h"
#include "daemon/home/start/spec.h"
#include "test/unit/harness.h"

static struct mosixd d = {.config.self = 3};
static gid_t groups[] = {20, 30};
static struct client client = {
	.d = &d,
	.uid = 1000,
	.gid = 100,
	.groups = groups,
	.group_count = 2,
};

static ProtobufCBinaryData bytes(const char *text)
{
	return (ProtobufCBinaryData){strlen(text), (uint8_t *)strdup(text)};
}

/* Returns a valid spec, allocated like an unpacked one so that msg_free() frees it. */
static Mosix__JobSpec *good_spec(void)
{
	Mosix__JobSpec *s = malloc(sizeof(*s));

	mosix__job_spec__init(s);
	s->argv = calloc(2, sizeof(*s->argv));
	s->n_argv = 2;
	s->argv[0] = bytes("/usr/bin/prog");
	s->argv[1] = bytes("arg");
	s->envp = calloc(1, sizeof(*s->envp));
	s->n_envp = 1;
	s->envp[0] = bytes("A=b");
	s->has_cwd = true;
	s->cwd = bytes("/home/user");
	s->stdio = calloc(3, sizeof(*s->stdio));
	s->n_stdio = 3;
	s->has_umask = true;
	s->umask = 022;
	return s;
}

static int check(Mosix__JobSpec *s)
{
	struct err e;
	int r;

	assert_int_equal(process_open(&client.process, getpid(), 0), 0);
	r = job_spec_check(&client, s, &e);
	process_close(&client.process);
	return r;
}

static void test_valid_spec(void **state)
{
	Mosix__JobSpec *s = good_spec();

	assert_int_equal(check(s), 0);
	assert_int_equal(s->uid, 1000);
	assert_int_equal(s->gid, 100);
	assert_int_equal(s->n_groups, 2);
	assert_int_equal(s->groups[1], 30);
	assert_int_equal(s->home, 3);
	assert_string_equal(s->name, "prog");
	assert_non_null(s->hostname);
	msg_free(s);
}

static void test_daemon_overrides_identity(void **state)
{
	Mosix__JobSpec *s = good_spec();

	s->has_uid = s->has_gid = s->has_home = s->has_job = true;
	s->uid = s->gid = 0;
	s->home = 1;
	s->job = 99;
	s->groups = calloc(1, sizeof(*s->groups));
	s->n_groups = 1;
	s->hostname = strdup("other");
	s->home_mounts = calloc(1, sizeof(*s->home_mounts));
	s->n_home_mounts = 1;
	s->home_mounts[0] = bytes("/proc");
	s->same_trees = calloc(1, sizeof(*s->same_trees));
	s->n_same_trees = 1;
	s->same_trees[0] = bytes("/home");
	assert_int_equal(check(s), 0);
	assert_int_equal(s->uid, 1000);
	assert_int_equal(s->gid, 100);
	assert_int_equal(s->home, 3);
	assert_int_equal(s->job, 0);
	assert_int_equal(s->n_groups, 2);
	assert_string_not_equal(s->hostname, "other");
	for (size_t i = 0; i < s->n_home_mounts; i++)
		assert_int_not_equal(memcmp(s->home_mounts[i].data, "/proc", 5), 0);
	assert_int_equal(s->n_same_trees, 0);
	msg_free(s);
}

static void add_limit(Mosix__JobSpec *s, uint32_t resource, uint64_t soft, uint64_t hard)
{
	Mosix__Rlimit *l = malloc(sizeof(*l));

	mosix__rlimit__init(l);
	l->has_resource = l->has_soft = l->has_hard = true;
	l->resource = resource;
	l->soft = soft;
	l->hard = hard;
	s->rlimits = reallocarray(s->rlimits, s->n_rlimits + 1, sizeof(*s->rlimits));
	s->rlimits[s->n_rlimits++] = l;
}

static void add_unknown(ProtobufCMessage *m)
{
	m->unknown_fields = calloc(1, sizeof(*m->unknown_fields));
	m->n_unknown_fields = 1;
	m->unknown_fields[0].tag = 1000;
}

#define REFUSED(change)                              \
	do {                                         \
		Mosix__JobSpec *s = good_spec();     \
                                                     \
		change;                              \
		assert_int_equal(check(s), -EINVAL); \
		msg_free(s);                         \
	} while (0)

static void test_invalid_specs(void **state)
{
	REFUSED(s->argv[1].data[1] = 0);
	REFUSED(s->envp[0].data[0] = 0);
	REFUSED(s->argv[0].len = 0);
	REFUSED(s->cwd.data[0] = 'x');
	REFUSED(s->cwd.data[3] = 0);
	REFUSED(s->cwd.len = 0);
	REFUSED(s->umask = 01000);
	REFUSED(s->nice = 20);
	REFUSED(s->nice = -21);
	REFUSED(s->n_stdio = 2);
	REFUSED(s->stdio[2] = 3);
	REFUSED(s->stdio[2] = -1);
	REFUSED((s->has_termios = true, s->termios = bytes("short")));
	REFUSED((s->ignored_signals = calloc(1, 4), s->n_ignored_signals = 1));
	REFUSED((s->allowed = calloc(1, 4), s->n_allowed = 1));
	REFUSED((s->allowed = calloc(JOB_NODES_MAX + 1, 4), s->n_allowed = JOB_NODES_MAX + 1));
	REFUSED(add_unknown(&s->base));
	REFUSED((add_limit(s, RLIMIT_CORE, 1, 1), add_unknown(&s->rlimits[0]->base)));
}

static void test_limits(void **state)
{
	struct rlimit own;
	Mosix__JobSpec *s = good_spec();

	assert_int_equal(getrlimit(RLIMIT_CORE, &own), 0);
	own.rlim_cur = 1000;
	own.rlim_max = 2000;
	assert_int_equal(setrlimit(RLIMIT_CORE, &own), 0);
	add_limit(s, RLIMIT_CORE, 5000, RLIM_INFINITY);
	add_limit(s, RLIMIT_CORE, 10, 20);
	assert_int_equal(check(s), 0);
	assert_int_equal(s->rlimits[0]->soft, 2000);
	assert_int_equal(s->rlimits[0]->hard, 2000);
	assert_int_equal(s->rlimits[1]->soft, 10);
	assert_int_equal(s->rlimits[1]->hard, 20);
	/* Limits that the spec omits are taken from the caller. */
	assert_int_equal(s->n_rlimits, RLIM_NLIMITS + 1);
	for (size_t i = 2; i < s->n_rlimits; i++) {
		__rlimit_resource_t resource = (__rlimit_resource_t)s->rlimits[i]->resource;

		assert_int_not_equal(resource, RLIMIT_CORE);
		assert_int_equal(getrlimit(resource, &own), 0);
		assert_int_equal(s->rlimits[i]->soft, own.rlim_cur);
		assert_int_equal(s->rlimits[i]->hard, own.rlim_max);
	}
	msg_free(s);
	REFUSED(add_limit(s, RLIM_NLIMITS, 1, 1));
	REFUSED(add_limit(s, RLIMIT_CORE, 2, 1));
}

static void test_nice(void **state)
{
	Mosix__JobSpec *s = good_spec();

	s->nice = -20;
	assert_int_equal(check(s), 0);
	assert_int_equal(s->nice, getpriority(PRIO_PROCESS, 0));
	msg_free(s);
}

/* A request cannot claim real time, nor make home store an overlong taskset. */
static void test_scheduling(void **state)
{
	Mosix__Scheduling claim = MOSIX__SCHEDULING__INIT;
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	struct err e;

	claim.has_policy = claim.has_priority = m.has_taskset = true;
	claim.policy = SCHED_FIFO;
	claim.priority = 99;
	m.spec = good_spec();
	m.spec->scheduling = msg_copy(&claim.base);
	m.taskset = (ProtobufCBinaryData){100000, calloc(1, 100000)};
	m.taskset.data[1] = m.taskset.data[99999] = 1;
	client.process.pid = getpid();
	assert_int_equal(job_take_scheduling(&client, &m, &e), 0);
	assert_int_equal(m.spec->scheduling->policy, sched_getscheduler(0));
	assert_int_equal(m.spec->scheduling->priority, 0);
	assert_int_equal(m.spec->scheduling->taskset.len, 2);
	assert_null(m.taskset.data);
	msg_free(m.spec);
}

static void test_cpu(void **state)
{
	const char *a[] = {"aes", "avx", "sse2"}, *b[] = {"avx", "avx2"};
	Mosix__NodeInfo info = MOSIX__NODE_INFO__INIT;
	Mosix__JobSpec spec = MOSIX__JOB_SPEC__INIT;
	struct job j = {.spec = &spec};

	info.xfeatures = 3;
	info.xsave_size = 576;
	info.n_cpu_flags = 3;
	info.cpu_flags = (char **)a;
	assert_int_equal(job_note_cpu(&j, &info), 0);
	info.xfeatures = 4;
	info.xsave_size = 0;
	info.n_cpu_flags = 2;
	info.cpu_flags = (char **)b;
	assert_int_equal(job_note_cpu(&j, &info), 0);
	assert_int_equal(job_note_cpu(&j, &info), 0);
	assert_int_equal(j.cpu_features.xfeatures, 7);
	assert_int_equal(j.cpu_features.xsave_size, 576);
	assert_int_equal(j.cpu_features.flag_count, 4);
	assert_string_equal(j.cpu_features.flags[0], "aes");
	assert_string_equal(j.cpu_features.flags[1], "avx");
	assert_string_equal(j.cpu_features.flags[2], "avx2");
	assert_string_equal(j.cpu_features.flags[3], "sse2");
	assert_int_equal(job_note_cpu(&j, NULL), 0);
	cpu_done(&j.cpu_features);
}

static void test_kernel(void **state)
{
	struct err e;

	assert_int_equal(node_info_check_kernel("6.7.0-1-amd64", &e), 0);
	assert_int_equal(node_info_check_kernel("6.18", &e), 0);
	assert_int_equal(node_info_check_kernel("10.0.0", &e), 0);
	assert_int_equal(node_info_check_kernel("6.6.99", &e), -ENOTSUP);
	assert_non_null(strstr(e.text, "6.6.99"));
	assert_int_equal(node_info_check_kernel("5.19", &e), -ENOTSUP);
	assert_int_equal(node_info_check_kernel("x", &e), -ENOTSUP);
}

static void test_process(void **state)
{
	struct process p = {.pidfd = -1}, q = {.pidfd = -1};
	pid_t pid = fork();

	if (pid == 0) {
		pause();
		_exit(0);
	}
	assert_int_equal(process_open(&p, pid, 0), 0);
	assert_int_equal(process_open(&q, pid, p.start), 0);
	process_close(&q);
	/* The same pid with another start time is another process. */
	assert_int_equal(process_open(&q, pid, p.start + 1), -ESRCH);
	assert_int_equal(q.pidfd, -1);
	assert_int_equal(process_open(&q, 0, 0), -ESRCH);
	process_kill(&p);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	assert_int_equal(process_open(&q, pid, p.start), -ESRCH);
	process_close(&p);
}

/* mosixd watches the copy, and closes it while a client still has the original. */
static void test_closed_copy_leaves_epoll(void **state)
{
	const int set = epoll_create1(0);
	struct epoll_event event = {.events = EPOLLIN};
	struct process p, copy;
	const pid_t pid = fork();

	if (pid == 0)
		_exit(0);
	assert_int_equal(process_open(&p, pid, 0), 0);
	assert_int_equal(process_copy(&copy, &p), 0);
	assert_int_equal(epoll_ctl(set, EPOLL_CTL_ADD, copy.pidfd, &event), 0);
	process_close(&copy);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	assert_int_equal(epoll_wait(set, &event, 1, 0), 0);
	assert_int_equal(process_copy(&copy, &p), -ESRCH);
	process_close(&p);
	close(set);
}

static void test_peer(void **state)
{
	struct process p = {.pidfd = -1};
	int pair[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	assert_int_equal(process_open_peer(&p, pair[0]), 0);
	assert_int_equal(p.pid, getpid());
	process_close(&p);
	close(pair[0]);
	close(pair[1]);
}

/* A job's start time comes from the monotonic clock if the record has a valid one. */
static void test_start_time(void **state)
{
	Mosix__JobRecord m = MOSIX__JOB_RECORD__INIT;
	int64_t now = clock_usec();

	m.has_started = true;
	m.started = (uint64_t)time(NULL) - 100;
	assert_in_range(now - job_record_born_usec(&m), 98000000, 102000000);
	m.has_born_usec = true;
	m.born_usec = (uint64_t)now - 1234;
	assert_int_equal(job_record_born_usec(&m), now - 1234);
	m.born_usec = (uint64_t)now + 3600000000;
	assert_in_range(now - job_record_born_usec(&m), 98000000, 102000000);
	m.started += 3600;
	assert_in_range(job_record_born_usec(&m), now, now + 2000000);
}

/* A stored decision outlives its message, even if that has fields of a newer version. */
static void test_decision(void **state)
{
	/* Field 3 is 2; field 99 is unknown. */
	static const uint8_t body[] = {0x18, 2, 0x9a, 0x06, 3, 'n', 'e', 'w'};
	Mosix__Decision *m = msg_unpack(&mosix__decision__descriptor, body, sizeof(body));
	struct job j = {0};
	size_t len;
	uint8_t *p;

	assert_non_null(m);
	assert_int_equal(m->base.n_unknown_fields, 1);
	decision_keep(&j, m, "text");
	msg_free(m);
	assert_int_equal(msg_pack(&j.decisions->d.base, &p, &len), 0);
	assert_int_equal(len, 2 + 2 + strlen("text"));
	free(p);
	decisions_done(&j);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_valid_spec),
		cmocka_unit_test(test_daemon_overrides_identity),
		cmocka_unit_test(test_invalid_specs),
		cmocka_unit_test(test_limits),
		cmocka_unit_test(test_nice),
		cmocka_unit_test(test_scheduling),
		cmocka_unit_test(test_cpu),
		cmocka_unit_test(test_kernel),
		cmocka_unit_test(test_process),
		cmocka_unit_test(test_closed_copy_leaves_epoll),
		cmocka_unit_test(test_peer),
		cmocka_unit_test(test_start_time),
		cmocka_unit_test(test_decision),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
