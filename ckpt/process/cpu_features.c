/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads CPU features from /proc/cpuinfo and XCR0, and compares them. See cpu_features.h. */
#include "ckpt/process/cpu_features.h"

#include <cpuid.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/word_list.h"

#define CPUINFO_MAX (16u << 20)
#define XSAVE_LEAF 0xd /* of the instruction CPUID */
#define NAMED_MAX 8    /* most missing flags that a message names */

/*
 * The flags that stand for instructions of programs. All other flags describe the firmware, the
 * kernel or the hypervisor. Each kernel adds some of those, so only this list can be complete.
 */
static const char *const instruction_families[] = {"3dnow", "amx", "apx", "avx", "bmi",
						   "fma",   "mmx", "sse", NULL};
static const char *const instruction_flags[] = {
	"abm",       "ace2_en",     "ace_en",    "adx",       "aes",        "clflush", "clflushopt",
	"clwb",      "clzero",      "cmov",      "cmpccxadd", "cx16",       "cx8",     "f16c",
	"fpu",       "fsgsbase",    "fxsr",      "gfni",      "hle",        "lahf_lm", "lm",
	"lwp",       "misalignsse", "movbe",     "movdir64b", "movdiri",    "movrs",   "mpx",
	"mwaitx",    "ospke",       "pclmulqdq", "phe_en",    "pmm_en",     "pni",     "popcnt",
	"rdpid",     "rdpru",       "rdrand",    "rdseed",    "rdtscp",     "rng_en",  "rtm",
	"serialize", "sha512",      "sha_ni",    "sm3",       "sm4",        "ssse3",   "syscall",
	"tbm",       "tsc",         "tsxldtrk",  "vaes",      "vpclmulqdq", "waitpkg", "xgetbv1",
	"xop",       "xsave",       "xsavec",    "xsaveopt",  NULL};

static int compare_flags(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static bool is_instruction_flag(const char *flag)
{
	return word_list_has_prefix_of(instruction_families, flag) ||
	       word_list_has(instruction_flags, flag);
}

/* ------------------------------------------------------------------ reading */

uint64_t cpu_xcr0(void)
{
	unsigned int a, b, c, d;

	if (!__get_cpuid(1, &a, &b, &c, &d) || !(c & bit_OSXSAVE))
		return 0;
	__asm__ volatile("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
	return (uint64_t)d << 32 | a | TEST_NUMBER("node/more-registers", 0);
}

static uint32_t read_xsave_size(void)
{
	unsigned int a, b, c, d;

	if (cpu_xcr0() && __get_cpuid_count(XSAVE_LEAF, 0, &a, &b, &c, &d))
		return TEST_NUMBER("node/xsave-size", b);
	return 0;
}

void cpu_done(struct cpu *c)
{
	for (size_t i = 0; i < c->flag_count; i++)
		free(c->flags[i]);
	free(c->flags);
	memset(c, 0, sizeof(*c));
}

static void remove_duplicate_flags(struct cpu *c)
{
	size_t n = 0;

	for (size_t i = 0; i < c->flag_count; i++) {
		if (n && strcmp(c->flags[n - 1], c->flags[i]) == 0)
			free(c->flags[i]);
		else
			c->flags[n++] = c->flags[i];
	}
	c->flag_count = n;
}

static int parse_flags(struct cpu *ret, const char *line, size_t len)
{
	_cleanup_free_ char *copy = strndup(line, len);
	char *save = NULL;

	ret->flags = calloc(CPU_FLAGS_MAX, sizeof(*ret->flags));
	if (!copy || !ret->flags)
		return -ENOMEM;
	for (char *p = strtok_r(copy, " \t", &save); p; p = strtok_r(NULL, " \t", &save)) {
		if (ret->flag_count == CPU_FLAGS_MAX)
			return -EBADMSG;
		ret->flags[ret->flag_count] = strdup(p);
		if (!ret->flags[ret->flag_count])
			return -ENOMEM;
		ret->flag_count++;
	}
	qsort(ret->flags, ret->flag_count, sizeof(*ret->flags), compare_flags);
	remove_duplicate_flags(ret);
	return 0;
}

static bool has_flag(const struct cpu *c, const char *flag)
{
	return bsearch(&flag, c->flags, c->flag_count, sizeof(*c->flags), compare_flags);
}

static void intersect_flags(struct cpu *c, const struct cpu *with)
{
	size_t n = 0;

	for (size_t i = 0; i < c->flag_count; i++) {
		if (has_flag(with, c->flags[i]))
			c->flags[n++] = c->flags[i];
		else
			free(c->flags[i]);
	}
	c->flag_count = n;
}

/* Returns the value of the next "flags : …" line at or after @p, and its length; or NULL. */
static const char *find_flags(const char *p, size_t *ret_len)
{
	while (p) {
		if (strncmp(p, "flags\t", 6) == 0 && strchr(p, ':')) {
			p = strchr(p, ':') + 1;
			*ret_len = strcspn(p, "\n");
			return p;
		}
		p = strchr(p, '\n');
		if (p)
			p++;
	}
	return NULL;
}

int cpu_parse(struct cpu *ret, const char *cpuinfo)
{
	struct cpu all = {0};
	const char *first, *p;
	size_t first_len, len;
	int r;

	first = find_flags(cpuinfo, &first_len);
	if (!first)
		return -EBADMSG;
	r = parse_flags(&all, first, first_len);
	p = find_flags(first + first_len, &len);
	for (; r == 0 && p; p = find_flags(p + len, &len)) {
		struct cpu one = {0};

		if (len == first_len && memcmp(p, first, len) == 0)
			continue;
		r = parse_flags(&one, p, len);
		if (r == 0)
			intersect_flags(&all, &one);
		cpu_done(&one);
	}
	if (r < 0) {
		cpu_done(&all);
		return r;
	}
	*ret = all;
	return 0;
}

int cpu_read(struct cpu *ret)
{
	_cleanup_free_ char *text = NULL;
	int r;

	r = file_read_at(AT_FDCWD, "/proc/cpuinfo", CPUINFO_MAX, &text, NULL);
	if (r < 0)
		return r;
	r = cpu_parse(ret, text);
	if (r < 0)
		return r;
	ret->xfeatures = cpu_xcr0();
	ret->xsave_size = read_xsave_size();
	return 0;
}

/* ------------------------------------------------------------------ comparing */

size_t cpu_list_missing(const struct cpu *from, const struct cpu *to, char list[CPU_LIST_MAX])
{
	const size_t size = CPU_LIST_MAX;
	size_t missing = 0, len = 0;

	*list = '\0';
	for (size_t i = 0; i < from->flag_count; i++) {
		const char *f = from->flags[i];

		/* Most nodes have the same list, and each start compares it. */
		if (i < to->flag_count && strcmp(to->flags[i], f) == 0)
			continue;
		if (has_flag(to, f) || !is_instruction_flag(f))
			continue;
		if (missing < NAMED_MAX && len < size)
			len += (size_t)snprintf(list + len, size - len, "%s%.32s",
						missing ? ", " : "", f);
		missing++;
	}
	return missing;
}

bool cpu_has_same_registers(const struct cpu *a, const struct cpu *b)
{
	/* AMD and Intel place the same registers at different offsets, which shows in the size. */
	return a->xfeatures == b->xfeatures &&
	       (a->xsave_size == b->xsave_size || !a->xsave_size || !b->xsave_size);
}

bool cpu_is_suitable(const struct cpu *from, const struct cpu *to, const char *name, struct err *e)
{
	const uint64_t features = from->xfeatures & ~to->xfeatures;
	char list[CPU_LIST_MAX];
	const size_t missing = cpu_list_missing(from, to, list);

	if (missing > NAMED_MAX)
		err_set(e, -ENOTSUP,
			"The CPU of node %s lacks %zu features that the job may use (%s, ...): "
			"choose another node.",
			name, missing, list);
	else if (missing)
		err_set(e, -ENOTSUP,
			"The CPU of node %s lacks features that the job may use (%s): choose "
			"another node.",
			name, list);
	else if (features)
		err_set(e, -ENOTSUP,
			"Node %s does not save all CPU registers that the job may use (XCR0 lacks "
			"0x%llx): choose another node.",
			name, (unsigned long long)features);
	else if (to->xfeatures != from->xfeatures)
		err_set(e, -ENOTSUP,
			"The CPU of node %s has more registers than the job has room for (XCR0 "
			"adds 0x%llx): choose a node with the job's kind of CPU.",
			name, (unsigned long long)(to->xfeatures & ~from->xfeatures));
	else if (!cpu_has_same_registers(from, to))
		err_set(e, -ENOTSUP,
			"The CPU of node %s saves its registers in %u bytes, and the job expects "
			"%u: choose a node with the job's kind of CPU.",
			name, to->xsave_size, from->xsave_size);
	else
		return true;
	return false;
}
