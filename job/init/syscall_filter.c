/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The seccomp filter that mosix-init installs to keep a job movable. System calls whose state
 * cannot move to another node fail as if the kernel lacked them, so programs fall back to calls
 * that can.
 */
#include <asm/prctl.h>
#include <errno.h>
#include <netinet/in.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

#include "ckpt/process/tether_mark.h"
#include "common/array.h"
#include "job/init/init.h"

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define RETURN(v) BPF_STMT(BPF_RET | BPF_K, (v))
/* Skip the next @n instructions if the loaded value equals @v, or unless it does. */
#define SKIP_IF(v, n) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (v), (n), 0)
#define SKIP_UNLESS(v, n) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (v), 0, (n))
/* Two instructions that make the system call @nr fail with ENOSYS. */
#define HIDE(nr) SKIP_UNLESS((nr), 1), RETURN(SECCOMP_RET_ERRNO | ENOSYS)

/* System calls added since 2019 have the same number on every architecture. */
#define HIDE_COMMON                                                                      \
	HIDE(425), HIDE(426), HIDE(427),         /* io_uring_setup, _enter, _register */ \
		HIDE(444), HIDE(445), HIDE(446), /* landlock_* */                        \
		HIDE(447), HIDE(462)             /* memfd_secret, mseal */
/* Five instructions that make the call @nr fail with @error if its first argument is @option. */
#define REFUSE_OPTION(nr, option, error)                               \
	SKIP_UNLESS((nr), 4), LOAD(args[0]), SKIP_UNLESS((option), 1), \
		RETURN(SECCOMP_RET_ERRNO | (error)), RETURN(SECCOMP_RET_ALLOW)

/* 32-bit programs on x86-64 use different system-call numbers. */
static const struct sock_filter hide_i386[] = {
	HIDE_COMMON,
	HIDE(277), /* mq_open */
	HIDE(286),
	HIDE(287),
	HIDE(288), /* add_key, request_key, keyctl */
	HIDE(336), /* perf_event_open */
	HIDE(338), /* fanotify_init */
	HIDE(357), /* bpf */
	HIDE(374), /* userfaultfd */
	HIDE(381), /* pkey_alloc */
	REFUSE_OPTION(172, PR_SCHED_CORE, EINVAL),
	REFUSE_OPTION(384, ARCH_SET_CPUID, ENODEV),
	RETURN(SECCOMP_RET_ALLOW),
};

static const struct sock_filter hide_native[] = {
	HIDE_COMMON,
	HIDE(SYS_mq_open),
	HIDE(SYS_add_key),
	HIDE(SYS_request_key),
	HIDE(SYS_keyctl),
	HIDE(SYS_perf_event_open),
	HIDE(SYS_fanotify_init),
	HIDE(SYS_bpf),
	HIDE(SYS_userfaultfd),
	HIDE(SYS_pkey_alloc),
	REFUSE_OPTION(SYS_prctl, PR_SCHED_CORE, EINVAL),
	REFUSE_OPTION(SYS_arch_prctl, ARCH_SET_CPUID, ENODEV),
	/* Pretend that Multipath TCP is disabled: programs (all Go programs) then use TCP. */
	SKIP_UNLESS(SYS_socket, 3),
	LOAD(args[2]),
	SKIP_UNLESS(IPPROTO_MPTCP, 1),
	RETURN(SECCOMP_RET_ERRNO | EPROTONOSUPPORT),
	RETURN(SECCOMP_RET_ALLOW),
};

static size_t append_instructions(struct sock_filter *to, size_t n, const struct sock_filter *what,
				  size_t count)
{
	for (size_t i = 0; i < count; i++)
		to[n + i] = what[i];
	return n + count;
}

int init_install_filter(void)
{
	static const struct sock_filter head[] = {
		JOB_FILTER_MARK,
		LOAD(arch),
		SKIP_UNLESS(AUDIT_ARCH_I386, 1 + ARRAY_SIZE(hide_i386)),
		LOAD(nr),
	};
	static const struct sock_filter middle[] = {
#ifdef __x86_64__
		SKIP_IF(AUDIT_ARCH_X86_64, 1),
#elif defined(__aarch64__)
		SKIP_IF(AUDIT_ARCH_AARCH64, 1),
#else
#error "which architecture does seccomp see?"
#endif
		RETURN(SECCOMP_RET_ERRNO | ENOSYS),
		LOAD(nr),
		/* Reject x32, which is yet another set of numbers for the same calls. */
		BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 0x40000000, 0, 1),
		RETURN(SECCOMP_RET_ERRNO | ENOSYS),
	};
	struct sock_filter f[ARRAY_SIZE(head) + ARRAY_SIZE(middle) + ARRAY_SIZE(hide_i386) +
			     ARRAY_SIZE(hide_native)];
	struct sock_fprog prog = {.filter = f};
	size_t n = 0;

	n = append_instructions(f, n, head, ARRAY_SIZE(head));
	n = append_instructions(f, n, hide_i386, ARRAY_SIZE(hide_i386));
	n = append_instructions(f, n, middle, ARRAY_SIZE(middle));
	n = append_instructions(f, n, hide_native, ARRAY_SIZE(hide_native));
	prog.len = (unsigned short)n;
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return -errno;
	/* Without the flag, a kernel may limit the job's speculation, as for a sandbox. */
	if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, &prog) <
	    0)
		return -errno;
	return 0;
}
