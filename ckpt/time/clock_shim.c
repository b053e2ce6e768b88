/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leads the calls of a process to its shims, and writes their tables; see clock_shim.h. glibc and
 * the vDSO may need a shim each. All shims get the same table.
 */
#include "ckpt/time/clock_shim.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <unistd.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/shims.h"
#include "ckpt/process/tasks.h"
#include "ckpt/time/clock_shim_layout.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define OFFSETS_MAX ((SHIM_SIZE - SHIM_TABLE) / OFFSET_SIZE - 1)
#define FUNCTION_START 16 /* bytes in which glibc makes its call */
#define GLIBC_TID_PLACE 0x2d0
#define GLIBC_LIST_PLACE 0x2e0
#define MUSL_TID_PLACE 0x30

static_assert(sizeof(struct clock_offset) == OFFSET_SIZE &&
		      offsetof(struct clock_offset, words) == OFFSET_WORDS,
	      "as in clock_shim_code.S");

extern const uint8_t clock_shim_code[SHIM_SLOTS];

static const struct shim_kind clock_shim = {clock_shim_code, SHIM_CODE, SHIM_SLOTS,
					    SHIM_TABLE,      SHIM_SIZE, .leads_threads = true};

/* ------------------------------------------------------------------ calls */

static int patch_calls(struct shims *p)
{
	static struct shim_functions functions = {
		.size = FUNCTION_START,
		.list = {{"getrusage", SYS_getrusage}, {"times", SYS_times}},
	};
	const struct shim_search vdso = {p->vdso, p->vdso_size, SYS_clock_gettime};
	const int r = p->count ? 0 : shims_patch_glibc(p, &functions);
	const int e = shims_patch(p, &vdso, 1);

	return r < 0 ? r : e;
}

/* ------------------------------------------------------------------ tables */

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, OFFSET_WORDS);
}

static void add_offset(struct clock_offset *to, const struct clock_offset *more)
{
	const uint64_t second = to->call == SYS_getrusage ? 1000000 : 1000000000;

	for (size_t i = 0; i < ARRAY_SIZE(to->words); i++) {
		to->words[i] += more->words[i];
		if (i % 2 && to->call != SYS_times) {
			to->words[i - 1] += to->words[i] / second;
			to->words[i] %= second;
		}
	}
}

/* @list must be sorted. */
static int add_earlier_offsets(const struct shims *p, struct clock_offset *list, size_t count)
{
	_cleanup_free_ struct clock_offset *earlier = NULL;
	uint32_t n;

	if (shims_peek(p, p->list[0] + SHIM_COUNT, &n, sizeof(n)) < 0 || n > OFFSETS_MAX)
		return -EFAULT;
	earlier = calloc(n + 1, sizeof(*earlier));
	if (!earlier)
		return -ENOMEM;
	if (shims_peek(p, p->list[0] + SHIM_TABLE, earlier, n * sizeof(*earlier)) < 0)
		return -EFAULT;
	for (size_t i = 0; i < n; i++) {
		struct clock_offset *same =
			bsearch(&earlier[i], list, count, sizeof(*list), compare_keys);

		if (same)
			add_offset(same, &earlier[i]);
	}
	return 0;
}

void clock_shim_read_ticks(pid_t pid, uint64_t ret[4])
{
	_cleanup_fd_ int memory = proc_open(pid, "mem");
	struct shims p = {.kind = &clock_shim, .pid = pid, .memory = memory};
	struct clock_offset times = {.call = SYS_times};

	if (memory >= 0 && shims_find(&p) == 0 && p.count)
		(void)add_earlier_offsets(&p, &times, 1);
	memcpy(ret, times.words, sizeof(times.words));
}

static int lacks_own_data(void *unused, pid_t pid, pid_t tid)
{
	struct user_regs_struct regs = {0};

	return thread_get_regs(tid, &regs) == 0 && !regs.fs_base;
}

static int holds_tid(void *address, const struct proc_mapping *m)
{
	const uint64_t at = *(const uint64_t *)address;

	return m->writable && at >= m->start && at <= m->end - sizeof(pid_t);
}

/*
 * The process's data may not have arrived yet, so a static glibc is known by the address of its
 * robust futexes. In a program without a C library, musl's place holds no thread's ID, or is
 * no memory at all.
 */
static uint32_t find_tid_place(const struct shims *p)
{
	struct user_regs_struct regs = {0};
	uint64_t list, address;
	size_t len;

	if (tasks_each_thread_of(p->pid, lacks_own_data, NULL) ||
	    thread_get_regs(p->pid, &regs) < 0 ||
	    syscall(SYS_get_robust_list, p->pid, &list, &len) < 0)
		return 0;
	if (p->glibc || list == regs.fs_base + GLIBC_LIST_PLACE)
		return GLIBC_TID_PLACE;
	address = regs.fs_base + MUSL_TID_PLACE;
	return proc_maps_each(p->pid, holds_tid, &address) == 1 ? MUSL_TID_PLACE : 0;
}

/* For a shim that came with the process, the call proves that its table is private. */
static int wipe_table_on_fork(struct shims *p, uint64_t shim)
{
	struct injection in;
	int r = inject_begin_64(&in, *p->call_site, p->pid, PTRACE_O_EXITKILL);

	if (r < 0)
		return r;
	r = (int)inject_call(&in, SYS_madvise, (long)shim + SHIM_TABLE, SHIM_SIZE - SHIM_TABLE,
			     MADV_WIPEONFORK, 0);
	p->harm = inject_end(&in);
	return r;
}

static int write_table(const struct shims *p, uint64_t shim, uint32_t tid_place,
		       const struct clock_offset *list, size_t count)
{
	const struct clock_offset end = {0};
	struct {
		uint32_t generation, count, tid_place;
	} head;
	int r = shims_peek(p, shim + SHIM_GENERATION, &head, sizeof(head));

	if (r == 0)
		r = shims_poke(p, shim + SHIM_TABLE, list, count * sizeof(*list));
	if (r == 0)
		r = shims_poke(p, shim + SHIM_TABLE + count * sizeof(*list), &end, sizeof(end));
	if (r < 0)
		return r;
	head.generation++;
	head.count = (uint32_t)count;
	head.tid_place = tid_place;
	return shims_poke(p, shim + SHIM_GENERATION, &head, sizeof(head));
}

int clock_shim_add(pid_t pid, struct call_site site, struct clock_offset *list, size_t count)
{
	_cleanup_fd_ int memory = open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
	const size_t kept = MIN(count, OFFSETS_MAX);
	struct shims p = {&clock_shim, pid, memory, .call_site = &site};
	int r = memory < 0 ? -errno : shims_find(&p);
	uint32_t tid_place;

	qsort(list, kept, sizeof(*list), compare_keys);
	if (r == 0 && p.count)
		r = add_earlier_offsets(&p, list, kept);
	if (r < 0)
		return -r;
	/* The loader may have mapped only a part of glibc. The program has read no clock yet. */
	if (p.glibc && !p.count && lacks_own_data(NULL, pid, pid))
		return 0;
	tid_place = find_tid_place(&p);
	r = patch_calls(&p);
	for (size_t i = 0; p.harm == 0 && i < p.count; i++) {
		if (wipe_table_on_fork(&p, p.list[i]) < 0 ||
		    write_table(&p, p.list[i], tid_place, list, kept) < 0)
			r = -EFAULT;
	}
	if (p.harm < 0)
		return p.harm;
	return kept < count ? E2BIG : -r;
}
