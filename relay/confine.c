/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drops the user, capabilities and system calls that the relay does not need; see confine.h. */
#include "relay/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

#include "common/array.h"

/* A number, because the user database may be on a server that does not answer. */
#define NOBODY 65534

#ifdef __x86_64__
#define OWN_ARCH AUDIT_ARCH_X86_64
#else
#define OWN_ARCH AUDIT_ARCH_AARCH64
#endif

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define PASS BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS)
/* Skips @then instructions if the loaded value passes @test, and else @otherwise. */
#define JUMP(test, value, then, otherwise) \
	BPF_JUMP(BPF_JMP | (test) | BPF_K, (uint32_t)(value), (then), (otherwise))
#define ALLOW(call) JUMP(BPF_JEQ, SYS_##call, 0, 1), PASS
/* Allows a call whose argument number @arg has @value in the bits of @mask. */
#define ALLOW_IF(call, arg, mask, value)                                                           \
	JUMP(BPF_JEQ, SYS_##call, 0, 5), LOAD(args[arg]),                                          \
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, (uint32_t)(mask)), JUMP(BPF_JEQ, value, 0, 1), \
		PASS, LOAD(nr)

/* clang-format off */
static const struct sock_filter allowed_calls[] = {
	LOAD(arch), JUMP(BPF_JEQ, OWN_ARCH, 1, 0), REFUSE, LOAD(nr),
	/* descriptors */
	ALLOW(read), ALLOW(write), ALLOW(readv), ALLOW(writev), ALLOW(close), ALLOW(fcntl),
	ALLOW(lseek), ALLOW(fstat), ALLOW(newfstatat), ALLOW(statx), ALLOW(faccessat),
	ALLOW_IF(openat, 2, O_ACCMODE | O_CREAT | O_TRUNC, O_RDONLY),
	/* sockets; if_nametoindex() needs AF_UNIX */
	ALLOW(recvfrom), ALLOW(sendto), ALLOW(recvmsg), ALLOW(sendmsg), ALLOW(accept4),
	ALLOW(connect), ALLOW(shutdown), ALLOW(getsockopt), ALLOW(setsockopt), ALLOW(getsockname),
	ALLOW_IF(socket, 0, ~0u, AF_INET), ALLOW_IF(socket, 0, ~0u, AF_INET6),
	ALLOW_IF(socket, 0, ~0u, AF_UNIX), ALLOW_IF(ioctl, 1, ~0u, SIOCGIFINDEX),
	/* the event loop */
	ALLOW(epoll_pwait), ALLOW(epoll_pwait2), ALLOW(epoll_ctl), ALLOW(epoll_create1),
	ALLOW(ppoll), ALLOW(eventfd2), ALLOW(timerfd_create), ALLOW(timerfd_settime),
	ALLOW(sched_yield), ALLOW(clock_gettime), ALLOW(gettimeofday), ALLOW(clock_nanosleep),
	ALLOW(restart_syscall),
	/* memory and threads; glibc falls back from clone3(), whose flags no filter can see */
	ALLOW(brk), ALLOW(mmap), ALLOW(munmap), ALLOW(mremap), ALLOW(mprotect), ALLOW(madvise),
	ALLOW_IF(clone, 0, CLONE_THREAD | CLONE_NEWUSER, CLONE_THREAD), ALLOW(futex), ALLOW(rseq),
	ALLOW(set_robust_list), ALLOW(rt_sigaction), ALLOW(rt_sigprocmask), ALLOW(rt_sigreturn),
	ALLOW(exit), ALLOW(exit_group),
	/* GnuTLS and libgcrypt */
	ALLOW(getrandom), ALLOW(getpid), ALLOW(gettid), ALLOW(getuid), ALLOW(geteuid),
	ALLOW(getrusage),
	/* older forms, which only some architectures have */
#ifdef SYS_epoll_wait
	ALLOW(epoll_wait), ALLOW(poll), ALLOW(access),
#endif
	REFUSE,
};
/* clang-format on */

static int drop_bounding_set(uint32_t keep)
{
	for (unsigned long cap = 0; prctl(PR_CAPBSET_READ, cap, 0, 0, 0) >= 0; cap++)
		if (!((uint64_t)keep >> cap & 1) && prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
			return -errno;
	return 0;
}

static int set_capabilities(uint32_t keep)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[2] = {{.effective = keep, .permitted = keep}};

	if (syscall(SYS_capset, &header, sets) < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		return -errno;
	return 0;
}

int confine_capabilities(uint32_t keep)
{
	const int r = drop_bounding_set(keep);

	return r < 0 ? r : set_capabilities(keep);
}

/* A sanitizer starts programs and writes files for its report, and could not under the filter. */
static int install_filter(void)
{
	extern void __sanitizer_set_report_path(const char *path) __attribute__((weak));
	const struct sock_fprog program = {ARRAY_SIZE(allowed_calls),
					   (struct sock_filter *)(uintptr_t)allowed_calls};

	if (__sanitizer_set_report_path)
		return 0;
	return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) < 0 ? -errno : 0;
}

int confine_relay(void)
{
	int r = drop_bounding_set(0);

	if (r < 0)
		return r;
	/* Other processes of that user must not read the relays' key. */
	if (setgroups(0, NULL) < 0 || setresgid(NOBODY, NOBODY, NOBODY) < 0 ||
	    setresuid(NOBODY, NOBODY, NOBODY) < 0 || prctl(PR_SET_DUMPABLE, 0) < 0)
		return -errno;
	r = set_capabilities(0);
	return r < 0 ? r : install_filter();
}
