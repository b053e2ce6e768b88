/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Overwrites the vDSO of a process, and sends all its threads there; see convert.h. */
#include "job/split/convert.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/user.h>
#include <unistd.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/shims.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"
#include "job/watcher/deputy_call.h"

#define ARGUMENTS_MAX 128
#define REST_OFFSET 96 /* in the code */

/* Gets the highest descriptor in rbx, and the arguments of execve() in r12 to r14. */
__asm__(".pushsection .rodata\n"
	"convert_code:\n"
	"1:	mov %ebx, %edi\n" /* fcntl(rbx, F_SETFD, 0) */
	"	mov $2, %esi\n"
	"	xor %edx, %edx\n"
	"	mov $72, %eax\n"
	"	syscall\n"
	"	dec %ebx\n"
	"	jns 1b\n"
	"	mov %r12, %rdi\n" /* execve() */
	"	mov %r13, %rsi\n"
	"	mov %r14, %rdx\n"
	"	mov $59, %eax\n"
	"	syscall\n"
	"	mov $39, %eax\n" /* kill(getpid(), SIGKILL) */
	"	syscall\n"
	"	mov %eax, %edi\n"
	"	mov $9, %esi\n"
	"	mov $62, %eax\n"
	"	syscall\n"
	"	.org convert_code + 96, 0x90\n"
	"2:	mov $34, %eax\n" /* the other threads: pause() */
	"	syscall\n"
	"	jmp 2b\n"
	"	.org convert_code + 128\n"
	".popsection");
extern const uint8_t convert_code[VDSO_MARGIN] __attribute__((visibility("hidden")));

struct frame {
	uint8_t code[sizeof(convert_code)];
	uint64_t argv[ARGUMENTS_MAX + 1], envp[2];
	char deputy[sizeof(DEPUTY_PATH)], variable[32];
	char command[2048]; /* so that ps shows what it did before */
};

static_assert(sizeof(struct frame) <= PAGE_SIZE, "the smallest vDSO");

struct conversion {
	uint64_t base; /* of the vDSO */
	ino_t namespace;
	pid_t deputy;
};

static int find_vdso(void *arg, const struct proc_mapping *m)
{
	*(uint64_t *)arg = m->start;
	return strcmp(m->name, "[vdso]") == 0;
}

static int write_frame(pid_t pid, uint64_t base, pid_t deputy)
{
	_cleanup_fd_ int memory = open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
	_cleanup_fd_ int command = proc_open(pid, "cmdline");
	struct frame f = {.envp = {base + offsetof(struct frame, variable)},
			  .deputy = DEPUTY_PATH,
			  .variable = DEPUTY_CALL_SPLIT "=1"};
	const ssize_t len = command < 0 ? -1 : read(command, f.command, sizeof(f.command) - 1);

	if (memory < 0 || len < 0)
		return -ESRCH;
	if (deputy)
		snprintf(f.variable, sizeof(f.variable), DEPUTY_CALL_PROXY "=%d", (int)deputy);
	memcpy(f.code, convert_code, sizeof(f.code));
	for (size_t at = 0, n = 0; at < (size_t)len && n < ARGUMENTS_MAX;
	     at += strlen(f.command + at) + 1)
		f.argv[n++] = base + offsetof(struct frame, command) + at;
	return shims_poke(&(struct shims){.pid = pid, .memory = memory}, base, &f, sizeof(f));
}

static int highest_fd(pid_t pid)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	int last = 0;

	(void)proc_fds_open(&f, pid);
	while (proc_fds_next(&f))
		last = f.number;
	return last;
}

static int redirect(pid_t pid, pid_t tid, const struct conversion *c)
{
	const uint64_t all = UINT64_MAX, base = c->base;
	struct user_regs_struct regs;
	int r = thread_get_regs(tid, &regs);

	if (r == 0 && tid == pid)
		r = write_frame(pid, base, c->deputy);
	if (r < 0)
		return r;
	FAIL_POINT("split/converting");
	regs.orig_rax = UINT64_MAX; /* restart no call */
	regs.rip = base + (tid == pid ? 0 : REST_OFFSET);
	regs.rbx = (uint32_t)(tid == pid ? highest_fd(pid) : 0);
	regs.r12 = base + offsetof(struct frame, deputy);
	regs.r13 = base + offsetof(struct frame, argv);
	regs.r14 = base + offsetof(struct frame, envp);
	return ptrace(PTRACE_SETSIGMASK, tid, sizeof(all), &all) < 0 ? -errno
								     : thread_set_regs(tid, &regs);
}

static int convert_thread(void *arg, pid_t pid, pid_t tid)
{
	const struct conversion *c = arg;
	struct thread_stop stop;
	int r = thread_stop(&stop, tid);

	if (r < 0)
		return r;
	/* Only now can the number not go to another process. */
	r = tasks_namespace(tid, "pid") == c->namespace ? redirect(pid, tid, c) : -ESRCH;
	(void)thread_release(&stop);
	return r;
}

int convert_to_deputy(pid_t pid, ino_t namespace, pid_t deputy)
{
	struct conversion c = {.namespace = namespace, .deputy = deputy};

	return proc_maps_each(pid, find_vdso, &c.base) <= 0
		       ? -ENOENT
		       : tasks_each_thread_of(pid, convert_thread, &c);
}
