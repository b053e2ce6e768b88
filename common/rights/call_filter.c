/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the calls of each filter; see call_filter.h. */
#include "common/rights/call_filter.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

#include "common/array.h"

#define X32_CALLS 0x40000000

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define PASS BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS)
/* Skips @then instructions if the loaded value passes @test, and else @otherwise. */
#define JUMP(test, value, then, otherwise) \
	BPF_JUMP(BPF_JMP | (test) | BPF_K, (uint32_t)(value), (then), (otherwise))
#define ALLOW(call) JUMP(BPF_JEQ, SYS_##call, 0, 1), PASS
#define DENY(call) JUMP(BPF_JEQ, SYS_##call, 0, 1), REFUSE
/* Allows a call whose argument number @arg has @value in the bits of @mask. */
#define ALLOW_IF(call, arg, mask, value)                                                           \
	JUMP(BPF_JEQ, SYS_##call, 0, 5), LOAD(args[arg]),                                          \
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, (uint32_t)(mask)), JUMP(BPF_JEQ, value, 0, 1), \
		PASS, LOAD(nr)

/* clang-format off */
#define ONLY_NATIVE \
	LOAD(arch), JUMP(BPF_JEQ, AUDIT_ARCH_X86_64, 1, 0), REFUSE, \
	LOAD(nr), JUMP(BPF_JGE, X32_CALLS, 0, 1), REFUSE

#define HELPER_CALLS \
	/* descriptors */ \
	ALLOW(read), ALLOW(write), ALLOW(readv), ALLOW(writev), ALLOW(close), ALLOW(fcntl), \
	ALLOW(lseek), ALLOW(fstat), ALLOW(newfstatat), ALLOW(statx), \
	ALLOW(recvfrom), ALLOW(sendto), ALLOW(recvmsg), ALLOW(sendmsg), ALLOW(accept4), \
	ALLOW(shutdown), ALLOW(getsockopt), ALLOW(setsockopt), ALLOW(getsockname), \
	/* waiting */ \
	ALLOW(epoll_wait), ALLOW(epoll_pwait), ALLOW(epoll_pwait2), ALLOW(epoll_ctl), \
	ALLOW(epoll_create1), ALLOW(poll), ALLOW(ppoll), ALLOW(pause), ALLOW(eventfd2), \
	ALLOW(timerfd_create), ALLOW(timerfd_settime), ALLOW(sched_yield), ALLOW(clock_gettime), \
	ALLOW(gettimeofday), ALLOW(clock_nanosleep), ALLOW(restart_syscall), ALLOW(futex), \
	/* memory and signals */ \
	ALLOW(brk), ALLOW(mmap), ALLOW(munmap), ALLOW(mremap), ALLOW(mprotect), ALLOW(madvise), \
	ALLOW(set_robust_list), ALLOW(rt_sigaction), ALLOW(rt_sigprocmask), ALLOW(rt_sigreturn), \
	ALLOW(exit), ALLOW(exit_group), \
	/* GnuTLS and libgcrypt */ \
	ALLOW(getrandom), ALLOW(getpid), ALLOW(gettid), ALLOW(getuid), ALLOW(geteuid), \
	ALLOW(getrusage)

#define MACHINE_CALLS \
	DENY(init_module), DENY(finit_module), DENY(delete_module), DENY(kexec_load), \
	DENY(kexec_file_load), DENY(reboot), DENY(swapon), DENY(swapoff), DENY(acct), \
	DENY(syslog), DENY(iopl), DENY(ioperm), DENY(settimeofday), DENY(clock_settime), \
	DENY(adjtimex), DENY(clock_adjtime), DENY(sethostname), DENY(setdomainname), \
	DENY(pivot_root), DENY(bpf), DENY(perf_event_open), DENY(userfaultfd), DENY(modify_ldt)

#define TRACING_CALLS DENY(ptrace), DENY(process_vm_writev)

#define ADMINISTRATOR_CALLS \
	DENY(execve), DENY(execveat), DENY(mount), DENY(umount2), DENY(fsopen), DENY(fspick), \
	DENY(open_tree), DENY(move_mount), DENY(mount_setattr), DENY(unshare), DENY(chroot), \
	DENY(open_by_handle_at), DENY(io_uring_setup), DENY(add_key), DENY(keyctl), DENY(quotactl)

static const struct sock_filter of_helper[] = {ONLY_NATIVE, HELPER_CALLS, REFUSE};

static const struct sock_filter of_handshake[] = {
	ONLY_NATIVE, HELPER_CALLS,
	ALLOW_IF(clone, 0, ~(CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID), SIGCHLD),
	REFUSE,
};

static const struct sock_filter of_relay[] = {
	ONLY_NATIVE, HELPER_CALLS,
	ALLOW(access), ALLOW(faccessat),
	ALLOW_IF(openat, 2, O_ACCMODE | O_CREAT | O_TRUNC, O_RDONLY),
	/* if_nametoindex() needs AF_UNIX */
	ALLOW(connect), ALLOW_IF(socket, 0, ~0u, AF_INET), ALLOW_IF(socket, 0, ~0u, AF_INET6),
	ALLOW_IF(socket, 0, ~0u, AF_UNIX), ALLOW_IF(ioctl, 1, ~0u, SIOCGIFINDEX),
	/* glibc falls back from clone3(), whose flags no filter can see */
	ALLOW_IF(clone, 0, CLONE_THREAD | CLONE_NEWUSER, CLONE_THREAD), ALLOW(rseq),
	REFUSE,
};

static const struct sock_filter of_relay_aux[] = {
	ONLY_NATIVE, HELPER_CALLS,
	ALLOW_IF(openat, 2, O_CREAT | O_TRUNC, 0), ALLOW(access), ALLOW(ioctl), ALLOW(socket),
	ALLOW(bind), ALLOW(listen),
	REFUSE,
};

static const struct sock_filter of_file_service[] = {
	ONLY_NATIVE, MACHINE_CALLS, TRACING_CALLS, DENY(setns), PASS,
};

static const struct sock_filter of_agent[] = {
	ONLY_NATIVE, MACHINE_CALLS, TRACING_CALLS, ADMINISTRATOR_CALLS,
	ALLOW_IF(setns, 1, ~0u, CLONE_NEWNET), DENY(setns), PASS,
};

static const struct sock_filter of_tracer[] = {
	ONLY_NATIVE, MACHINE_CALLS, ADMINISTRATOR_CALLS, DENY(setns), PASS,
};
/* clang-format on */

#define PROGRAM(list) {ARRAY_SIZE(list), (struct sock_filter *)(uintptr_t)(list)}

int call_filter_install(enum call_filter which)
{
	extern void __sanitizer_set_report_path(const char *path) __attribute__((weak));
	const struct sock_fprog programs[] = {
		[CALLS_OF_HELPER] = PROGRAM(of_helper),
		[CALLS_OF_HANDSHAKE] = PROGRAM(of_handshake),
		[CALLS_OF_RELAY] = PROGRAM(of_relay),
		[CALLS_OF_RELAY_AUX] = PROGRAM(of_relay_aux),
		[CALLS_OF_FILE_SERVICE] = PROGRAM(of_file_service),
		[CALLS_OF_AGENT] = PROGRAM(of_agent),
		[CALLS_OF_TRACER] = PROGRAM(of_tracer),
	};

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return -errno;
	/* A sanitizer starts programs and writes files for its report. */
	if (__sanitizer_set_report_path)
		return 0;
	/* Without the flag, Linux before 5.16 slows the process down against Spectre. */
	if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
		    &programs[which]) < 0)
		return -errno;
	return 0;
}
