/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the features that we read from CPUID, and the check that the CPU of a node suits a job. */
#include "ckpt/process/cpu_features.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "test/unit/harness.h"

static int compare(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static struct cpu parse(const char *flags)
{
	_cleanup_free_ char *text = strdup(flags);
	struct cpu c = {.flags = calloc(CPU_FLAGS_MAX, sizeof(char *))};
	char *rest = NULL;

	for (char *f = strtok_r(text, " ", &rest); f; f = strtok_r(NULL, " ", &rest))
		c.flags[c.flag_count++] = strdup(f);
	qsort(c.flags, c.flag_count, sizeof(char *), compare);
	return c;
}

static bool subset(const char *from, const char *to, struct err *e)
{
	struct cpu a = parse(from), b = parse(to);
	const bool yes = cpu_is_suitable(&a, &b, "n2", e);

	cpu_done(&a);
	cpu_done(&b);
	return yes;
}

static void test_subset(void **state)
{
	struct err e = {0};

	assert_true(subset("fpu sse", "sse fpu avx", &e));
	assert_true(subset("", "fpu", &e));
	assert_string_equal(e.text, "");
	assert_false(subset("fpu avx2 sse", "fpu sse", &e));
	assert_non_null(strstr(e.text, "n2"));
	assert_non_null(strstr(e.text, "(avx2)"));
}

static void test_invisible(void **state)
{
	assert_true(subset("fpu smep vmx hypervisor cqm_llc hwp_epp acpi xtpr smap aperfmperf",
			   "fpu", NULL));
	assert_true(subset("fpu cmp_legacy cr8_legacy rapl sev_snp sgx sme up wbnoinvd xsaveerptr",
			   "fpu", NULL));
	assert_true(subset("fpu flag_of_a_later_kernel", "fpu", NULL));
	assert_false(subset("fpu avx512_bf16", "fpu", NULL));
	assert_false(subset("fpu xsavec", "fpu", NULL));
	assert_false(subset("fpu rtm", "fpu", NULL));
}

static void test_many_missing(void **state)
{
	struct err e;

	assert_false(subset("abm adx aes avx avx2 bmi1 bmi2 f16c fma xop", "fpu", &e));
	assert_non_null(strstr(e.text, "lacks 10 features"));
	assert_non_null(strstr(e.text, "abm, adx"));
	assert_null(strstr(e.text, "xop"));
}

static void test_stored_prefix(void **state)
{
	struct err e;

	assert_false(subset("cqm:avx_ifma cqm:cpuid", "fpu", &e));
	assert_non_null(strstr(e.text, "(avx_ifma)"));
	assert_true(subset("cqm:avx_ifma cqm:cpuid fpu", "avx_ifma fpu", NULL));
}

/* The record of an older release must suit the very machine on which it was made. */
static void test_flags_that_only_linux_shows(void **state)
{
	struct cpu old = parse("avx avx512bw"), own = parse("avx");

	old.xfeatures = own.xfeatures = XCR0_SSE | XCR0_AVX;
	assert_true(cpu_is_suitable(&old, &own, "n2", NULL));
	old.xfeatures = own.xfeatures = XCR0_SSE | XCR0_AVX | XCR0_AVX512;
	assert_false(cpu_is_suitable(&old, &own, "n2", NULL));
	cpu_done(&old);
	cpu_done(&own);
}

#define ADAPTABLE .registers = CPU_REGISTERS_ADAPTABLE
static const struct cpu haswell = {.xfeatures = 0x7, .xsave_size = 832, ADAPTABLE},
			skylake = {.xfeatures = 0x2ff, .xsave_size = 2696, ADAPTABLE},
			icelake = {.xfeatures = 0x2e7, .xsave_size = 2696, ADAPTABLE},
			zen4 = {.xfeatures = 0x2e7, .xsave_size = 2440, ADAPTABLE};

static struct cpu older(struct cpu c)
{
	c.registers = CPU_REGISTERS_FIXED;
	return c;
}

static bool suits(struct cpu from, struct cpu to)
{
	return cpu_is_suitable(&from, &to, "n2", NULL);
}

static void test_registers(void **state)
{
	struct err e;

	assert_true(suits(haswell, zen4));
	assert_true(suits(skylake, zen4));
	assert_true(cpu_is_same_kind(&icelake, &zen4));
	assert_true(subset("fpu mpx", "fpu", NULL));
	assert_false(cpu_is_suitable(&zen4, &haswell, "n2", &e));
	assert_non_null(strstr(e.text, "XCR0 lacks 0x2e0"));
}

static void test_older_releases(void **state)
{
	const struct cpu without_size = {.xfeatures = 0x2e7};

	assert_false(suits(older(haswell), zen4));
	assert_false(suits(older(skylake), icelake));
	assert_true(suits(older(zen4), zen4));
	assert_true(cpu_is_same_kind(&without_size, &icelake));
}

static void add_node(struct cpu *job, struct cpu node, const char *flag)
{
	node.flags = (char **)&flag;
	node.flag_count = 1;
	assert_int_equal(cpu_add_node(job, &node), 0);
}

static void test_way_of_a_job(void **state)
{
	struct cpu job = {0};

	add_node(&job, skylake, "smep");
	add_node(&job, skylake, "smap");
	assert_int_equal(job.flag_count, 2);
	add_node(&job, zen4, "smep");
	assert_true(cpu_has_same_registers(&job, &zen4));
	assert_true(suits(job, icelake));
	assert_int_equal(job.registers, CPU_REGISTERS_ADAPTED);
	cpu_done(&job);

	add_node(&job, older(haswell), "smep");
	add_node(&job, haswell, "smep");
	assert_false(suits(job, zen4));
	cpu_done(&job);
}

static void test_layout(void **state)
{
	assert_true(cpu_has_layout(cpu_xcr0(), cpu_xsave_size_for(cpu_xcr0() & ~XCR0_MPX)));
	assert_true(cpu_has_layout(XCR0_SSE | XCR0_MPX, 1088));
	assert_false(cpu_has_layout(XCR0_SSE | XCR0_AVX512, 2000));
	assert_int_equal(cpu_xsave_size_for(~UINT64_C(0)), cpu_xsave_size());
}

/* A stored list from the same CPU may have these flags. The kernel may hide some. */
static void test_covers_cpuinfo(void **state)
{
	_cleanup_free_ char *text = NULL;
	struct cpu old, own;
	char list[CPU_LIST_MAX], *line;

	assert_int_equal(file_read_at(AT_FDCWD, "/proc/cpuinfo", 16u << 20, &text, NULL), 0);
	line = strchr(strstr(text, "\nflags"), ':') + 1;
	line[strcspn(line, "\n")] = '\0';
	old = parse(line);
	assert_int_equal(cpu_read(&own), 0);
	cpu_list_missing(&old, &own, list);
	assert_string_equal(list, "");
	if (cpu_list_missing(&own, &old, list))
		print_message("this kernel hides %s\n", list);
	cpu_done(&old);
	cpu_done(&own);
}

static void test_here(void **state)
{
	struct cpu c = {0};

	assert_int_equal(cpu_read(&c), 0);
	assert_true(c.flag_count > 0);
	for (size_t i = 1; i < c.flag_count; i++)
		assert_true(strcmp(c.flags[i - 1], c.flags[i]) < 0);
	assert_true(cpu_is_suitable(&c, &c, "here", NULL));
	cpu_done(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_subset),
		cmocka_unit_test(test_invisible),
		cmocka_unit_test(test_many_missing),
		cmocka_unit_test(test_registers),
		cmocka_unit_test(test_stored_prefix),
		cmocka_unit_test(test_flags_that_only_linux_shows),
		cmocka_unit_test(test_older_releases),
		cmocka_unit_test(test_way_of_a_job),
		cmocka_unit_test(test_layout),
		cmocka_unit_test(test_covers_cpuinfo),
		cmocka_unit_test(test_here),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
