/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches the code and the stacks of a process, and enlarges its sizes; see register_areas.h. All
 * that it reads is hostile, and it writes only to the process itself.
 */
#include "ckpt/state/register_areas.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/auxv.h>
#include <sys/param.h>
#include <sys/user.h>
#include <unistd.h>

#include "ckpt/process/cpu_features.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/shims.h"
#include "ckpt/process/tasks.h"
#include "ckpt/state/register_code.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/safe_text.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define PIECE_BYTES (UINT64_C(1) << 20)
#define STACK_BYTES (UINT64_C(8) << 20) /* searched above a stack pointer */
#define SEARCH_MS 120000                /* for a whole job */
#define KNOWN_FILES_MAX 2048
#define PROCESS_TRAMPOLINES_MAX 64
#define STACKS_MAX 4 /* of one thread */
#define WORD sizeof(uint64_t)

/* In an XSAVE area. */
#define AREA_ALIGN 64u
#define AREA_KERNEL_BYTES 464u /* struct _fpx_sw_bytes */
#define AREA_HEADER 512u       /* XSTATE_BV and XCOMP_BV */
#define AREA_MIN 576u
#define AREA_AVX_BYTES 256u /* the upper halves, from AREA_MIN on */
#define AREA_MAX (64u << 10)
#define COMPACTED (UINT64_C(1) << 63)
#define TILE_DATA (UINT64_C(1) << 18)

/* A signal frame's mcontext_t, with the pointer to the area, lies within these bytes below it. */
#define CONTEXT_REACH 512u

#define LINK_MAP_SELF 0x28u /* l_real */
#define LOADER_FACTS_REACH 1024u

struct known_file {
	dev_t dev;
	uint64_t inode, offset, size;
	struct register_code code;
};

struct register_areas {
	struct register_change change;
	struct known_file *files;
	size_t file_count, file_capacity;
	int64_t deadline_ms;
	uint64_t buffer[STACK_BYTES / WORD];
};

struct range {
	uint64_t start, end;
};

/* A trampoline of the process, with addresses for its places. */
struct site {
	struct trampoline at;
	uint64_t size;
};

struct visit {
	struct register_areas *a;
	struct err *e;
	pid_t pid;
	int memory;
	struct site sites[PROCESS_TRAMPOLINES_MAX];
	size_t site_count;
	struct range *writable; /* in ascending order */
	size_t writable_count, writable_capacity;
	struct range main_stack;
};

/* Some words of a stack, in the buffer. */
struct stack {
	uint64_t start;
	const uint64_t *words;
	size_t count;
	uint64_t interrupted; /* a stack pointer outside of these, from a signal frame; or 0 */
};

struct register_areas *register_areas_new(const struct register_change *change)
{
	struct register_areas *a = calloc(1, sizeof(*a));

	if (!a)
		return NULL;
	a->change = *change;
	a->deadline_ms = clock_ms() + SEARCH_MS;
	return a;
}

void register_areas_freep(struct register_areas **a)
{
	if (*a)
		free((*a)->files);
	free(steal_ptr(*a));
}

static int refuse(const struct visit *v, const char *what, bool may_pass)
{
	pid_t inner = 0;

	(void)proc_ns_pid(v->pid, &inner);
	return err_because(
		v->e, -ENOTSUP, CAUSE_REGISTERS,
		"the CPU of the destination saves other registers, and process %d of the job "
		"%s: %s" CPU_OWN_KIND,
		(int)inner, what, may_pass ? "try again, or " : "");
}

static int refuse_code(const struct visit *v, const struct proc_mapping *m, const char *does)
{
	const char *slash = strrchr(m->name, '/');
	char what[200];

	snprintf(what, sizeof(what), "has code in %.80s that %s", slash ? slash + 1 : "its memory",
		 does);
	return refuse(v, text_make_safe(what), false);
}

static bool peek(const struct visit *v, uint64_t address, void *ret, size_t len)
{
	return pread(v->memory, ret, len, (off_t)address) == (ssize_t)len;
}

static int poke(const struct visit *v, uint64_t address, uint64_t value)
{
	const struct shims process = {.pid = v->pid, .memory = v->memory};

	return shims_poke(&process, address, &value, WORD);
}

/* Returns how many bytes the buffer has got, or a negative errno. */
static ssize_t fill_buffer(const struct visit *v, uint64_t address, uint64_t len)
{
	struct register_areas *a = v->a;
	const int r = a->change.progress ? a->change.progress(a->change.arg) : 0;

	if (r < 0)
		return r;
	if (clock_ms() > a->deadline_ms)
		return refuse(v, "has more code and stacks than can be searched in time", false);
	return MAX(pread(v->memory, a->buffer, len, (off_t)address), 0);
}

/* ------------------------------------------------------------------ code */

static int search_mapping(const struct visit *v, const struct proc_mapping *m,
			  struct register_code *ret)
{
	const uint64_t size = m->end - m->start;

	for (uint64_t at = 0; at < size && !ret->has_other_xsave; at += PIECE_BYTES) {
		const uint64_t first = at ? at - REGISTER_CODE_MARGIN : 0;
		const struct code_piece piece = {
			.bytes = (const uint8_t *)v->a->buffer,
			.len = MIN(size, at + PIECE_BYTES + REGISTER_CODE_MARGIN) - first,
			.from = at - first,
			.to = MIN(size, at + PIECE_BYTES) - first,
			.place = first,
		};
		const ssize_t got = fill_buffer(v, m->start + first, piece.len);

		if (got < 0)
			return (int)got;
		if ((size_t)got != piece.len)
			return refuse_code(v, m, "cannot be read");
		register_code_search(&piece, ret);
	}
	return 0;
}

static int find_code(const struct visit *v, const struct proc_mapping *m, struct register_code *ret)
{
	struct register_areas *a = v->a;
	const bool is_file = m->inode && !m->writable;
	const uint64_t size = m->end - m->start;
	int r;

	for (size_t i = 0; is_file && i < a->file_count; i++) {
		const struct known_file *f = &a->files[i];

		if (f->dev == m->dev && f->inode == m->inode && f->offset == m->offset &&
		    f->size == size) {
			*ret = f->code;
			return 0;
		}
	}
	r = search_mapping(v, m, ret);
	if (r < 0 || !is_file || a->file_count == KNOWN_FILES_MAX)
		return r;
	return ARRAY_APPEND(a->files, a->file_capacity, a->file_count,
			    (struct known_file){m->dev, m->inode, m->offset, size, *ret});
}

/* The size is 0 in a loader that has not measured the CPU. */
static bool add_site(struct visit *v, uint64_t base, const struct trampoline *t)
{
	struct site s = {.at = *t};

	s.at.begin += base;
	s.at.end += base;
	s.at.size_word += base;
	if (v->site_count == ARRAY_SIZE(v->sites) || !peek(v, s.at.size_word, &s.size, WORD) ||
	    s.size % AREA_ALIGN || s.size > AREA_MAX || (s.size && s.size < AREA_MIN))
		return false;
	v->sites[v->site_count++] = s;
	return true;
}

static int visit_mapping(void *arg, const struct proc_mapping *m)
{
	struct visit *v = arg;
	const struct range range = {m->start, m->end};
	struct register_code code = {0};
	int r;

	if (strcmp(m->name, "[stack]") == 0)
		v->main_stack = range;
	if (m->writable &&
	    ARRAY_APPEND(v->writable, v->writable_capacity, v->writable_count, range) < 0)
		return -ENOMEM;
	if (!m->executable || strcmp(m->name, "[vsyscall]") == 0 ||
	    strcmp(m->name, "[uprobes]") == 0)
		return 0;
	r = find_code(v, m, &code);
	if (r < 0)
		return r;
	for (size_t i = 0; i < code.count; i++)
		code.has_other_xsave |= !add_site(v, m->start, &code.trampolines[i]);
	if (code.has_other_xsave)
		return refuse_code(v, m, "saves them itself (XSAVE)");
	/* An executable stack has that number in its own signal frames. */
	if (code.reads_signal_frames && !m->writable && v->a->change.shifts_sets)
		return refuse_code(v, m, "looks for them in signal frames");
	return 0;
}

/* ------------------------------------------------------------------ stacks */

static const struct site *find_site(const struct visit *v, uint64_t address)
{
	for (const struct site *s = v->sites; s < v->sites + v->site_count; s++)
		if (address >= s->at.begin && address <= s->at.end)
			return s;
	return NULL;
}

static int refuse_trampoline(const struct visit *v)
{
	return refuse(v, "is just saving them in the dynamic loader", true);
}

/*
 * The PLT has pushed a link map, which points to itself. The function that was bound soon
 * overwrites it, whereas the rest of the frame may stay for long.
 */
static bool is_binding(const struct visit *v, const struct site *s, uint64_t frame)
{
	uint64_t above[AREA_ALIGN / WORD + 2], self;

	if (!peek(v, frame + s->size, above, sizeof(above)))
		return true;
	for (size_t i = 0; i < ARRAY_SIZE(above); i++)
		if (peek(v, above[i] + LINK_MAP_SELF, &self, WORD) && self == above[i])
			return true;
	return false;
}

/*
 * Checks what may be the frame of a trampoline that has called a function. The compacted format is
 * the same on all CPUs, but XRSTOR faults if it names registers that the CPU lacks.
 */
static int check_trampoline_frame(const struct visit *v, const struct site *s, uint64_t frame)
{
	struct {
		uint64_t used, format;
	} h;

	if (!peek(v, frame + s->at.area_offset + AREA_HEADER, &h, sizeof(h)) ||
	    (h.used | (h.format & ~COMPACTED)) & ~(uint64_t)s->at.sets)
		return 0;
	if (h.format & COMPACTED ? !(h.format & XCR0_MPX) : !(h.used & ~(XCR0_SSE | XCR0_AVX)))
		return 0;
	return s->at.binds && !is_binding(v, s, frame) ? 0 : refuse_trampoline(v);
}

/* Returns the registers of the signal frame whose area begins at word @index, or NULL. */
static const uint64_t *find_context(const struct stack *st, size_t index)
{
	const size_t pointer = offsetof(mcontext_t, fpregs) / WORD;

	for (size_t back = 1; back <= CONTEXT_REACH / WORD && back + pointer <= index; back++)
		if (st->words[index - back] == st->start + index * WORD)
			return st->words + index - back - pointer;
	return NULL;
}

/* True if the area at @address holds no more than SSE; AVX then has zeros. @used is XSTATE_BV. */
static bool has_only_sse(const struct visit *v, uint64_t address, uint64_t used)
{
	static const uint8_t zeros[AREA_AVX_BYTES];
	uint8_t avx[AREA_AVX_BYTES];

	if (used & ~(XCR0_SSE | XCR0_AVX | XCR0_KEYS))
		return false;
	return !(used & XCR0_AVX) || (peek(v, address + AREA_MIN, avx, sizeof(avx)) &&
				      memcmp(avx, zeros, sizeof(avx)) == 0);
}

/* A signal frame has no room for the tiles of AMX until its thread uses them. */
static bool is_size_of_kernel(uint32_t size)
{
	return size == cpu_xsave_size() ||
	       (cpu_xcr0() & TILE_DATA && size == cpu_xsave_size_for(~TILE_DATA));
}

/*
 * The kernel silently loads only SSE from an area that is larger than its own. Some kernels from
 * 6.15 on do that with a smaller one too, and the job may reach one before its handler returns.
 */
static int check_signal_frame(const struct visit *v, struct stack *st, size_t index)
{
	const uint64_t *area = st->words + index, *regs, address = st->start + index * WORD;
	struct _fpx_sw_bytes sw;
	uint32_t end_mark;

	if (st->count - index < AREA_MIN / WORD)
		return 0;
	memcpy(&sw, area + AREA_KERNEL_BYTES / WORD, sizeof(sw));
	if (sw.magic1 != FP_XSTATE_MAGIC1)
		return 0;
	regs = find_context(st, index);
	if (!regs || !peek(v, address + sw.xstate_size, &end_mark, 4) ||
	    end_mark != FP_XSTATE_MAGIC2)
		return 0;
	if (!cpu_has_layout(sw.xstate_bv, sw.xstate_size) || sw.xstate_size > cpu_xsave_size() ||
	    area[AREA_HEADER / WORD] & ~cpu_xcr0() ||
	    (!is_size_of_kernel(sw.xstate_size) &&
	     !has_only_sse(v, address, area[AREA_HEADER / WORD])))
		return refuse(v, "is in a signal handler", true);
	if (!st->interrupted && regs[REG_RSP] - st->start >= st->count * WORD)
		st->interrupted = regs[REG_RSP];
	return find_site(v, regs[REG_RIP]) ? refuse_trampoline(v) : 0;
}

/* Reads the stack above @pointer, up to a guard page or the end of its mapping. */
static int read_stack(const struct visit *v, uint64_t pointer, struct stack *ret)
{
	ssize_t got = 0;

	*ret = (struct stack){.start = pointer - pointer % WORD, .words = v->a->buffer};
	for (size_t i = 0; i < v->writable_count; i++)
		if (pointer >= v->writable[i].start && pointer < v->writable[i].end)
			got = fill_buffer(v, ret->start,
					  MIN(v->writable[i].end - ret->start, STACK_BYTES));
	if (got < 0)
		return (int)got;
	ret->count = (size_t)got / WORD;
	return 0;
}

static int check_stack(const struct visit *v, struct stack *st)
{
	int r = 0;

	/* Both kinds of frame are aligned. Below that of a trampoline lies an address in it. */
	for (size_t i = -st->start % AREA_ALIGN / WORD; r == 0 && i < st->count;
	     i += AREA_ALIGN / WORD) {
		const struct site *s = i ? find_site(v, st->words[i - 1]) : NULL;

		r = s ? check_trampoline_frame(v, s, st->start + i * WORD) : 0;
		if (r == 0)
			r = check_signal_frame(v, st, i);
	}
	return r;
}

static int check_thread(void *arg, pid_t pid, pid_t tid)
{
	const struct visit *v = arg;
	struct user_regs_struct regs;
	struct stack st;
	int r = thread_get_regs(tid, &regs);

	if (r == -ENOTSUP)
		return refuse(v, "is a 32-bit program", false);
	if (r < 0)
		return r == -ESRCH ? 0 : r;
	/* glibc measures the CPU before it sets up its thread-local variables. */
	if (v->site_count && !regs.fs_base)
		return refuse(v, "is just starting", true);
	if (find_site(v, regs.rip))
		return refuse_trampoline(v);
	st.interrupted = regs.rsp;
	for (int i = 0; r == 0 && st.interrupted && i < STACKS_MAX; i++) {
		r = read_stack(v, st.interrupted, &st);
		if (r == 0)
			r = check_stack(v, &st);
	}
	return r;
}

/* ------------------------------------------------------------------ sizes */

/* Several trampolines may share a word, which gets the largest of their sizes. */
static int enlarge_frame(const struct visit *v, const struct site *s)
{
	/* The last part has room for the registers that the trampoline saves above its area. */
	const uint64_t needed = roundup(
		s->at.area_offset + cpu_xsave_size_for(s->at.sets) + AREA_ALIGN, AREA_ALIGN);
	uint64_t size;

	if (!peek(v, s->at.size_word, &size, WORD))
		return -EIO;
	return size && size < needed ? poke(v, s->at.size_word, needed) : 0;
}

/* glibc's copy of the value follows its page size, a little before the trampoline's word. */
static int raise_glibc_minimum(const struct visit *v, const struct site *s, uint64_t old)
{
	uint64_t words[LOADER_FACTS_REACH / WORD];
	const uint64_t start = s->at.size_word - sizeof(words);

	if (!s->at.binds || !peek(v, start, words, sizeof(words)))
		return 0;
	for (size_t i = 1; i < ARRAY_SIZE(words); i++)
		if (words[i - 1] == PAGE_SIZE && words[i] == old)
			return poke(v, start + i * WORD, getauxval(AT_MINSIGSTKSZ));
	return 0;
}

/* Updates AT_MINSIGSTKSZ for the signal stacks that the process has yet to allocate. */
static int raise_signal_stack_minimum(const struct visit *v)
{
	const uint64_t size = MIN(v->main_stack.end - v->main_stack.start, STACK_BYTES);
	struct stack st;
	int r = read_stack(v, v->main_stack.end - size, &st);

	for (size_t end = st.count; r == 0 && end >= 5; end--) {
		const uint64_t *vector = st.words + end - 5, old = vector[3];

		if (vector[0] != AT_SYSINFO_EHDR || vector[2] != AT_MINSIGSTKSZ ||
		    vector[4] != AT_HWCAP)
			continue;
		if (old >= getauxval(AT_MINSIGSTKSZ))
			break;
		r = poke(v, st.start + (end - 2) * WORD, getauxval(AT_MINSIGSTKSZ));
		for (size_t k = 0; r == 0 && k < v->site_count; k++)
			r = raise_glibc_minimum(v, &v->sites[k], old);
		break;
	}
	return r;
}

int register_areas_adapt(struct register_areas *a, pid_t pid, struct err *e)
{
	_cleanup_fd_ int memory = open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
	struct visit v = {.a = a, .e = e, .pid = pid, .memory = memory};
	int r = memory < 0 ? -errno : proc_maps_each(pid, visit_mapping, &v);

	if (r == 0)
		r = tasks_each_thread_of(pid, check_thread, &v);
	for (size_t i = 0; r == 0 && i < v.site_count; i++)
		r = enlarge_frame(&v, &v.sites[i]);
	if (r == 0)
		r = raise_signal_stack_minimum(&v);
	free(v.writable);
	if (r == 0 || r == -ENOTSUP)
		return r;
	return err_because(e, r, CAUSE_REGISTERS,
			   "cannot adapt the job to the CPU of the destination: %s; " CPU_OWN_KIND,
			   strerror(-r));
}
