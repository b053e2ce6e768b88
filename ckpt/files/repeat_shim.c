/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the calls that cannot wait, and finds their sites in glibc; see repeat_shim.h. Many lie in
 * functions without a symbol, so this searches all its code.
 *
 * A thread that is cancelled in a shim would skip its destructors, or miss the cancellation:
 * - Up to 2.40, a program with threads switches cancellation on just before the site of a call such
 *   as open(). Those sites stay as they are.
 * - Later releases make such calls in one function, the *bridge*, and cancel only a thread that
 *   stands there. It stays as it is too, but its caller calls the shim instead.
 */
#include "ckpt/files/repeat_shim.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/user.h>

#include "ckpt/process/elf_symbol.h"
#include "common/array.h"
#include "common/fail_point.h"
#include "common/pack.h"

#define CODE_MAX (8u << 20)
#define SITES_MAX 92
#define CHUNK_BYTES 32768
#define LOOK_BACK 64 /* bytes before a `syscall` */
#define FUNCTION_START 128
#define PAUSE_BYTES 64 /* a later call may be that of the next function */
#define CALLEES_MAX 16
#define OP_CALL 0xe8
#define CALL_LEN 5       /* the first instruction of a site is as long */
#define AFFINITY_SITE 12 /* bytes before the `syscall` in sched_getaffinity() */
#define ENDBR "\xf3\x0f\x1e\xfa"

/* Fits a call if the bits @mask of its argument number @argument, from 1 to 3, are @value. */
struct rule {
	uint32_t call, mask;
	uint16_t value, argument;
};

static_assert(sizeof(struct rule) == RULE_SIZE && offsetof(struct rule, mask) == RULE_MASK &&
		      offsetof(struct rule, value) == RULE_VALUE &&
		      offsetof(struct rule, argument) == RULE_ARGUMENT,
	      "as in repeat_shim_code.S");

#define ALWAYS(name) {.call = SYS_##name}
#define IF_BITS(name, argument, mask, value) {SYS_##name, (uint32_t)(mask), value, argument}
#define IF_SET(name, argument, bit) IF_BITS(name, argument, bit, bit)
#define IF_EQUAL(name, argument, value) IF_BITS(name, argument, ~0, value)

/*
 * The calls that the tether may hold, ordered by number. Two are missing because their repetition
 * might never end: fallocate() on tmpfs undoes its work for a signal, and TCSETS may raise one.
 */
static const struct rule rules[] = {
	IF_BITS(open, 1, O_ACCMODE, O_RDWR),
	IF_SET(open, 1, O_NONBLOCK),
	IF_EQUAL(poll, 2, 0),
	ALWAYS(lseek),
	ALWAYS(mmap),
	IF_EQUAL(ioctl, 1, FIONREAD),
	IF_EQUAL(ioctl, 1, FIONBIO),
	IF_BITS(ioctl, 1, ~1, FIONCLEX),    /* and FIOCLEX */
	IF_BITS(ioctl, 1, ~7, SIOCGIFNAME), /* up to SIOCGIFDSTADDR */
	ALWAYS(pread64),
	ALWAYS(pwrite64),
	ALWAYS(shmget),
	ALWAYS(shmat),
	ALWAYS(shmctl),
	ALWAYS(dup),
	ALWAYS(dup2),
	IF_SET(sendto, 3, MSG_DONTWAIT),
	IF_SET(sendmsg, 2, MSG_DONTWAIT),
	ALWAYS(shutdown),
	ALWAYS(bind),
	ALWAYS(listen),
	ALWAYS(getsockname),
	ALWAYS(getpeername),
	ALWAYS(setsockopt),
	ALWAYS(getsockopt),
	ALWAYS(kill),
	ALWAYS(semget),
	ALWAYS(semctl),
	ALWAYS(shmdt),
	ALWAYS(msgget),
	ALWAYS(msgctl),
	IF_BITS(fcntl, 1, ~3, F_DUPFD), /* up to F_GETFL */
	IF_BITS(fcntl, 1, ~1, F_SETFL), /* and F_GETLK */
	IF_EQUAL(fcntl, 1, F_SETLK),
	IF_BITS(fcntl, 1, ~1, F_OFD_GETLK), /* and F_OFD_SETLK */
	IF_EQUAL(fcntl, 1, F_DUPFD_CLOEXEC),
	ALWAYS(flock),
	ALWAYS(fsync),
	ALWAYS(fdatasync),
	ALWAYS(ftruncate),
	ALWAYS(readlink),
	ALWAYS(chmod),
	ALWAYS(fchmod),
	ALWAYS(chown),
	ALWAYS(fchown),
	ALWAYS(ptrace),
	ALWAYS(setpgid),
	ALWAYS(setsid),
	ALWAYS(personality),
	ALWAYS(statfs),
	ALWAYS(fstatfs),
	ALWAYS(sched_setaffinity),
	ALWAYS(sched_getaffinity),
	ALWAYS(epoll_ctl),
	ALWAYS(inotify_add_watch),
	IF_BITS(openat, 2, O_ACCMODE, O_RDWR),
	IF_SET(openat, 2, O_NONBLOCK),
	ALWAYS(fchownat),
	ALWAYS(linkat),
	ALWAYS(readlinkat),
	ALWAYS(fchmodat),
	ALWAYS(utimensat),
	ALWAYS(dup3),
	ALWAYS(preadv),
	ALWAYS(pwritev),
	IF_SET(sendmmsg, 3, MSG_DONTWAIT),
	ALWAYS(copy_file_range),
	ALWAYS(pidfd_open),
	{.call = UINT32_MAX}, /* ends each search */
};

static_assert(REPEAT_SHIM_RULES + sizeof(rules) <= REPEAT_SHIM_SLOTS, "the rules have room");

extern const uint8_t repeat_shim_code[REPEAT_SHIM_RULES];

/* All places are counted from the start of glibc's code, and 0 stands for none. */
struct glibc {
	uint64_t inode, size;
	uint64_t bridge, call_of_bridge;
	uint64_t enabler; /* without a bridge: the function that switches cancellation on */
	struct shim_search sites[SITES_MAX];
	size_t count;
};

/* Returns what the instruction @code at the place @at calls, or 0. */
static uint64_t callee_of(const uint8_t *code, uint64_t at)
{
	return code[0] == OP_CALL ? at + CALL_LEN + (uint64_t)(int32_t)le_get32(code + 1) : 0;
}

static bool is_bridge(const uint8_t *code)
{
	/* mov (%rdi), %eax; testb $8, (%rdi); jne. The loads that the shim copies follow. */
	static const char test[] = "\x8b\x07\xf6\x07\x08\x0f\x85";
	static const char loads[] = "\x49\x89\xfb\x48\x89\xf0\x48\x89\xd7\x48\x89\xce\x4c\x89\xc2"
				    "\x4d\x89\xca\x4c\x8b\x44\x24\x08\x4c\x8b\x4c\x24\x10";

	if (memcmp(code, ENDBR, strlen(ENDBR)) == 0)
		code += strlen(ENDBR);
	return memcmp(code, test, strlen(test)) == 0 &&
	       memcmp(code + strlen(test) + sizeof(uint32_t), loads, strlen(loads)) == 0;
}

/* Follows the calls from pause(), which does nothing but one cancellable system call. */
static void find_cancellation(const struct shims *s, struct glibc *g)
{
	const uint64_t pause = elf_symbol(s->memory, s->glibc, "pause") - s->glibc_code;
	struct {
		uint64_t caller, function;
	} found[CALLEES_MAX] = {{0, pause}};
	uint8_t code[FUNCTION_START];

	for (size_t i = 0, count = 1; i < count && !g->bridge; i++) {
		const uint64_t start = found[i].function;

		if (start >= g->size ||
		    shims_peek(s, s->glibc_code + start, code, sizeof(code)) < 0)
			continue;
		if (is_bridge(code)) {
			g->bridge = start;
			g->call_of_bridge = found[i].caller;
		}
		for (size_t at = 0; at <= sizeof(code) - CALL_LEN && count < CALLEES_MAX; at++) {
			found[count].caller = start + at;
			found[count].function = callee_of(code + at, start + at);
			/* glibc links its code for threads first; other numbers are no calls. */
			count += found[count].function && found[count].function < pause;
		}
	}
	if (!g->bridge && found[1].function < pause && found[1].caller - pause < PAUSE_BYTES)
		g->enabler = found[1].function;
}

static bool may_have_rule(int call)
{
	for (size_t i = 0; i < ARRAY_SIZE(rules) - 1; i++)
		if (rules[i].call == (uint32_t)call)
			return true;
	return call == SHIM_CALL_OF_ANY || call == SHIM_CALL_ON_STACK;
}

/*
 * @code is a `syscall` at the place @at, with LOOK_BACK bytes before it. Nothing shows where
 * instructions begin, so this trusts only sites of known lengths.
 */
static void note_site(struct glibc *g, const uint8_t *code, uint64_t at)
{
	const bool has_loads = shims_call_at(code - AFFINITY_SITE) == SYS_sched_getaffinity;
	const size_t len = has_loads ? AFFINITY_SITE : CALL_LEN;
	const int call = shims_call_at(code - len);

	for (size_t back = CALL_LEN; g->enabler && back <= LOOK_BACK; back++)
		if (callee_of(code - back, at - back) == g->enabler)
			return;
	/* The byte before the site may be a prefix. */
	if (may_have_rule(call) && g->count < SITES_MAX)
		g->sites[g->count++] =
			(struct shim_search){at - len - 1, 1 + len + SYSCALL_INSN_LEN, call};
}

static void search_glibc(const struct shims *s, struct glibc *g)
{
	uint8_t code[LOOK_BACK + 1 + CHUNK_BYTES];

	*g = (struct glibc){.size = s->glibc_code_end - s->glibc_code};
	find_cancellation(s, g);
	if (g->size > CODE_MAX || !(g->bridge || g->enabler))
		return;
	for (uint64_t at = 0; at + LOOK_BACK + 1 < g->size; at += CHUNK_BYTES) {
		const uint8_t *end = code + MIN(sizeof(code), g->size - at);

		if (shims_peek(s, s->glibc_code + at, code, (size_t)(end - code)) < 0)
			return;
		for (const uint8_t *p = code + LOOK_BACK + 1;
		     (p = memchr(p, 0x05, (size_t)(end - p))); p++)
			if (p[-1] == 0x0f)
				note_site(g, p - 1, at + (uint64_t)(p - 1 - code));
	}
	g->inode = s->glibc_inode;
}

/* One word is written at once, so a call that has a part in the next page stays as it is. */
static int lead_bridge(const struct shims *s, const struct glibc *g, uint64_t page)
{
	const uint64_t call = s->glibc_code + g->call_of_bridge;
	uint8_t code[CALL_LEN];

	if (!g->call_of_bridge || call % PAGE_SIZE > PAGE_SIZE - CALL_LEN ||
	    shims_peek(s, call, code, sizeof(code)) < 0 ||
	    callee_of(code, g->call_of_bridge) != g->bridge)
		return 0;
	le_put(code + 1, page + REPEAT_SHIM_BRIDGE_CODE - (call + CALL_LEN), sizeof(uint32_t));
	return shims_poke(s, call, code, sizeof(code));
}

int repeat_shim_add(const struct shims *process, uint64_t page, uint64_t next)
{
	static struct glibc g; /* of the last process; most have the same */
	uint8_t head[REPEAT_SHIM_SLOTS] = {0};
	const struct shim_kind kind = {head,
				       REPEAT_SHIM_CODE,
				       REPEAT_SHIM_SLOTS,
				       REPEAT_SHIM_SIZE,
				       REPEAT_SHIM_SIZE,
				       .leads_threads = false};
	struct shims s = {.kind = &kind, .pid = process->pid, .memory = process->memory};
	const uint64_t start = process->glibc_code;
	struct shim_search sites[SITES_MAX];
	int r = FAIL_POINT("ckpt/repeat");

	if (r < 0 || !process->glibc)
		return r;
	if (g.inode != process->glibc_inode || g.size != process->glibc_code_end - start)
		search_glibc(process, &g);
	if (!g.count)
		return 0;
	memcpy(head, repeat_shim_code, sizeof(repeat_shim_code));
	memcpy(head + REPEAT_SHIM_RULES, rules, sizeof(rules));
	le_put(head + REPEAT_SHIM_NEXT, next, sizeof(uint64_t));
	le_put(head + REPEAT_SHIM_BRIDGE, start + g.bridge, sizeof(uint64_t));
	for (size_t i = 0; i < g.count; i++) {
		sites[i] = g.sites[i];
		sites[i].address += start;
	}
	r = shims_adopt(&s, page);
	if (r == 0)
		r = lead_bridge(process, &g, page);
	if (r == 0)
		r = shims_patch(&s, sites, g.count);
	return r == -ENOEXEC ? 0 : r;
}
