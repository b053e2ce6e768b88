/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes a few instructions and their data into a stopped process; see divert.h. */
#include "job/watcher/divert.h"

#include <elf.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/user.h>
#include <unistd.h>

#include "ckpt/process/inject.h"
#include "ckpt/process/shims.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"
#include "job/watcher/deputy_call.h"
#include "job/watcher/preload.h"

#define VARIABLES_MAX 4096
#define ENVIRONMENT_MAX (1u << 20) /* bytes */
#define CODE_ROOM VDSO_MARGIN /* zero bytes at the end of a mapping, of which we use the last */
#define FD_MAX 256

/* Gets the arguments of open() in rdi and rsi, and the program's first instruction in r14. */
__asm__(".pushsection .rodata\n"
	"divert_code:\n"
	"	mov $2, %eax\n" /* open("/proc/self/exe") */
	"	syscall\n"
	"	mov %eax, %ebx\n"
	"	test %eax, %eax\n"
	"	js 1f\n"
	"	mov %r12, %rdi\n" /* execve(r12, argv, r13) */
	"	lea 8(%rsp), %rsi\n"
	"	mov %r13, %rdx\n"
	"	mov $59, %eax\n"
	"	syscall\n"
	"	mov %ebx, %edi\n" /* close() */
	"	mov $3, %eax\n"
	"	syscall\n"
	"1:	xor %edx, %edx\n" /* the ABI: no function for atexit() */
	"	jmp *%r14\n"
	"	.org divert_code + 64\n"
	".popsection");
extern const uint8_t divert_code[64] __attribute__((visibility("hidden")));

/* This lies below the stack pointer, where the kernel has left 128 KiB. */
struct frame {
	char deputy[sizeof(DEPUTY_PATH)];
	char exe[sizeof("/proc/self/exe")];
	char escape[sizeof(DEPUTY_CALL_ESCAPE)];
	char call[64];
	char path[sizeof(DEPUTY_CALL_PATH) + PATH_MAX];
	char preload[PATH_MAX];
	uint64_t envp[VARIABLES_MAX];
};

static int open_memory(pid_t pid)
{
	return open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
}

bool divert_read_path(pid_t pid, struct diversion *d)
{
	_cleanup_fd_ int auxv = proc_open(pid, "auxv"), memory = open_memory(pid);
	struct user_regs_struct regs;
	Elf64_auxv_t list[64] = {0};

	memset(d->path, 0, sizeof(d->path));
	if (auxv < 0 || memory < 0 || thread_get_regs(pid, &regs) < 0 ||
	    read(auxv, list, sizeof(list)) <= 0)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(list); i++)
		if (list[i].a_type == AT_EXECFN)
			return pread(memory, d->path, sizeof(d->path) - 1,
				     (off_t)list[i].a_un.a_val) > 0;
	return false;
}

struct code_search {
	int memory;
	uint64_t near; /* the mapping at this address is about to be read in any case */
	uint64_t found;
};

static int try_mapping(void *arg, const struct proc_mapping *m)
{
	static const uint8_t zeros[CODE_ROOM];
	struct code_search *s = arg;
	uint8_t end[CODE_ROOM];

	if (!m->executable || m->shared || (m->dev && (s->near < m->start || s->near >= m->end)) ||
	    pread(s->memory, end, sizeof(end), (off_t)(m->end - sizeof(end))) != sizeof(end) ||
	    memcmp(end, zeros, sizeof(end)) != 0)
		return 0;
	s->found = m->end - sizeof(divert_code);
	return 1;
}

/* Fills f->envp for a frame at the address @base. Returns the number of entries, or 0. */
static size_t list_variables(pid_t pid, int memory, uint64_t stack, uint64_t base, struct frame *f)
{
	_cleanup_free_ char *text = NULL;
	uint64_t argc, first;
	size_t len, count = 0;

	if (pread(memory, &argc, sizeof(argc), (off_t)stack) != sizeof(argc) ||
	    pread(memory, &first, sizeof(first), (off_t)(stack + 8 * (argc + 2))) !=
		    sizeof(first) ||
	    file_read_at(AT_FDCWD, proc_path(pid, "environ").s, ENVIRONMENT_MAX, &text, &len) < 0)
		return 0;
	f->envp[count++] = base + offsetof(struct frame, call);
	f->envp[count++] = base + offsetof(struct frame, path);
	for (size_t at = 0; at < len; at += strlen(text + at) + 1) {
		const bool escapes = strncmp(text + at, "LD_", strlen("LD_")) == 0;

		if (count + 5 > VARIABLES_MAX || strcmp(text + at, DEPUTY_CALL_ESCAPE) == 0)
			return 0;
		if (escapes)
			f->envp[count++] = base + offsetof(struct frame, escape);
		f->envp[count++] = first + at + escapes;
	}
	if (*f->preload) {
		f->envp[count++] = base + offsetof(struct frame, escape);
		f->envp[count++] = base + offsetof(struct frame, preload) + 1;
	}
	f->envp[count++] = 0;
	return count;
}

static int lowest_free_fd(pid_t pid, int fd)
{
	struct stat st;

	while (fd < FD_MAX && lstat(proc_path(pid, "fd/%d", fd).s, &st) == 0)
		fd++;
	return fd;
}

bool divert_to_deputy(pid_t pid, const struct diversion *d)
{
	struct frame f = {
		.deputy = DEPUTY_PATH, .exe = "/proc/self/exe", .escape = DEPUTY_CALL_ESCAPE};
	_cleanup_fd_ int memory = open_memory(pid);
	struct code_search code = {.memory = memory};
	const int fd = lowest_free_fd(pid, STDIN_FILENO);
	struct user_regs_struct regs;
	uint64_t base;
	size_t count;

	/* A job cannot have a standard output or error that is closed. */
	if (memory < 0 || lowest_free_fd(pid, MAX(fd, STDOUT_FILENO)) <= STDERR_FILENO ||
	    fd == FD_MAX || thread_get_regs(pid, &regs) < 0)
		return false;
	if (!preload_make_variable(pid, f.preload))
		*f.preload = '\0';
	if (d->is_worker && !*f.preload)
		return false;
	code.near = regs.rip;
	base = regs.rsp - sizeof(f);
	snprintf(f.call, sizeof(f.call), DEPUTY_CALL_NAME "=%d %u %d %d", fd, d->rivals,
		 d->is_script, d->is_worker);
	snprintf(f.path, sizeof(f.path), DEPUTY_CALL_PATH "%s", d->path);
	count = list_variables(pid, memory, regs.rsp, base, &f);
	if (!count || proc_maps_each(pid, try_mapping, &code) != 1 ||
	    fd_pwrite_full(memory, &f, offsetof(struct frame, envp) + count * sizeof(*f.envp),
			   base) < 0 ||
	    shims_poke(&(struct shims){.pid = pid, .memory = memory}, code.found, divert_code,
		       sizeof(divert_code)) < 0)
		return false;
	FAIL_POINT("watcher/prepared");
	regs.rdi = base + offsetof(struct frame, exe);
	regs.rsi = O_PATH;
	regs.r12 = base + offsetof(struct frame, deputy);
	regs.r13 = base + offsetof(struct frame, envp);
	regs.r14 = regs.rip;
	regs.rip = code.found;
	return thread_set_regs(pid, &regs) == 0;
}
