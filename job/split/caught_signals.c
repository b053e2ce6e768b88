/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Puts a stub in front of each signal handler; see caught_signals.h. A stub keeps its handler for
 * ever, so a program that learns of it in another way can call or install it in the handler's
 * place.
 */
#include "job/split/caught_signals.h"

#include <dlfcn.h>
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>

#include "common/array.h"

#define EXPORT __attribute__((visibility("default")))
#define BIT(sig) (UINT64_C(1) << (((unsigned int)(sig) - 1) % 64))

/* clang-format off */
#define EIGHT(f, n) f(n##0) f(n##1) f(n##2) f(n##3) f(n##4) f(n##5) f(n##6) f(n##7)
#define EACH_STUB(f) EIGHT(f, 0) EIGHT(f, 01) EIGHT(f, 02) EIGHT(f, 03) /* octal numbers */
#define DEFINE(n) static void stub_##n(int sig, siginfo_t *si, void *uc) { run(n, sig, si, uc); }
#define LIST(n) {.with_info = stub_##n},
/* clang-format on */

/* The kernel passes all three arguments to either kind. */
union handler {
	void (*plain)(int sig);
	void (*with_info)(int sig, siginfo_t *info, void *context);
};

static void (*_Atomic handlers[32])(int sig);
static thread_local _Atomic uint64_t caught __attribute__((tls_model("initial-exec")));
static typeof(sigaction) *real_sigaction;
static typeof(signal) *real_signal;

static void run(size_t index, int sig, siginfo_t *info, void *context)
{
	caught |= BIT(sig);
	(union handler){handlers[index]}.with_info(sig, info, context);
}

EACH_STUB(DEFINE)
static const union handler stubs[] = {EACH_STUB(LIST)};
static_assert(ARRAY_SIZE(stubs) == ARRAY_SIZE(handlers), "a stub for each");

/* Another library's constructor may call us before this has run. */
__attribute__((constructor)) static void find_real(void)
{
	*(void **)&real_signal = dlsym(RTLD_NEXT, "signal");
	*(void **)&real_sigaction = dlsym(RTLD_NEXT, "sigaction");
}

static sighandler_t without_stub(sighandler_t handler)
{
	for (size_t i = 0; i < ARRAY_SIZE(stubs); i++)
		if (stubs[i].plain == handler)
			return handlers[i];
	return handler;
}

/* Returns the handler itself if it is no function, or if all stubs are taken. */
static sighandler_t with_stub(sighandler_t given)
{
	const sighandler_t handler = without_stub(given);

	if (handler == SIG_DFL || handler == SIG_IGN || handler == SIG_ERR || handler == SIG_HOLD)
		return handler;
	for (size_t i = 0; i < ARRAY_SIZE(stubs); i++) {
		sighandler_t earlier = NULL;

		if (atomic_compare_exchange_strong(&handlers[i], &earlier, handler) ||
		    earlier == handler)
			return stubs[i].plain;
	}
	return handler;
}

EXPORT int sigaction(int sig, const struct sigaction *action, struct sigaction *ret_old)
{
	struct sigaction changed;

	if (!real_sigaction)
		find_real();
	if (action) {
		changed = *action;
		changed.sa_handler = with_stub(action->sa_handler);
	}
	if (real_sigaction(sig, action ? &changed : NULL, ret_old) < 0)
		return -1;
	if (ret_old)
		ret_old->sa_handler = without_stub(ret_old->sa_handler);
	return 0;
}

EXPORT sighandler_t signal(int sig, sighandler_t handler)
{
	if (!real_signal)
		find_real();
	return without_stub(real_signal(sig, with_stub(handler)));
}

uint64_t caught_signals_begin(void)
{
	return atomic_exchange(&caught, 0);
}

void caught_signals_end(uint64_t earlier)
{
	caught |= earlier;
}

bool caught_signals_interrupt(bool restarts)
{
	const uint64_t signals = caught;
	struct sigaction action;

	for (int sig = 1; restarts && sig < NSIG; sig++)
		if (signals & BIT(sig) && sigaction(sig, NULL, &action) == 0 &&
		    !(action.sa_flags & SA_RESTART))
			return true;
	return signals && !restarts;
}
