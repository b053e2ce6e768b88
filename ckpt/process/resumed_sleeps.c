/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rules out the calls that cannot have slept with a thread's arguments; see resumed_sleeps.h. */
#include "ckpt/process/resumed_sleeps.h"

#include <errno.h>
#include <poll.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <time.h>
#include <linux/futex.h>

#include "common/array.h"
#include "common/system/held_call.h"

#define RESTARTBLOCK 516 /* the kernel's code for a call that goes on in that way */
#define POLLED_MAX (1u << 20)
#define NO_CALL (-1)

static bool is_time(const struct held_call *c, uint64_t address)
{
	struct timespec t = {};

	return held_call_read(c, address, &t, sizeof(t)) && t.tv_sec >= 0 && t.tv_nsec >= 0 &&
	       t.tv_nsec < 1'000'000'000;
}

/* An interrupted poll() has stored that no descriptor is ready. */
static bool may_be_poll(const struct held_call *c)
{
	const uint32_t count = (uint32_t)c->args[1];
	const uint64_t timeout = c->args[2];
	struct pollfd first[256];
	const size_t seen = MIN(count, ARRAY_SIZE(first));

	if (!(int)timeout || (timeout > UINT32_MAX && (int64_t)timeout != (int)timeout) ||
	    count > POLLED_MAX ||
	    (count && !held_call_read(c, c->args[0], first, seen * sizeof(*first))))
		return false;
	for (size_t i = 0; i < seen; i++)
		if (first[i].revents)
			return false;
	return true;
}

/* Returns the only call that fits, if that loses nothing by being made anew; or NO_CALL. */
static long find_call(const struct held_call *c)
{
	const uint64_t *a = c->args;
	const uint32_t command = (uint32_t)a[1] & (uint32_t)FUTEX_CMD_MASK;
	const bool is_poll = may_be_poll(c);
	const bool is_sleep = is_time(c, a[0]) && (!a[1] || is_time(c, a[1]));
	const bool is_clock = (int)a[0] <= CLOCK_TAI &&
			      (a[0] <= UINT32_MAX || (int64_t)a[0] == (int)a[0]) && !(int)a[1] &&
			      is_time(c, a[2]) && (!a[3] || is_time(c, a[3]));
	const bool is_futex = (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) &&
			      held_call_read(c, a[0], &(uint32_t){}, sizeof(uint32_t)) &&
			      is_time(c, a[3]);

	if (is_poll + is_sleep + is_clock + is_futex != 1)
		return NO_CALL;
	if (is_poll)
		return (int)a[2] < 0 ? SYS_poll : NO_CALL;
	if (is_sleep)
		return a[1] ? SYS_nanosleep : NO_CALL;
	if (is_clock)
		return a[3] ? SYS_clock_nanosleep : NO_CALL;
	return SYS_futex;
}

bool resumed_sleep_is_unknown(pid_t tid)
{
	struct held_call c;

	return held_call_of(tid, &c) && c.number == SYS_restart_syscall && find_call(&c) == NO_CALL;
}

/* After a SIGCONT, the thread goes back to its `syscall` instruction first. */
static bool is_about_to_resume(const struct held_call *c, const struct user_regs_struct *r)
{
	uint8_t code[2];

	return r->rax == SYS_restart_syscall && held_call_read(c, r->rip, code, sizeof(code)) &&
	       code[0] == 0x0f && code[1] == 0x05;
}

int resumed_sleep_renew(pid_t tid, struct user_regs_struct *r)
{
	const struct held_call c = {tid, .args = {r->rdi, r->rsi, r->rdx, r->r10}};
	long call;

	if (r->orig_rax != SYS_restart_syscall || r->rax != (uint64_t)-RESTARTBLOCK)
		return is_about_to_resume(&c, r) ? -ERESTART : 0;
	call = find_call(&c);
	if (call == NO_CALL)
		return -ERESTART;
	r->orig_rax = (uint64_t)call;
	/* The kernel has stored the rest of a sleep. A futex may always wake without a reason. */
	if (call == SYS_nanosleep)
		r->rdi = r->rsi;
	else if (call == SYS_clock_nanosleep)
		r->rdx = r->r10;
	else if (call == SYS_futex)
		r->rax = 0;
	return 1;
}
