/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads CPU features as programs do, from CPUID and XCR0, and compares them; see cpu_features.h.
 * /proc/cpuinfo would not do: the kernel hides flags there that programs still find.
 */
#include "ckpt/process/cpu_features.h"

#include <cpuid.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/fail_point.h"

#define NAMED_MAX 8 /* most missing flags that a message names */

#define XSAVE_LEAF 0xdu
#define XSAVE_LEGACY_SIZE 576u /* x87, SSE and the header */
#define AMD_LEAVES 0x80000000u
#define VIA_LEAVES 0xc0000000u
#define KERNEL_ALLOWS_FSGSBASE 0x2u /* in AT_HWCAP2 */

/* Some flags in records and checkpoints have this before their names. */
#define STORED_PREFIX "cqm:"
#define MAKER_PREFIX "maker:" /* of a flag that stands for no instruction */

enum cpuid_register { EAX, EBX, ECX, EDX };

/* The features that stand for instructions of programs. A new one raises MOSIX_PROTOCOL. */
static const struct feature {
	const char *name;
	uint32_t leaf;
	uint8_t subleaf, reg, bit;
	uint64_t sets; /* it is usable only if the kernel saves these registers */
} features[] = {
	{"fpu", 1, 0, EDX, 0, 0},
	{"tsc", 1, 0, EDX, 4, 0},
	{"cx8", 1, 0, EDX, 8, 0},
	{"cmov", 1, 0, EDX, 15, 0},
	{"clflush", 1, 0, EDX, 19, 0},
	{"mmx", 1, 0, EDX, 23, 0},
	{"fxsr", 1, 0, EDX, 24, 0},
	{"sse", 1, 0, EDX, 25, 0},
	{"sse2", 1, 0, EDX, 26, 0},
	{"pni", 1, 0, ECX, 0, 0},
	{"pclmulqdq", 1, 0, ECX, 1, 0},
	{"ssse3", 1, 0, ECX, 9, 0},
	{"fma", 1, 0, ECX, 12, XCR0_AVX},
	{"cx16", 1, 0, ECX, 13, 0},
	{"sse4_1", 1, 0, ECX, 19, 0},
	{"sse4_2", 1, 0, ECX, 20, 0},
	{"movbe", 1, 0, ECX, 22, 0},
	{"popcnt", 1, 0, ECX, 23, 0},
	{"aes", 1, 0, ECX, 25, 0},
	{"xsave", 1, 0, ECX, 26, XCR0_SSE},
	{"avx", 1, 0, ECX, 28, XCR0_AVX},
	{"f16c", 1, 0, ECX, 29, XCR0_AVX},
	{"rdrand", 1, 0, ECX, 30, 0},
	{"bmi1", 7, 0, EBX, 3, 0},
	{"hle", 7, 0, EBX, 4, 0},
	{"avx2", 7, 0, EBX, 5, XCR0_AVX},
	{"bmi2", 7, 0, EBX, 8, 0},
	{"rtm", 7, 0, EBX, 11, 0},
	{"mpx", 7, 0, EBX, 14, XCR0_MPX},
	{"avx512f", 7, 0, EBX, 16, XCR0_AVX512},
	{"avx512dq", 7, 0, EBX, 17, XCR0_AVX512},
	{"rdseed", 7, 0, EBX, 18, 0},
	{"adx", 7, 0, EBX, 19, 0},
	{"avx512ifma", 7, 0, EBX, 21, XCR0_AVX512},
	{"clflushopt", 7, 0, EBX, 23, 0},
	{"clwb", 7, 0, EBX, 24, 0},
	{"avx512pf", 7, 0, EBX, 26, XCR0_AVX512},
	{"avx512er", 7, 0, EBX, 27, XCR0_AVX512},
	{"avx512cd", 7, 0, EBX, 28, XCR0_AVX512},
	{"sha_ni", 7, 0, EBX, 29, 0},
	{"avx512bw", 7, 0, EBX, 30, XCR0_AVX512},
	{"avx512vl", 7, 0, EBX, 31, XCR0_AVX512},
	{"avx512vbmi", 7, 0, ECX, 1, XCR0_AVX512},
	{"ospke", 7, 0, ECX, 4, 0},
	{"waitpkg", 7, 0, ECX, 5, 0},
	{"avx512_vbmi2", 7, 0, ECX, 6, XCR0_AVX512},
	{"gfni", 7, 0, ECX, 8, 0},
	{"vaes", 7, 0, ECX, 9, XCR0_AVX},
	{"vpclmulqdq", 7, 0, ECX, 10, XCR0_AVX},
	{"avx512_vnni", 7, 0, ECX, 11, XCR0_AVX512},
	{"avx512_bitalg", 7, 0, ECX, 12, XCR0_AVX512},
	{"avx512_vpopcntdq", 7, 0, ECX, 14, XCR0_AVX512},
	{"rdpid", 7, 0, ECX, 22, 0},
	{"movdiri", 7, 0, ECX, 27, 0},
	{"movdir64b", 7, 0, ECX, 28, 0},
	{"avx512_4vnniw", 7, 0, EDX, 2, XCR0_AVX512},
	{"avx512_4fmaps", 7, 0, EDX, 3, XCR0_AVX512},
	{"avx512_vp2intersect", 7, 0, EDX, 8, XCR0_AVX512},
	{"serialize", 7, 0, EDX, 14, 0},
	{"tsxldtrk", 7, 0, EDX, 16, 0},
	{"amx_bf16", 7, 0, EDX, 22, XCR0_AMX},
	{"avx512_fp16", 7, 0, EDX, 23, XCR0_AVX512},
	{"amx_tile", 7, 0, EDX, 24, XCR0_AMX},
	{"amx_int8", 7, 0, EDX, 25, XCR0_AMX},
	{"sha512", 7, 1, EAX, 0, XCR0_AVX},
	{"sm3", 7, 1, EAX, 1, XCR0_AVX},
	{"sm4", 7, 1, EAX, 2, XCR0_AVX},
	{"rao_int", 7, 1, EAX, 3, 0},
	{"avx_vnni", 7, 1, EAX, 4, XCR0_AVX},
	{"avx512_bf16", 7, 1, EAX, 5, XCR0_AVX512},
	{"cmpccxadd", 7, 1, EAX, 7, 0},
	{"amx_fp16", 7, 1, EAX, 21, XCR0_AMX},
	{"avx_ifma", 7, 1, EAX, 23, XCR0_AVX},
	{"movrs", 7, 1, EAX, 31, 0},
	{"avx_vnni_int8", 7, 1, EDX, 4, XCR0_AVX},
	{"avx_ne_convert", 7, 1, EDX, 5, XCR0_AVX},
	{"amx_complex", 7, 1, EDX, 8, XCR0_AMX},
	{"avx_vnni_int16", 7, 1, EDX, 10, XCR0_AVX},
	{"avx10", 7, 1, EDX, 19, XCR0_AVX512},
	{"apx", 7, 1, EDX, 21, XCR0_APX},
	{"xsaveopt", XSAVE_LEAF, 1, EAX, 0, XCR0_SSE},
	{"xsavec", XSAVE_LEAF, 1, EAX, 1, XCR0_SSE},
	{"xgetbv1", XSAVE_LEAF, 1, EAX, 2, XCR0_SSE},
	{"lahf_lm", AMD_LEAVES + 1, 0, ECX, 0, 0},
	{"abm", AMD_LEAVES + 1, 0, ECX, 5, 0},
	{"sse4a", AMD_LEAVES + 1, 0, ECX, 6, 0},
	{"misalignsse", AMD_LEAVES + 1, 0, ECX, 7, 0},
	{"3dnowprefetch", AMD_LEAVES + 1, 0, ECX, 8, 0},
	{"xop", AMD_LEAVES + 1, 0, ECX, 11, XCR0_AVX},
	{"lwp", AMD_LEAVES + 1, 0, ECX, 15, 0},
	{"fma4", AMD_LEAVES + 1, 0, ECX, 16, XCR0_AVX},
	{"tbm", AMD_LEAVES + 1, 0, ECX, 21, 0},
	{"mwaitx", AMD_LEAVES + 1, 0, ECX, 29, 0},
	{"syscall", AMD_LEAVES + 1, 0, EDX, 11, 0},
	{"mmxext", AMD_LEAVES + 1, 0, EDX, 22, 0},
	{"rdtscp", AMD_LEAVES + 1, 0, EDX, 27, 0},
	{"lm", AMD_LEAVES + 1, 0, EDX, 29, 0},
	{"3dnowext", AMD_LEAVES + 1, 0, EDX, 30, 0},
	{"3dnow", AMD_LEAVES + 1, 0, EDX, 31, 0},
	{"clzero", AMD_LEAVES + 8, 0, EBX, 0, 0},
	{"rdpru", AMD_LEAVES + 8, 0, EBX, 4, 0},
	{"rng_en", VIA_LEAVES + 1, 0, EDX, 3, 0},
	{"ace_en", VIA_LEAVES + 1, 0, EDX, 7, 0},
	{"ace2_en", VIA_LEAVES + 1, 0, EDX, 9, 0},
	{"phe_en", VIA_LEAVES + 1, 0, EDX, 11, 0},
	{"pmm_en", VIA_LEAVES + 1, 0, EDX, 13, 0},
};

static int compare_flags(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* ------------------------------------------------------------------ this node */

/* Returns 0 for a leaf that the CPU lacks, for which it would repeat another one. */
static uint32_t read_cpuid(uint32_t leaf, uint32_t subleaf, enum cpuid_register reg)
{
	const uint32_t first = leaf & 0xffff0000;
	uint32_t v[4];

	__cpuid_count(first, 0, v[EAX], v[EBX], v[ECX], v[EDX]);
	if (leaf > v[EAX] || v[EAX] - first > 0xff)
		return 0;
	__cpuid_count(leaf, subleaf, v[EAX], v[EBX], v[ECX], v[EDX]);
	return v[reg];
}

/* A hypervisor takes long to answer CPUID, and these are asked while a job stands still. */
uint64_t cpu_xcr0(void)
{
	static uint32_t low, high;

	if (!low && read_cpuid(1, 0, ECX) & bit_OSXSAVE)
		__asm__ volatile("xgetbv" : "=a"(low), "=d"(high) : "c"(0));
	return (uint64_t)high << 32 | (low & ~TEST_NUMBER("node/fewer-registers", 0));
}

uint32_t cpu_xsave_size(void)
{
	static uint32_t size;

	if (!size && cpu_xcr0())
		size = read_cpuid(XSAVE_LEAF, 0, EBX);
	return TEST_NUMBER("node/xsave-size", size);
}

uint32_t cpu_xsave_size_for(uint64_t sets)
{
	static uint32_t ends[64];
	uint32_t size = XSAVE_LEGACY_SIZE;

	sets &= cpu_xcr0() & ~XCR0_SSE;
	for (uint32_t i = 0; i < ARRAY_SIZE(ends); i++) {
		if (!(sets >> i & 1))
			continue;
		if (!ends[i])
			ends[i] = read_cpuid(XSAVE_LEAF, i, EBX) + read_cpuid(XSAVE_LEAF, i, EAX);
		size = MAX(size, ends[i]);
	}
	return size;
}

/* All CPUs agree up to AVX. Behind it Intel leaves room for MPX and AMD does not. */
bool cpu_has_layout(uint64_t sets, uint32_t size)
{
	sets &= ~XCR0_MPX;
	if (sets & ~cpu_xcr0())
		return false;
	return !(sets & ~(XCR0_SSE | XCR0_AVX)) || cpu_xsave_size_for(sets) == size;
}

void cpu_done(struct cpu *c)
{
	for (size_t i = 0; i < c->flag_count; i++)
		free(c->flags[i]);
	free(c->flags);
	memset(c, 0, sizeof(*c));
}

static bool is_usable(const struct feature *f, uint64_t xcr0)
{
	if (strcmp(f->name, "popcnt") == 0 && TEST_NUMBER("node/fewer-instructions", 0))
		return false;
	/* AMD always has this one, and Linux names it even if a hypervisor does not. */
	if (strcmp(f->name, "3dnowprefetch") == 0 && read_cpuid(0, 0, EBX) == signature_AMD_ebx)
		return true;
	return !(f->sets & ~xcr0) && read_cpuid(f->leaf, f->subleaf, f->reg) >> f->bit & 1;
}

static const char *name_maker(void)
{
	const uint32_t first_letters = read_cpuid(0, 0, EBX);

	if (TEST_NUMBER("node/other-maker", 0) ||
	    (first_letters != signature_AMD_ebx && first_letters != signature_INTEL_ebx))
		return MAKER_PREFIX "other";
	return first_letters == signature_AMD_ebx ? MAKER_PREFIX "amd" : MAKER_PREFIX "intel";
}

/* Copies the union of two sorted lists to @ret. The caller releases @ret even on failure. */
static int merge_flags(char *const *a, size_t na, char *const *b, size_t nb, struct cpu *ret)
{
	ret->flags = calloc(na + nb + 1, sizeof(*ret->flags));
	if (!ret->flags)
		return -ENOMEM;
	for (size_t i = 0, k = 0; i < na || k < nb;) {
		int order = i == na ? 1 : -1;

		if (i < na && k < nb)
			order = strcmp(a[i], b[k]);
		ret->flags[ret->flag_count] = strdup(order <= 0 ? a[i] : b[k]);
		if (!ret->flags[ret->flag_count])
			return -ENOMEM;
		ret->flag_count++;
		i += order <= 0;
		k += order >= 0;
	}
	return 0;
}

int cpu_read(struct cpu *ret)
{
	struct cpu c = {.xfeatures = cpu_xcr0(),
			.xsave_size = cpu_xsave_size(),
			.registers = CPU_REGISTERS_ADAPTABLE};
	const char *names[ARRAY_SIZE(features) + 3];
	size_t count = 0;

	for (size_t i = 0; i < ARRAY_SIZE(features); i++)
		if (is_usable(&features[i], c.xfeatures))
			names[count++] = features[i].name;
	if (getauxval(AT_HWCAP2) & KERNEL_ALLOWS_FSGSBASE)
		names[count++] = "fsgsbase";
	names[count++] = name_maker();
	if (TEST_NUMBER("node/more-instructions", 0))
		names[count++] = "lwp"; /* which no current CPU has */
	qsort(names, count, sizeof(*names), compare_flags);
	if (merge_flags((char *const *)names, count, NULL, 0, &c) < 0) {
		cpu_done(&c);
		return -ENOMEM;
	}
	*ret = c;
	return 0;
}

/* ------------------------------------------------------------------ any node or job */

struct cpu cpu_of_node(const Mosix__NodeInfo *info)
{
	return (struct cpu){
		.xfeatures = info->xfeatures,
		.xsave_size = info->xsave_size,
		.registers = info->adapts_registers ? CPU_REGISTERS_ADAPTABLE : CPU_REGISTERS_FIXED,
		.flags = info->cpu_flags,
		.flag_count = info->n_cpu_flags,
	};
}

static bool has_flag(const struct cpu *c, const char *flag)
{
	return c->flag_count &&
	       bsearch(&flag, c->flags, c->flag_count, sizeof(*c->flags), compare_flags);
}

static enum cpu_registers registers_after(const struct cpu *job, const struct cpu *node)
{
	if (!job->flag_count || node->registers == CPU_REGISTERS_FIXED)
		return node->registers;
	if (job->registers == CPU_REGISTERS_ADAPTABLE && !cpu_has_same_registers(job, node))
		return CPU_REGISTERS_ADAPTED;
	return job->registers;
}

int cpu_add_node(struct cpu *job, const struct cpu *node)
{
	struct cpu sum = {
		.xfeatures = (job->xfeatures & ~XCR0_MPX) | node->xfeatures,
		.xsave_size = node->xsave_size ? node->xsave_size : job->xsave_size,
		.registers = registers_after(job, node),
	};

	if (node->flag_count > CPU_FLAGS_MAX)
		return -EPROTO;
	if (merge_flags(job->flags, job->flag_count, node->flags, node->flag_count, &sum) < 0) {
		cpu_done(&sum);
		return -ENOMEM;
	}
	cpu_done(job);
	*job = sum;
	return 0;
}

static const char *without_prefix(const char *flag)
{
	return strncmp(flag, STORED_PREFIX, strlen(STORED_PREFIX)) == 0
		       ? flag + strlen(STORED_PREFIX)
		       : flag;
}

/* True if a program on @from may use instructions of @flag. Stored lists have other flags too. */
static bool is_instruction_flag(const char *flag, const struct cpu *from)
{
	for (size_t i = 0; i < ARRAY_SIZE(features); i++) {
		const uint64_t sets = features[i].sets;

		/*
		 * Any CPU takes the instructions of MPX, and ignores them unless MPX is on.
		 * A stored list may name instructions whose registers are off.
		 */
		if (strcmp(features[i].name, flag) == 0)
			return sets != XCR0_MPX && !(from->xfeatures && sets & ~from->xfeatures);
	}
	return strcmp(flag, "fsgsbase") == 0;
}

size_t cpu_list_missing(const struct cpu *from, const struct cpu *to, char list[CPU_LIST_MAX])
{
	const size_t size = CPU_LIST_MAX;
	size_t missing = 0, len = 0;

	*list = '\0';
	for (size_t i = 0; i < from->flag_count; i++) {
		const char *f = without_prefix(from->flags[i]);

		/* Most nodes have the same list, and each start compares it. */
		if (i < to->flag_count && strcmp(to->flags[i], f) == 0)
			continue;
		if (has_flag(to, f) || !is_instruction_flag(f, from))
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

bool cpu_knows_maker(const struct cpu *job, const struct cpu *node)
{
	bool has_any = false;

	for (size_t i = 0; i < job->flag_count; i++) {
		if (strncmp(job->flags[i], MAKER_PREFIX, strlen(MAKER_PREFIX)) != 0)
			continue;
		if (has_flag(node, job->flags[i]))
			return true;
		has_any = true;
	}
	return !has_any;
}

static bool has_suitable_registers(const struct cpu *from, const struct cpu *to, const char *name,
				   struct err *e)
{
	const uint64_t lacked = from->xfeatures & ~to->xfeatures & ~XCR0_MPX;
	const bool is_same = cpu_has_same_registers(from, to);

	if (lacked)
		err_set(e, -ENOTSUP,
			"Node %s does not save all CPU registers that the job may use (XCR0 lacks "
			"0x%llx): choose another node.",
			name, (unsigned long long)lacked);
	else if (from->registers == CPU_REGISTERS_FIXED && !is_same)
		err_because(
			e, -ENOTSUP, CAUSE_REGISTERS,
			"The CPU of node %s saves other registers (XCR0 0x%llx, %u bytes), and the "
			"job has run under a MOSIX that is too old for that: " CPU_OWN_KIND ".",
			name, (unsigned long long)to->xfeatures, to->xsave_size);
	else
		return true;
	return false;
}

bool cpu_is_suitable(const struct cpu *from, const struct cpu *to, const char *name, struct err *e)
{
	char list[CPU_LIST_MAX];
	const size_t missing = cpu_list_missing(from, to, list);

	if (!missing)
		return has_suitable_registers(from, to, name, e);
	if (missing > NAMED_MAX)
		err_set(e, -ENOTSUP,
			"The CPU of node %s lacks %zu features that the job may use (%s, ...): "
			"choose another node.",
			name, missing, list);
	else
		err_set(e, -ENOTSUP,
			"The CPU of node %s lacks features that the job may use (%s): choose "
			"another node.",
			name, list);
	return false;
}

bool cpu_is_same_kind(const struct cpu *a, const struct cpu *b)
{
	return cpu_is_suitable(a, b, "", NULL) && cpu_is_suitable(b, a, "", NULL);
}
