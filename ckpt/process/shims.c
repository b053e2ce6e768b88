/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds or makes the shims of a process, and leads its calls there; see shims.h. */
#include "ckpt/process/shims.h"

#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <unistd.h>

#include "ckpt/process/elf_symbol.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/pack.h"
#include "common/system/proc_maps.h"

#define REACH (UINT64_C(1) << 30)
#define STACK_GAP_MIN (UINT64_C(64) << 20)
#define SEARCH_MAX 16384
#define SLOT_SIZE 32
#define BATCH_MAX 96
#define MAGIC_OF_ALL "MOSIX " /* begins that of each kind */
/* With these, the kernel does not merge a shim with the code of a just-in-time compiler. */
#define UNUSUAL_FLAGS (MAP_NORESERVE | MAP_STACK)

#define OP_MOV_EAX 0xb8
#define OP_JMP "\xe9"
#define OP_LEA_RCX "\x48\x8d\x0d"
#define LOAD_SIXTH_ARGUMENT "\x4c\x8b\x4c\x24\x08" /* mov 8(%rsp), %r9 */
#define LOAD_FROM_STACK "\x48\x8b\x44\x24" /* mov OFFSET(%rsp), %rax, without its last byte */
#define JMP_LEN 5                          /* those and `mov $NUMBER, %eax` are as long */

struct site {
	uint64_t address, slot;
	uint8_t code[SHIM_SITE_MAX];
	size_t len; /* without the `syscall` */
};

/* Sites that are patched together, so that the slots of their shim are read and written once. */
struct batch {
	uint64_t shim;
	uint8_t page[PAGE_SIZE];   /* the first of that shim */
	size_t new_start, new_end; /* of the slots that it lacks yet */
	struct site sites[BATCH_MAX];
	size_t count;
	uint64_t read_at; /* of the code that was last searched, with the rest of its page */
	size_t read_len;
	uint8_t read[SEARCH_MAX + PAGE_SIZE];
};

int shims_peek(const struct shims *s, uint64_t address, void *ret, size_t len)
{
	return pread(s->memory, ret, len, (off_t)address) == (ssize_t)len ? 0 : -EFAULT;
}

/* No word reaches into the next page, which may be absent. */
static int poke_words(pid_t tid, uint64_t address, const uint8_t *data, size_t len)
{
	for (size_t done = 0, n; done < len; done += n) {
		long word = 0;
		const uint64_t first = address + done;
		const uint64_t at = MIN(first, (first | ~PAGE_MASK) + 1 - sizeof(word));

		n = MIN(len - done, at + sizeof(word) - first);
		if (n < sizeof(word) && syscall(SYS_ptrace, PTRACE_PEEKDATA, tid, at, &word) < 0)
			return -EIO;
		memcpy((uint8_t *)&word + (first - at), data + done, n);
		if (ptrace(PTRACE_POKEDATA, tid, at, word) < 0)
			return -EIO;
	}
	return 0;
}

static int poke_file(const struct shims *s, uint64_t address, const void *data, size_t len)
{
	const int r = FAIL_POINT("ckpt/proc-mem");

	return r < 0 ? r : fd_pwrite_full(s->memory, data, len, address);
}

/* With proc_mem.force_override=never, even a tracer cannot use the file for read-only pages. */
int shims_poke(const struct shims *s, uint64_t address, const void *data, size_t len)
{
	int r = FAIL_POINT("ckpt/poke");

	if (r < 0)
		return r;
	r = poke_file(s, address, data, len);
	return r == -EIO ? poke_words(s->pid, address, data, len) : r;
}

static uint64_t distance(uint64_t a, uint64_t b)
{
	return a > b ? a - b : b - a;
}

/* ------------------------------------------------------------------ shims */

bool shims_has_magic(const struct shims *s, uint64_t address)
{
	char magic[SHIM_MAGIC_LEN];

	return shims_peek(s, address, magic, sizeof(magic)) == 0 &&
	       memcmp(magic, s->kind->code, sizeof(magic)) == 0;
}

/* The table may be a mapping of its own, and the kernel may merge a shim with its neighbours. */
static void note_shim(struct shims *s, const struct proc_mapping *m)
{
	const uint64_t size = m->end - m->start, table = s->kind->table;
	char magic[SHIM_MAGIC_LEN];

	if (size < table || shims_peek(s, m->start, magic, sizeof(magic)) < 0 ||
	    memcmp(magic, MAGIC_OF_ALL, strlen(MAGIC_OF_ALL)) != 0)
		return;
	if (memcmp(magic, s->kind->code, sizeof(magic)) == 0) {
		if (size == table || size >= s->kind->size)
			s->list[s->count++] = m->start;
	} else if (shims_has_magic(s, m->end - table)) {
		s->list[s->count++] = m->end - table;
	} else {
		s->end_of_other = m->end;
	}
}

static bool is_glibc(const struct proc_mapping *m)
{
	const char *name = strrchr(m->name, '/');

	return name && (strstr(name, "/libc.so.6") || strstr(name, "/libc-2."));
}

static bool is_loader(const struct proc_mapping *m)
{
	const char *name = strrchr(m->name, '/');

	return name && (strstr(name, "/ld-linux") || strstr(name, "/ld-2."));
}

static int note_mapping(void *arg, const struct proc_mapping *m)
{
	struct shims *s = arg;

	if (m->shared || m->writable)
		return 0;
	if (is_glibc(m) && !m->offset)
		s->glibc_head = m->start;
	if (is_glibc(m) && m->executable) {
		s->glibc = s->glibc_head;
		s->glibc_code = m->start;
		s->glibc_code_end = m->end;
		s->glibc_inode = m->inode;
	}
	if (is_loader(m) && m->executable) {
		s->loader_code = m->start;
		s->loader_code_end = m->end;
		s->loader_inode = m->inode;
	}
	if (strcmp(m->name, "[vdso]") == 0) {
		s->vdso = m->start;
		s->vdso_size = m->end - m->start;
	} else if (s->kind && m->executable && !*m->name && s->count < SHIMS_MAX) {
		note_shim(s, m);
	}
	return 0;
}

int shims_find(struct shims *s)
{
	return proc_maps_each(s->pid, note_mapping, s);
}

int shims_adopt(struct shims *s, uint64_t address)
{
	const int r = s->count < SHIMS_MAX ? shims_poke(s, address, s->kind->code, s->kind->slots)
					   : -ENOSPC;

	if (r == 0)
		s->list[s->count++] = address;
	return r;
}

struct gap_search {
	uint64_t size, near, end_of_other, best;
	uint64_t start; /* of the gap that follows the last mapping; 0 if that may grow */
};

/*
 * Leaves a free page on each side, so that an overrun of a neighbour still faults. But two shims
 * share a mapping if they can, so that the process gains as few as possible.
 */
static int note_gap(void *arg, const struct proc_mapping *m)
{
	struct gap_search *s = arg;
	const uint64_t size = strcmp(m->name, "[stack]") ? s->size + 2 * PAGE_SIZE : STACK_GAP_MIN;
	const bool fits = s->start && m->start - s->start >= size;

	if (fits && s->start == s->end_of_other && distance(s->start, s->near) < REACH) {
		s->best = s->start;
		return 1;
	}
	if (fits && (!s->best || distance(s->start, s->near) < distance(s->best, s->near)))
		s->best = s->start + PAGE_SIZE;
	s->start = strcmp(m->name, "[heap]") ? m->end : 0;
	return 0;
}

static int make_shim(struct shims *s, uint64_t near)
{
	struct gap_search gap = {s->kind->size, near, .end_of_other = s->end_of_other};
	struct injection in;
	long at;
	int r = proc_maps_each(s->pid, note_gap, &gap);

	if (r < 0)
		return r;
	if (!gap.best || distance(gap.best, near) >= REACH || s->count == SHIMS_MAX)
		return -ENOSPC;
	r = inject_begin_64(&in, *s->call_site, s->pid, PTRACE_O_EXITKILL);
	if (r < 0)
		return r;
	at = inject_call(&in, SYS_mmap, (long)gap.best, s->kind->size, PROT_READ | PROT_EXEC,
			 MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE | UNUSUAL_FLAGS);
	r = at < 0 ? (int)at : shims_adopt(s, gap.best);
	if (r < 0 && at >= 0)
		(void)inject_call(&in, SYS_munmap, at, s->kind->size, 0, 0);
	s->harm = inject_end(&in);
	return s->harm < 0 ? s->harm : r;
}

uint64_t shims_find_near(const struct shims *s, uint64_t address)
{
	for (size_t i = 0; i < s->count; i++)
		if (distance(s->list[i], address) < REACH)
			return s->list[i];
	return 0;
}

static int shim_near(struct shims *s, uint64_t address, uint64_t *ret)
{
	int r = 0;

	if (!shims_find_near(s, address))
		r = s->call_site ? make_shim(s, address) : -ENOSPC;
	*ret = shims_find_near(s, address);
	return r;
}

/* ------------------------------------------------------------------ sites */

/* Returns the length of a ModR/M byte with what follows it, or 0 for an address without a base. */
static size_t operand_length(const uint8_t *code)
{
	const unsigned int mode = code[0] >> 6, has_index = mode != 3 && (code[0] & 7) == 4;
	const unsigned int base = (has_index ? code[1] : code[0]) & 7;

	if (mode == 0 && base == 5)
		return 0;
	return 1 + has_index + (mode == 1) + (mode == 2 ? sizeof(uint32_t) : 0);
}

/*
 * Returns the length of the instruction at @code, which has four bytes, if it is one of those that
 * load a call's arguments and work at any address: mov, movsxd, cmov, lea, xor or cmp. Otherwise
 * returns 0.
 */
static size_t load_length(const uint8_t *code)
{
	const size_t prefix = (code[0] & 0xf0) == 0x40;
	const uint8_t op = code[prefix];
	size_t len = 0;

	if ((op & 0xf8) == OP_MOV_EAX && !(prefix && code[0] & 8))
		len = sizeof(uint32_t);
	else if (op == 0x89 || op == 0x8b || op == 0x63 || op == 0x8d || op == 0x31 || op == 0x39)
		len = operand_length(code + prefix + 1);
	else if (op == 0x0f && (code[prefix + 1] & 0xf0) == 0x40 && code[prefix + 2] >= 0xc0)
		len = 2; /* between registers */
	return len ? prefix + 1 + len : 0;
}

/* With this prefix, the same bytes would load another register. */
static bool is_prefixed(const uint8_t *code)
{
	return code[-1] == 0x41;
}

int shims_call_at(const uint8_t *code)
{
	if (code[0] == OP_MOV_EAX && !le_get16(code + 3))
		return le_get16(code + 1);
	if (memcmp(code, LOAD_SIXTH_ARGUMENT, JMP_LEN) == 0)
		return SHIM_CALL_OF_ANY;
	return memcmp(code, LOAD_FROM_STACK, JMP_LEN - 1) == 0 ? SHIM_CALL_ON_STACK : SHIM_NO_CALL;
}

/* Returns the length of the site of the system call @call at @code, or 0 if none begins there. */
static size_t site_length(const uint8_t *code, size_t room, int call)
{
	size_t len = JMP_LEN, step = 1;

	if (room < JMP_LEN || shims_call_at(code) != call)
		return 0;
	for (; step && len <= SHIM_SITE_MAX && len + SYSCALL_INSN_LEN <= room; len += step) {
		if (code[len] == 0x0f && code[len + 1] == 0x05)
			return len;
		step = len + 4 <= room ? load_length(code + len) : 0;
	}
	return 0;
}

uint64_t shims_find_site(const struct shims *s, uint64_t end, int call)
{
	uint8_t code[1 + SHIM_SITE_MAX + SYSCALL_INSN_LEN];
	const uint64_t start = end - sizeof(code);

	if (shims_peek(s, start, code, sizeof(code)) < 0)
		return 0;
	for (size_t len = JMP_LEN; len <= SHIM_SITE_MAX; len++) {
		const size_t at = 1 + SHIM_SITE_MAX - len;

		if (site_length(code + at, sizeof(code) - at, call) == len &&
		    !is_prefixed(code + at))
			return start + at;
	}
	return 0;
}

/* Appends @opcode, and the distance from its end to @target. @out will lie at @address. */
static void put_relative(struct packer *out, uint64_t address, const char *opcode, uint64_t target)
{
	pack_raw(out, opcode, strlen(opcode));
	pack_u32(out, (uint32_t)(target - (address + out->len + sizeof(uint32_t))));
}

/* Sets site->slot. A slot never changes, because a thread may stand in it. */
static int find_slot(const struct shims *s, struct batch *b, struct site *site)
{
	for (size_t at = s->kind->slots; at < sizeof(b->page); at += SLOT_SIZE) {
		uint8_t wanted[SLOT_SIZE] = {0};
		struct packer out = packer_on(wanted, sizeof(wanted));

		if (b->page[at] && memcmp(b->page + at, site->code, site->len) != 0)
			continue;
		site->slot = b->shim + at;
		pack_raw(&out, site->code, site->len);
		put_relative(&out, site->slot, OP_LEA_RCX,
			     site->address + site->len + SYSCALL_INSN_LEN);
		put_relative(&out, site->slot, OP_JMP, b->shim + s->kind->entry);
		if (memcmp(b->page + at, wanted, sizeof(wanted)) == 0)
			return 0;
		if (b->page[at])
			continue;
		memcpy(b->page + at, wanted, sizeof(wanted));
		b->new_start = b->new_end ? b->new_start : at;
		b->new_end = at + sizeof(wanted);
		return 0;
	}
	return -ENOSPC;
}

static int lead_to_slot(void *batch, pid_t pid, pid_t tid)
{
	const struct batch *b = batch;
	struct user_regs_struct regs = {0};

	if (thread_get_regs(tid, &regs) < 0)
		return 0;
	for (const struct site *s = b->sites; s < b->sites + b->count; s++) {
		if (regs.rip > s->address && regs.rip <= s->address + s->len) {
			regs.rip += s->slot - s->address;
			return thread_set_regs(tid, &regs);
		}
	}
	return 0;
}

static int write_jump(const struct shims *s, const struct site *site)
{
	uint8_t jump[JMP_LEN];
	struct packer out = packer_on(jump, sizeof(jump));
	int r = 0;

	/* Copy both pages of a jump first, so that it cannot be written in part. */
	if (site->address % PAGE_SIZE > PAGE_SIZE - JMP_LEN)
		r = shims_poke(s, site->address, site->code, JMP_LEN);
	put_relative(&out, site->address, OP_JMP, site->slot);
	return r < 0 ? r : shims_poke(s, site->address, jump, sizeof(jump));
}

/* Writes the jumps of the first sites at once if they lie in one page. Returns how many, or 0. */
static size_t write_near_jumps(const struct shims *s, const struct site *sites, size_t count)
{
	const uint64_t start = sites->address, end = (start | ~PAGE_MASK) + 1;
	uint8_t code[PAGE_SIZE];
	size_t n = 0, len = 0;

	for (; n < count && sites[n].address >= start + len && sites[n].address + JMP_LEN <= end;
	     n++)
		len = sites[n].address + JMP_LEN - start;
	if (n < 2 || shims_peek(s, start, code, len) < 0)
		return 0;
	for (const struct site *site = sites; site < sites + n; site++) {
		struct packer out = packer_on(code + (site->address - start), JMP_LEN);

		put_relative(&out, site->address, OP_JMP, site->slot);
	}
	return poke_file(s, start, code, len) == 0 ? n : 0;
}

static int first_error(int a, int b)
{
	return b < 0 && (a == 0 || a == -ENOEXEC) ? b : a;
}

/* Leaves the batch empty. */
static int write_batch(const struct shims *s, struct batch *b)
{
	int r = shims_poke(s, b->shim + b->new_start, b->page + b->new_start,
			   b->new_end - b->new_start);

	if (r < 0)
		b->count = 0;
	for (size_t i = 0, n; i < b->count; i += MAX(n, 1)) {
		n = write_near_jumps(s, b->sites + i, b->count - i);
		if (!n)
			r = first_error(r, write_jump(s, &b->sites[i]));
	}
	if (b->count && s->kind->leads_threads)
		r = first_error(r, tasks_each_thread_of(s->pid, lead_to_slot, b));
	b->shim = b->count = b->new_start = b->new_end = 0;
	return r;
}

static int add_site(struct shims *s, struct batch *b, struct site site)
{
	uint64_t shim;
	int r = shim_near(s, site.address, &shim);

	if (r == 0 && (shim != b->shim || b->count == BATCH_MAX)) {
		r = write_batch(s, b);
		if (r == 0)
			r = shims_peek(s, shim, b->page, sizeof(b->page));
		b->shim = r < 0 ? 0 : shim;
	}
	if (r == 0)
		r = find_slot(s, b, &site);
	if (r == 0)
		b->sites[b->count++] = site;
	return r;
}

/* Returns NULL if the code cannot be read. The next search often lies in the same page. */
static const uint8_t *read_code(const struct shims *s, struct batch *b,
				const struct shim_search *search)
{
	const uint64_t end = search->address + search->size;

	if (!search->address || !search->size || search->size > SEARCH_MAX)
		return NULL;
	if (search->address < b->read_at || end > b->read_at + b->read_len) {
		b->read_at = search->address;
		b->read_len = roundup(end, PAGE_SIZE) - b->read_at;
		if (shims_peek(s, b->read_at, b->read, b->read_len) < 0)
			b->read_len = 0;
	}
	return b->read_len ? b->read + (search->address - b->read_at) : NULL;
}

static int add_sites(struct shims *s, struct batch *b, const struct shim_search *search)
{
	const uint8_t *code = read_code(s, b, search);
	int r = -ENOEXEC;

	if (!code)
		return r;
	for (const uint8_t *at = code, *end = code + search->size; at < end; at++) {
		struct site site = {.address = search->address + (uint64_t)(at - code),
				    .len = site_length(at, (size_t)(end - at), search->call)};

		if (!site.len || (at > code && is_prefixed(at)))
			continue;
		memcpy(site.code, at, site.len);
		r = add_site(s, b, site);
		if (r < 0)
			break;
	}
	return r;
}

int shims_patch(struct shims *s, const struct shim_search *list, size_t count)
{
	struct batch b = {0};
	int r = 0;

	for (size_t i = 0; s->harm == 0 && i < count; i++)
		r = first_error(r, add_sites(s, &b, &list[i]));
	return first_error(r, write_batch(s, &b));
}

/* ------------------------------------------------------------------ glibc */

/* Most processes have the same glibc, and a search for a site is safe at any address. */
static void find_functions(const struct shims *s, struct shim_functions *f)
{
	const uint64_t code_size = s->glibc_code_end - s->glibc_code;
	bool is_whole = false; /* the loader may have mapped only a part of it */

	if (f->inode == s->glibc_inode && f->code_size == code_size)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(f->list) && f->list[i].name; i++) {
		const uint64_t at = elf_symbol(s->memory, s->glibc, f->list[i].name);
		const bool is_code = at >= s->glibc_code && at <= s->glibc_code_end - f->size;

		f->places[i] = is_code ? at - s->glibc : 0;
		is_whole |= is_code;
	}
	f->inode = is_whole ? s->glibc_inode : 0;
	f->code_size = code_size;
}

int shims_patch_glibc(struct shims *s, struct shim_functions *f)
{
	struct shim_search list[ARRAY_SIZE(f->list)];
	size_t n = 0;

	if (!s->glibc)
		return 0;
	find_functions(s, f);
	for (; n < ARRAY_SIZE(list) && f->list[n].name; n++)
		list[n] = (struct shim_search){f->places[n] ? s->glibc + f->places[n] : 0, f->size,
					       f->list[n].call};
	return shims_patch(s, list, n);
}
