/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how pinned threads get the CPUs of made-up nodes. */
#include <sys/stat.h>

#include "ckpt/state/pins.h"
#include "common/array.h"
#include "policy/random.h"
#include "test/unit/harness.h"

static struct cpu_topology node;
static struct pins_load load;
static struct cpu_mask masks[64];

static void write_below(const char *dir, const char *name, const char *text)
{
	char path[256];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	for (char *slash = path + strlen(dir); (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		(void)mkdir(path, 0700);
	}
	test_write(path, text);
}

/* Reads a sysfs with 16 CPUs, in which the sibling of a CPU differs in the bit @sibling. */
static void make_node(unsigned int sibling, const char *first_numa, const char *second_numa,
		      const char *allowed)
{
	const struct cpu_mask cpus = cpu_mask_from_list(allowed);
	char *dir = test_mkdir(), name[64], text[16];

	for (unsigned int cpu = 0; cpu < 16; cpu++) {
		snprintf(name, sizeof(name), "cpu/cpu%u/topology/thread_siblings_list", cpu);
		snprintf(text, sizeof(text), "%u,%u\n", cpu & ~sibling, cpu | sibling);
		write_below(dir, name, text);
	}
	write_below(dir, "node/online", "0,2\n");
	write_below(dir, "node/node0/cpulist", first_numa);
	write_below(dir, "node/node2/cpulist", second_numa);
	cpu_topology_read(&node, dir, &cpus);
	memset(&load, 0, sizeof(load));
	test_rmdir(dir);
}

/* @threads has a list of CPUs for each thread. */
static size_t parse(const char *threads, struct cpu_mask *ret)
{
	size_t count = 0;

	for (const char *p = threads; *p; p += strspn(p, " ")) {
		ret[count++] = cpu_mask_from_list(p);
		p += strcspn(p, " ");
	}
	return count;
}

/* The job then stays on the node. */
static void check(const char *before, const char *after)
{
	struct cpu_mask wanted[ARRAY_SIZE(masks)];
	const size_t count = parse(before, masks);

	assert_int_equal(pins_translate(masks, count, &node, &load), 0);
	assert_int_equal(parse(after, wanted), count);
	assert_memory_equal(masks, wanted, count * sizeof(*masks));
	for (size_t i = 0; i < count; i++)
		pins_load_add(&load, &node.cpus, &masks[i]);
}

static void test_cores(void **state)
{
	const struct cpu_mask four = cpu_mask_from_list("0-1,4095,4096-99999999999\n");

	make_node(8, "0-15", "", "0-15");
	assert_int_equal(cpu_topology_cores(&node), 8);
	make_node(8, "0-15", "", "0-7");
	assert_int_equal(cpu_topology_cores(&node), 8);
	make_node(1, "0-15", "", "1-7");
	assert_int_equal(cpu_topology_cores(&node), 4);
	cpu_topology_read(&node, "/nonexistent", &four);
	assert_int_equal(cpu_topology_cores(&node), 3);
}

static void test_free_numbers_stay(void **state)
{
	make_node(8, "0-3,8-11", "4-7,12-15", "0-15");
	check("5 2 2 7 0,8", "5 2 2 7 0,8");
}

static void test_whole_cores_first(void **state)
{
	make_node(1, "0-15", "", "0-15");
	check("0 1 2 3", "0 2 4 6");
}

static void test_jobs_do_not_pile_up(void **state)
{
	make_node(8, "0-15", "", "0-15");
	check("0 1 2 3", "0 1 2 3");
	check("0 1 2 3", "4 5 6 7");
	check("0 1 2 3", "8 9 10 11");
	check("0 1 2 3", "12 13 14 15");
}

static void test_one_numa_node(void **state)
{
	make_node(8, "0,2,4,6,8,10,12,14", "1,3,5,7,9,11,13,15", "0-15");
	check("100 101 102 103 104", "0 2 4 6 1");
}

static void test_allowed_cpus(void **state)
{
	make_node(8, "0-15", "", "4-5,12");
	check("0 1 2", "4 5 12");
}

/* As with OMP_PLACES=cores. */
static void test_threads_keep_their_cores(void **state)
{
	make_node(1, "0-15", "", "0-15");
	check("64,128 65,129 66,130", "0-1 2-3 4-5");
}

static void test_smaller_node(void **state)
{
	make_node(8, "0-15", "", "0-3");
	check("64-127 128-191", "0,2 1,3");
	assert_int_equal(pins_translate(masks, parse("0 1 2 3 4", masks), &node, &load), -ENOSPC);
	assert_true(cpu_mask_has(&masks[4], 4));
	/* These could keep five CPUs busy, and would not get them back on a larger node. */
	assert_int_equal(pins_translate(masks, parse("0-7 0-7 0-7 0-7 0-7", masks), &node, &load),
			 -ENOSPC);
}

static bool is_apart(const struct cpu_mask *a, const struct cpu_mask *b)
{
	const struct cpu_mask both = cpu_mask_and(a, b);

	return !cpu_mask_size(&both);
}

static void test_random_pins(void **state)
{
	struct cpu_mask old[6];
	unsigned int translated = 0;
	struct random r;

	make_node(8, "0-15", "", "2-13");
	random_seed(&r, 1);
	for (int round = 0; round < 500; round++) {
		memset(old, 0, sizeof(old));
		for (size_t i = 0; i < ARRAY_SIZE(old); i++)
			for (uint32_t n = random_below(&r, 7); n > 0; n--)
				cpu_mask_add(&old[i], 130 * random_below(&r, 32));
		memcpy(masks, old, sizeof(old));
		if (pins_translate(masks, ARRAY_SIZE(old), &node, &load) < 0)
			continue;
		translated++;
		for (size_t i = 0; i < ARRAY_SIZE(old); i++) {
			assert_true(cpu_mask_covers(&node.cpus, &masks[i]));
			for (size_t k = 0; k < ARRAY_SIZE(old); k++)
				assert_int_equal(is_apart(&masks[i], &masks[k]),
						 is_apart(&old[i], &old[k]));
		}
	}
	assert_in_range(translated, 100, 499);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_cores),
		cmocka_unit_test(test_free_numbers_stay),
		cmocka_unit_test(test_whole_cores_first),
		cmocka_unit_test(test_jobs_do_not_pile_up),
		cmocka_unit_test(test_one_numa_node),
		cmocka_unit_test(test_allowed_cpus),
		cmocka_unit_test(test_threads_keep_their_cores),
		cmocka_unit_test(test_smaller_node),
		cmocka_unit_test(test_random_pins),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
