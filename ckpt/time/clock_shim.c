/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds or makes the shims of a process, and leads its calls there; see clock_shim.h. A jump
 * reaches 2 GiB, so glibc and the vDSO may need a shim each. All shims get the same table.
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

#include "ckpt/process/elf_symbol.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/time/clock_shim_layout.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/pack.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define SHIMS_MAX 8
#define OFFSETS_MAX ((SHIM_SIZE - SHIM_TABLE) / OFFSET_SIZE - 1)
#define REACH (UINT64_C(1) << 30)
#define STACK_GAP_MIN (UINT64_C(64) << 20)
#define VDSO_MAX 16384
#define FUNCTION_START 16 /* bytes in which glibc makes its call */
#define SITE_MAX 16
#define GLIBC_TID_PLACE 0x2d0
#define GLIBC_LIST_PLACE 0x2e0
#define MUSL_TID_PLACE 0x30
/* With these, the kernel does not merge a shim with the code of a just-in-time compiler. */
#define UNUSUAL_FLAGS (MAP_NORESERVE | MAP_STACK)

#define OP_MOV_EAX 0xb8
#define OP_JMP "\xe9"
#define OP_LEA_RCX "\x48\x8d\x0d"
#define JMP_LEN 5 /* `mov $NUMBER, %eax` is as long */

_Static_assert(sizeof(struct clock_offset) == OFFSET_SIZE &&
		       offsetof(struct clock_offset, words) == OFFSET_WORDS,
	       "as in clock_shim_code.S");

extern const uint8_t clock_shim_code[SHIM_SLOTS];

struct process {
	pid_t pid;
	int memory;
	uint64_t glibc_head; /* the latest mapping of its first page; it may be mere data */
	uint64_t glibc, glibc_code, glibc_code_end;
	uint64_t vdso, vdso_size;
	uint64_t shims[SHIMS_MAX];
	size_t shim_count;
	uint32_t tid_place;
	int harm; /* a negative errno if the process must not run */
};

/* The instructions from `mov $NUMBER, %eax` up to a `syscall`. */
struct site {
	uint64_t address, slot;
	const uint8_t *code;
	size_t len;
};

static int peek(const struct process *p, uint64_t address, void *ret, size_t len)
{
	return pread(p->memory, ret, len, (off_t)address) == (ssize_t)len ? 0 : -EFAULT;
}

static int poke(const struct process *p, uint64_t address, const void *data, size_t len)
{
	return fd_pwrite_full(p->memory, data, len, address);
}

static uint64_t distance(uint64_t a, uint64_t b)
{
	return a > b ? a - b : b - a;
}

/* ------------------------------------------------------------------ shims */

static bool is_shim(const struct process *p, const struct proc_mapping *m)
{
	char magic[SHIM_GENERATION];

	/* The table is a mapping of its own, unless criu has lost its flag. */
	return !*m->name && (m->end - m->start == SHIM_TABLE || m->end - m->start == SHIM_SIZE) &&
	       peek(p, m->start, magic, sizeof(magic)) == 0 &&
	       memcmp(magic, clock_shim_code, sizeof(magic)) == 0;
}

static bool is_glibc(const struct proc_mapping *m)
{
	const char *name = strrchr(m->name, '/');

	return name && (strstr(name, "/libc.so.6") || strstr(name, "/libc-2."));
}

static int note_mapping(void *arg, const struct proc_mapping *m)
{
	struct process *p = arg;

	if (m->shared || m->writable)
		return 0;
	if (is_glibc(m) && !m->offset)
		p->glibc_head = m->start;
	if (is_glibc(m) && m->executable) {
		p->glibc = p->glibc_head;
		p->glibc_code = m->start;
		p->glibc_code_end = m->end;
	}
	if (strcmp(m->name, "[vdso]") == 0) {
		p->vdso = m->start;
		p->vdso_size = m->end - m->start;
	} else if (m->executable && p->shim_count < SHIMS_MAX && is_shim(p, m)) {
		p->shims[p->shim_count++] = m->start;
	}
	return 0;
}

struct gap_search {
	uint64_t near, best;
	uint64_t start; /* of the gap that follows the last mapping; 0 if that may grow */
};

/* Leaves a free page on each side, so that an overrun of a neighbour still faults. */
static int note_gap(void *arg, const struct proc_mapping *m)
{
	const uint64_t size =
		strcmp(m->name, "[stack]") ? SHIM_SIZE + 2 * PAGE_SIZE : STACK_GAP_MIN;
	struct gap_search *s = arg;

	if (s->start && m->start - s->start >= size &&
	    (!s->best || distance(s->start, s->near) < distance(s->best, s->near)))
		s->best = s->start + PAGE_SIZE;
	s->start = strcmp(m->name, "[heap]") ? m->end : 0;
	return 0;
}

static int make_shim(struct process *p, uint64_t near)
{
	struct gap_search gap = {.near = near};
	struct injection in;
	long at;
	int r = proc_maps_each(p->pid, note_gap, &gap);

	if (r < 0)
		return r;
	if (!gap.best || distance(gap.best, near) >= REACH || p->shim_count == SHIMS_MAX)
		return -ENOSPC;
	r = inject_begin(&in, p->pid, p->pid, PTRACE_O_EXITKILL);
	if (r < 0)
		return r;
	at = inject_call(&in, SYS_mmap, (long)gap.best, SHIM_SIZE, PROT_READ | PROT_EXEC,
			 MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE | UNUSUAL_FLAGS);
	r = at < 0 ? (int)at : poke(p, gap.best, clock_shim_code, sizeof(clock_shim_code));
	if (r == 0)
		p->shims[p->shim_count++] = gap.best;
	else if (at >= 0)
		(void)inject_call(&in, SYS_munmap, at, SHIM_SIZE, 0, 0);
	p->harm = inject_end(&in);
	return p->harm < 0 ? p->harm : r;
}

static int shim_near(struct process *p, uint64_t address, uint64_t *ret)
{
	size_t i = 0;
	int r = 0;

	while (i < p->shim_count && distance(p->shims[i], address) >= REACH)
		i++;
	if (i == p->shim_count)
		r = make_shim(p, address);
	*ret = r < 0 ? 0 : p->shims[i];
	return r;
}

/* ------------------------------------------------------------------ calls */

/* Returns the length of the move between two registers at @code, which has three bytes; or 0. */
static size_t register_move_length(const uint8_t *code)
{
	const size_t prefix = (code[0] & 0xf0) == 0x40;
	const uint8_t op = code[prefix], operands = code[prefix + 1];

	return (op == 0x89 || op == 0x63) && operands >= 0xc0 ? prefix + 2 : 0;
}

/* Returns the length of the site of the system call @call at @code, or 0 if none begins there. */
static size_t site_length(const uint8_t *code, size_t room, uint8_t call)
{
	const uint8_t mov[JMP_LEN] = {OP_MOV_EAX, call};
	size_t len = JMP_LEN, step = 1;

	if (room < JMP_LEN || memcmp(code, mov, JMP_LEN) != 0)
		return 0;
	for (; step && len <= SITE_MAX && len + 3 <= room; len += step) {
		if (code[len] == 0x0f && code[len + 1] == 0x05)
			return len;
		step = register_move_length(code + len);
	}
	return 0;
}

/* Appends @opcode, and the distance from its end to @target. @out will lie at @address. */
static void put_relative(struct packer *out, uint64_t address, const char *opcode, uint64_t target)
{
	pack_raw(out, opcode, strlen(opcode));
	pack_u32(out, (uint32_t)(target - (address + out->len + sizeof(uint32_t))));
}

/* Sets s->slot. A slot never changes, because a thread may stand in it. */
static int find_slot(const struct process *p, uint64_t shim, struct site *s)
{
	for (s->slot = shim + SHIM_SLOTS; s->slot < shim + SHIM_TABLE; s->slot += SHIM_SLOT_SIZE) {
		uint8_t wanted[SHIM_SLOT_SIZE] = {0}, found[SHIM_SLOT_SIZE];
		struct packer out = packer_on(wanted, sizeof(wanted));

		pack_raw(&out, s->code, s->len);
		put_relative(&out, s->slot, OP_LEA_RCX, s->address + s->len + SYSCALL_INSN_LEN);
		put_relative(&out, s->slot, OP_JMP, shim + SHIM_CODE);
		if (peek(p, s->slot, found, sizeof(found)) < 0)
			return -EFAULT;
		if (!found[0] || memcmp(found, wanted, sizeof(wanted)) == 0)
			return poke(p, s->slot, wanted, sizeof(wanted));
	}
	return -ENOSPC;
}

/* A thread that is past the new jump would read its clock without the offset. */
static int lead_to_slot(void *site, pid_t pid, pid_t tid)
{
	const struct site *s = site;
	struct user_regs_struct regs = {0};

	if (thread_get_regs(tid, &regs) < 0 || regs.rip <= s->address ||
	    regs.rip > s->address + s->len)
		return 0;
	regs.rip += s->slot - s->address;
	return thread_set_regs(tid, &regs);
}

static int patch_site(struct process *p, struct site *s)
{
	uint8_t jump[JMP_LEN];
	struct packer out = packer_on(jump, sizeof(jump));
	uint64_t shim;
	int r = shim_near(p, s->address, &shim);

	if (r == 0)
		r = find_slot(p, shim, s);
	/* The jump may span two pages. Copy both first, so that it cannot be written in part. */
	if (r == 0)
		r = poke(p, s->address, s->code, JMP_LEN);
	if (r < 0)
		return r;
	put_relative(&out, s->address, OP_JMP, s->slot);
	p->harm = poke(p, s->address, jump, sizeof(jump));
	return p->harm < 0 ? p->harm : tasks_each_thread_of(p->pid, lead_to_slot, s);
}

/* Patches each site of @call in @size bytes at @address. Returns -ENOEXEC if there is none. */
static int patch_sites(struct process *p, uint64_t address, size_t size, uint8_t call)
{
	uint8_t code[VDSO_MAX];
	int r = -ENOEXEC;

	if (!address || size > sizeof(code) || peek(p, address, code, size) < 0)
		return r;
	for (size_t i = 0; i < size && (r == 0 || r == -ENOEXEC); i++) {
		struct site s = {address + i, 0, code + i, site_length(code + i, size - i, call)};

		if (s.len)
			r = patch_site(p, &s);
	}
	return r;
}

static int patch_function(struct process *p, const char *name, uint8_t call)
{
	const uint64_t address = elf_symbol(p->memory, p->glibc, name);

	if (address < p->glibc_code || address > p->glibc_code_end - FUNCTION_START)
		return -ENOEXEC;
	return patch_sites(p, address, FUNCTION_START, call);
}

static int patch_calls(struct process *p)
{
	int r = 0, e;

	if (!p->shim_count && p->glibc) {
		r = patch_function(p, "getrusage", SYS_getrusage);
		if (r == 0)
			r = patch_function(p, "times", SYS_times);
	}
	e = p->harm < 0 ? p->harm : patch_sites(p, p->vdso, p->vdso_size, SYS_clock_gettime);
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
static int add_earlier_offsets(const struct process *p, struct clock_offset *list, size_t count)
{
	_cleanup_free_ struct clock_offset *earlier = NULL;
	uint32_t n;

	if (peek(p, p->shims[0] + SHIM_COUNT, &n, sizeof(n)) < 0 || n > OFFSETS_MAX)
		return -EFAULT;
	earlier = calloc(n + 1, sizeof(*earlier));
	if (!earlier)
		return -ENOMEM;
	if (peek(p, p->shims[0] + SHIM_TABLE, earlier, n * sizeof(*earlier)) < 0)
		return -EFAULT;
	for (size_t i = 0; i < n; i++) {
		struct clock_offset *same =
			bsearch(&earlier[i], list, count, sizeof(*list), compare_keys);

		if (same)
			add_offset(same, &earlier[i]);
	}
	return 0;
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
static uint32_t find_tid_place(const struct process *p)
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
static int wipe_table_on_fork(struct process *p, uint64_t shim)
{
	struct injection in;
	int r = inject_begin(&in, p->pid, p->pid, PTRACE_O_EXITKILL);

	if (r < 0)
		return r;
	r = (int)inject_call(&in, SYS_madvise, (long)shim + SHIM_TABLE, SHIM_SIZE - SHIM_TABLE,
			     MADV_WIPEONFORK, 0);
	p->harm = inject_end(&in);
	return r;
}

static int write_table(const struct process *p, uint64_t shim, const struct clock_offset *list,
		       size_t count)
{
	const struct clock_offset end = {0};
	struct {
		uint32_t generation, count, tid_place;
	} head;
	int r = peek(p, shim + SHIM_GENERATION, &head, sizeof(head));

	if (r == 0)
		r = poke(p, shim + SHIM_TABLE, list, count * sizeof(*list));
	if (r == 0)
		r = poke(p, shim + SHIM_TABLE + count * sizeof(*list), &end, sizeof(end));
	if (r < 0)
		return r;
	head.generation++;
	head.count = (uint32_t)count;
	head.tid_place = p->tid_place;
	return poke(p, shim + SHIM_GENERATION, &head, sizeof(head));
}

int clock_shim_add(pid_t pid, struct clock_offset *list, size_t count)
{
	_cleanup_fd_ int memory = open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
	const size_t kept = MIN(count, OFFSETS_MAX);
	struct process p = {.pid = pid, .memory = memory};
	int r = memory < 0 ? -errno : proc_maps_each(pid, note_mapping, &p);

	qsort(list, kept, sizeof(*list), compare_keys);
	if (r == 0 && p.shim_count)
		r = add_earlier_offsets(&p, list, kept);
	if (r < 0)
		return -r;
	/* The loader may have mapped only a part of glibc. The program has read no clock yet. */
	if (p.glibc && !p.shim_count && lacks_own_data(NULL, pid, pid))
		return 0;
	p.tid_place = find_tid_place(&p);
	r = patch_calls(&p);
	for (size_t i = 0; p.harm == 0 && i < p.shim_count; i++) {
		if (wipe_table_on_fork(&p, p.shims[i]) < 0 ||
		    write_table(&p, p.shims[i], list, kept) < 0)
			r = -EFAULT;
	}
	if (p.harm < 0)
		return p.harm;
	return kept < count ? E2BIG : -r;
}
