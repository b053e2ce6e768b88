/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the sampling of a node's resources and load (daemon/sample/machine.h), mostly on fake /proc
 * and /sys trees, and the speed benchmark.
 */
#include "common/fd.h"
#include "common/system/cpu_demand.h"
#include "daemon/sample/machine.h"
#include "daemon/sample/speed_benchmark.h"
#include "test/unit/made_tree.h"

#define SECOND 1000000000ll

static void put_number(const char *dir, const char *path, const char *format, unsigned long long n)
{
	char text[256];

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
	snprintf(text, sizeof(text), format, n);
#pragma GCC diagnostic pop
	put(dir, path, text);
}

#define PRESSURE "some avg10=0.00 avg60=0.00 avg300=0.00 total=%llu\nfull avg10=0.00 total=0\n"

/* Creates the files of a machine with 4 CPUs and 8 GiB, of which 6 are free. */
static char *machine(void)
{
	char *dir = test_mkdir();

	put(dir, "proc/self/mountinfo", "31 22 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n");
	put(dir, "proc/self/cgroup", "0::/mosixd.service/main\n");
	put(dir, "proc/meminfo",
	    "MemTotal:        8388608 kB\nMemFree:         1048576 kB\n"
	    "MemAvailable:    6291456 kB\nSwapTotal:       2097152 kB\n"
	    "SwapFree:        1048576 kB\n");
	put(dir, "proc/loadavg", "0.00 0.00 0.00 1/300 12345\n");
	put(dir, "sys/fs/cgroup/cpu.stat", "usage_usec 0\nuser_usec 0\n");
	return dir;
}

static void node_open(struct sample_node *n, const char *dir, bool whole, char jobs[512])
{
	struct sample_node_config c = {
		.root = dir, .whole_machine = whole, .cpus = 4000, .jobs_cgroup = jobs};

	snprintf(jobs, 512, "%s/sys/fs/cgroup/mosixd.service/jobs", dir);
	assert_int_equal(sample_node_open(n, &c), 0);
}

static void test_whole_machine(void **state)
{
	struct sample_of_jobs jobs = {0};
	char *dir = machine(), path[512];
	struct sample_reading r;
	struct sample_node n;

	put(dir, "proc/pressure/memory", "some avg10=0.00 avg60=0.00 avg300=0.00 total=0\n");
	node_open(&n, dir, true, path);
	sample_node_read(&n, SECOND, &jobs, &r);
	assert_int_equal(r.cpus, 4000);
	assert_int_equal(r.mem_total, 8192);
	assert_int_equal(r.mem_free, 6144);
	assert_int_equal(r.details.swap_total, 2048);
	assert_int_equal(r.details.swap_free, 1024);
	assert_int_equal(r.details.runnable, 0);
	assert_true(sample_node_needs_polling(&n));
	/* Besides the sampler, three tasks are runnable and then one: two on average. */
	put(dir, "proc/loadavg", "0.00 0.00 0.00 4/300 12345\n");
	sample_node_poll_runnable(&n);
	put(dir, "proc/loadavg", "0.00 0.00 0.00 2/300 12345\n");
	put(dir, "sys/fs/cgroup/cpu.stat", "usage_usec 2000000\nuser_usec 0\n");
	put_number(dir, "proc/pressure/memory", PRESSURE, 250000);
	sample_node_read(&n, 2 * SECOND, &jobs, &r);
	assert_int_equal(r.details.runnable, 2000);
	assert_int_equal(r.details.busy, 2000);
	assert_int_equal(r.details.pressure.memory, 250);
	assert_int_equal(r.details.pressure.cpu, 0);
	/* Jobs that a quota throttles are in no run queue, but count as runnable. */
	jobs.demand = 5000;
	sample_node_read(&n, 3 * SECOND, &jobs, &r);
	assert_int_equal(r.details.runnable, 5000);
	sample_node_close(&n);
	test_rmdir(dir);
}

/* If the kernel has run-queue statistics, the sampler uses them instead of polling. */
static void test_schedstat(void **state)
{
	const struct sample_of_jobs jobs = {0};
	char *dir = machine(), path[512];
	struct sample_reading r;
	struct sample_node n;

	put(dir, "proc/schedstat",
	    "version 17\ntimestamp 1\ncpu0 0 0 0 0 0 0 900 1000000000 7\n"
	    "domain0 MC 3 1 2 3 4 5 6 7 8\ncpu1 0 0 0 0 0 0 900 2000000000 7\n");
	node_open(&n, dir, true, path);
	sample_node_read(&n, SECOND, &jobs, &r);
	assert_false(sample_node_needs_polling(&n));
	put(dir, "proc/loadavg", "0.00 0.00 0.00 9/300 12345\n");
	put(dir, "sys/fs/cgroup/cpu.stat", "usage_usec 1500000\n");
	put(dir, "proc/schedstat",
	    "version 17\ntimestamp 1\ncpu0 0 0 0 0 0 0 900 1250000000 7\n"
	    "cpu1 0 0 0 0 0 0 900 2250000000 7\n");
	sample_node_read(&n, 2 * SECOND, &jobs, &r);
	assert_int_equal(r.details.runnable, 2000);
	sample_node_close(&n);
	test_rmdir(dir);
}

static void set_process(const char *dir, int pid, unsigned long long run, unsigned long long wait)
{
	char path[128], text[64];

	snprintf(path, sizeof(path), "proc/%d/task/%d/schedstat", pid, pid);
	snprintf(text, sizeof(text), "%llu %llu 1\n", run * 1000000, wait * 1000000);
	put(dir, path, text);
}

static bool is_101(void *arg, pid_t pid)
{
	return pid == 101;
}

/*
 * In a container with a quarter of a CPU and 512 MiB, one job and one other process each want a
 * CPU. The host's load must not count.
 */
static void test_container(void **state)
{
	struct sample_of_jobs jobs = {0};
	char *dir = machine(), path[512];
	struct sample_reading r;
	struct sample_node n;

	put(dir, "proc/loadavg", "50.00 50.00 50.00 50/9000 12345\n");
	put_number(dir, "proc/pressure/cpu", PRESSURE, 1);
	put(dir, "sys/fs/cgroup/cpu.max", "25000 100000\n");
	put(dir, "sys/fs/cgroup/memory.max", "536870912\n");
	put(dir, "sys/fs/cgroup/memory.current", "104857600\n");
	put_number(dir, "sys/fs/cgroup/cpu.pressure", PRESSURE, 0);
	put(dir, "sys/fs/cgroup/mosixd.service/jobs/cpu.stat", "usage_usec 0\n");
	set_process(dir, 100, 0, 0);
	set_process(dir, 101, 0, 0);
	node_open(&n, dir, false, path);
	cpu_demand_free(n.demand);
	n.demand = cpu_demand_new(&n.source, is_101, NULL);
	sample_node_read(&n, SECOND, &jobs, &r);
	assert_int_equal(r.cpus, 250);
	assert_int_equal(r.mem_total, 512);
	assert_int_equal(r.mem_free, 412);
	/* The job counts once, with the demand that its guest reports. */
	set_process(dir, 100, 125, 875);
	set_process(dir, 101, 125, 875);
	put(dir, "sys/fs/cgroup/cpu.stat", "usage_usec 250000\n");
	put(dir, "sys/fs/cgroup/mosixd.service/jobs/cpu.stat", "usage_usec 125000\n");
	put_number(dir, "sys/fs/cgroup/cpu.pressure", PRESSURE, 900000);
	put_number(dir, "proc/pressure/cpu", PRESSURE, 1);
	jobs = (struct sample_of_jobs){.demand = 1000, .used = 125};
	sample_node_read(&n, 2 * SECOND, &jobs, &r);
	assert_int_equal(r.details.runnable, 2000);
	assert_int_equal(r.details.busy, 250);
	assert_int_equal(r.details.pressure.cpu, 900);
	/* Two new jobs, whose guests have not reported yet, use the whole quota. */
	put(dir, "sys/fs/cgroup/cpu.stat", "usage_usec 500000\n");
	put(dir, "sys/fs/cgroup/mosixd.service/jobs/cpu.stat", "usage_usec 375000\n");
	jobs = (struct sample_of_jobs){.unreported = 2};
	sample_node_read(&n, 3 * SECOND, &jobs, &r);
	assert_int_equal(r.details.runnable, 2000);
	sample_node_close(&n);
	test_rmdir(dir);
}

/* The real machine gives plausible values. */
static void test_real_machine(void **state)
{
	const struct sample_of_jobs jobs = {0};
	struct sample_node_config c = {.root = "", .whole_machine = sample_node_is_whole()};
	struct sample_reading r;
	struct sample_node n;

	c.cpus = sample_node_affinity();
	assert_in_range(c.cpus, 1000, 8192000);
	assert_int_equal(sample_node_open(&n, &c), 0);
	sample_node_read(&n, SECOND, &jobs, &r);
	assert_in_range(r.cpus, 1, c.cpus);
	assert_in_range(r.mem_total, 16, UINT32_MAX);
	assert_in_range(r.mem_free, 0, r.mem_total);
	assert_in_range(r.details.swap_free, 0, r.details.swap_total);
	sample_node_close(&n);
}

static void test_speed(void **state)
{
	uint32_t a, b;

	a = speed_measure();
	b = speed_measure();
	assert_in_range(a, SPEED_MIN + 1, SPEED_MAX - 1);
	/* Two measurements roughly agree, whatever else runs on the machine. */
	assert_in_range(b, a / 2, a * 2);
}

/* One of 1,200 processes wants a CPU and gets half. A quarter of that is the work of MOSIX. */
static void test_crowded_container(void **state)
{
	const struct sample_of_jobs jobs = {0};
	char *dir = machine(), path[512], own[512];
	unsigned int scans = 0;
	struct sample_reading r;
	struct sample_node n;

	for (int pid = 101; pid < 1300; pid++) {
		char name[32];

		snprintf(name, sizeof(name), "proc/%d", pid);
		put(dir, name, "");
	}
	node_open(&n, dir, false, path);
	snprintf(own, sizeof(own), "%s/sys/fs/cgroup/mosixd.service", dir);
	n.config.own_cgroup = own;
	for (unsigned long long i = 0; i < 20; i++) {
		set_process(dir, 100, 500 * i, 500 * i);
		put_number(dir, "sys/fs/cgroup/cpu.stat", "usage_usec %llu\n", 500000 * i);
		put_number(dir, "sys/fs/cgroup/mosixd.service/cpu.stat", "usage_usec %llu\n",
			   125000 * i);
		sample_node_read(&n, (int64_t)(i + 1) * SECOND, &jobs, &r);
		scans += n.scan.samples == 0;
		if (scans < 2)
			continue;
		assert_int_equal(r.details.runnable, 1000);
		assert_int_equal(r.details.owner_tasks, 750);
	}
	assert_int_equal(scans, 5);
	sample_node_close(&n);
	test_rmdir(dir);
}

static void test_usable_swap(void **state)
{
	char *dir = machine(), path[512];
	struct sample_headroom h;
	struct sample_node n;

	node_open(&n, dir, true, path);
	put(dir, "proc/swaps",
	    "Filename Type Size Used Priority\n/swap\tfile\t2097152\t1048576\t-2\n");
	sample_node_headroom(&n, &h);
	assert_int_equal(h.swap_mib, 1024 - 2048 / 5);
	put(dir, "proc/swaps",
	    "Filename Type Size Used Priority\n/swap\tfile\t1048576\t524288\t-2\n"
	    "/dev/zram0\tpartition\t1048576\t524288\t100\n");
	sample_node_headroom(&n, &h);
	assert_int_equal(h.swap_mib, 512 - 1024 / 5);
	assert_int_equal(h.swap_percent, 50);
	sample_node_close(&n);
	test_rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_whole_machine), cmocka_unit_test(test_schedstat),
		cmocka_unit_test(test_container),     cmocka_unit_test(test_real_machine),
		cmocka_unit_test(test_speed),         cmocka_unit_test(test_crowded_container),
		cmocka_unit_test(test_usable_swap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
