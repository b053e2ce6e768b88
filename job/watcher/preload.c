/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a new process a copy of its start-up vectors with one more variable; see preload.h. */
#include "job/watcher/preload.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/user.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"
#include "common/word_list.h"
#include "job/watcher/wide_variables.h"

#define VARIABLE "LD_PRELOAD="
#define GO_FLAGS "GOFLAGS="
#define WORDS_MAX 8192 /* the kernel has left twice as many below the stack pointer */
#define ENVIRONMENT_MAX (1u << 20)
#define AS_VARIABLE 0
#define STACK_GAP 1024 /* bytes below the stack pointer that the process or its tracer may use */

/* The library may not suit another C library than the system's. */
static int is_system_loader(void *arg, const struct proc_mapping *m)
{
	static const char *const places[] = {"/usr/lib", "/lib", NULL};

	return word_list_has_prefix_of(places, m->name) && strstr(m->name, "/ld-linux-x86-64.");
}

struct environment {
	char *text;
	size_t len;
};

static void environment_done(struct environment *e)
{
	free(e->text);
}

static bool environment_read(struct environment *e, pid_t pid)
{
	return file_read_at(AT_FDCWD, proc_path(pid, "environ").s, ENVIRONMENT_MAX, &e->text,
			    &e->len) >= 0;
}

/* Returns the value of the last variable that begins with @prefix, or NULL. */
static char *environment_find(const struct environment *e, const char *prefix)
{
	char *value = NULL;

	for (size_t at = 0; at < e->len; at += strlen(e->text + at) + 1)
		if (strncmp(e->text + at, prefix, strlen(prefix)) == 0)
			value = e->text + at + strlen(prefix);
	return value;
}

static bool wants_library(pid_t pid)
{
	static const char *const pythons[] = {"python", "pypy", NULL};
	char exe[PATH_MAX] = "";

	if (readlink(proc_path(pid, "exe").s, exe, sizeof(exe) - 1) <= 0)
		return false;
	return strcmp(basename(exe), "R") == 0 || word_list_has_prefix_of(pythons, basename(exe));
}

static bool suits_library(pid_t pid)
{
	return wants_library(pid) && proc_maps_each(pid, is_system_loader, NULL) > 0;
}

/* Finds the library as the loader will. access() would use our real user, and our own root. */
static int check_library(void *root)
{
	_cleanup_fd_ int fd =
		open_resolved(*(const int *)root, FAR_LIBRARY, O_PATH, RESOLVE_IN_ROOT);

	if (fd < 0)
		return fd;
	return faccessat(fd, "", R_OK, AT_EACCESS | AT_EMPTY_PATH) < 0 ? -errno : 0;
}

static int open_root(pid_t pid)
{
	return open(proc_path(pid, "root").s, O_PATH | O_CLOEXEC);
}

bool preload_applies(pid_t pid)
{
	_cleanup_fd_ int root = suits_library(pid) ? open_root(pid) : -1;

	return root >= 0 && check_library(&root) == 0;
}

/* The loader obeys only the last such variable, so ours repeats the user's. */
static bool make_variable(pid_t pid, char ret[PATH_MAX])
{
	_cleanup_(environment_done) struct environment e = {0};
	const char *own;

	if (!environment_read(&e, pid))
		return false;
	own = environment_find(&e, VARIABLE);
	return snprintf(ret, PATH_MAX, VARIABLE "%s " FAR_LIBRARY, own ? own : "") < PATH_MAX;
}

bool preload_make_variable(pid_t pid, char ret[PATH_MAX])
{
	return preload_applies(pid) && make_variable(pid, ret);
}

/*
 * Makes @word the argument with the number @argument, or with AS_VARIABLE the last variable.
 * The stack holds argc, argv and envp, each ended by 0, and then pairs up to one with AT_NULL.
 */
static void add_word(pid_t pid, const char *word, size_t argument)
{
	_cleanup_fd_ int memory = open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
	uint64_t words[WORDS_MAX] = {0}, text;
	struct user_regs_struct regs;
	size_t last, end;

	if (memory < 0 || thread_get_regs(pid, &regs) < 0 ||
	    pread(memory, words, sizeof(words), (off_t)regs.rsp) <= 0 || words[0] >= WORDS_MAX)
		return;
	for (last = words[0] + 2; last < WORDS_MAX - 3 && words[last]; last++)
		;
	for (end = last + 3; end < WORDS_MAX && words[end - 2] != AT_NULL; end += 2)
		;
	if (end >= WORDS_MAX || argument > words[0])
		return;
	if (argument != AS_VARIABLE) {
		last = argument + 1;
		words[0]++;
	}
	text = regs.rsp - strlen(word) - 1;
	memmove(&words[last + 1], &words[last], (end++ - last) * sizeof(*words));
	words[last] = text;
	regs.rsp = (text - end * sizeof(*words)) & ~UINT64_C(15);
	if (fd_pwrite_full(memory, word, strlen(word) + 1, text) == 0 &&
	    fd_pwrite_full(memory, words, end * sizeof(*words), regs.rsp) == 0)
		(void)thread_set_regs(pid, &regs);
}

/* Another program may have that name, but lacks the tools beside it. */
static bool is_go_command(pid_t pid)
{
	_cleanup_fd_ int root = open_root(pid), tools = -1;
	char exe[PATH_MAX] = "", path[2 * PATH_MAX];

	if (readlink(proc_path(pid, "exe").s, exe, sizeof(exe) - 1) <= 0)
		return false;
	snprintf(path, sizeof(path), "%.*s../pkg/tool", (int)(basename(exe) - exe), exe);
	tools = open_resolved(root, path, O_PATH | O_DIRECTORY, RESOLVE_IN_ROOT);
	return tools >= 0;
}

/* Returns the first place for a flag: after a command that builds, and after -C. Else 0. */
static size_t find_place_of_go_flag(pid_t pid)
{
	static const char *const commands[] = {"build", "generate", "install", "run",
					       "test",  "vet",      NULL};
	_cleanup_free_ char *words = NULL;
	bool has_command = false, is_directory = true; /* argv[0] is skipped like one */
	size_t len, place = 0;

	if (!is_go_command(pid) ||
	    file_read_at(AT_FDCWD, proc_path(pid, "cmdline").s, ENVIRONMENT_MAX, &words, &len) < 0)
		return 0;
	for (const char *word = words; word < words + len; word += strlen(word) + 1, place++) {
		const char *flag = word + strspn(word, "-");

		if (is_directory)
			is_directory = false;
		else if (flag > word && strcspn(flag, "=") == 1 && *flag == 'C')
			is_directory = !flag[1];
		else if (!has_command && word_list_has(commands, word))
			has_command = true;
		else
			break;
	}
	return has_command && !is_directory ? place : 0;
}

/* go would pass GOFLAGS on to tests and generators, and so to their makefiles. */
static void give_to_tool(pid_t pid, const char *entry)
{
	const bool is_for_go = strncmp(entry, GO_FLAGS, strlen(GO_FLAGS)) == 0;
	const size_t place = is_for_go ? find_place_of_go_flag(pid) : 0;

	if (place)
		add_word(pid, entry + strlen(GO_FLAGS), place);
	else if (!is_for_go)
		add_word(pid, entry, AS_VARIABLE);
}

/* Adds the entry of WIDE_ADDED that begins with @prefix, unless the process has that variable. */
static void add_pool_size(pid_t pid, const char *prefix)
{
	_cleanup_(environment_done) struct environment e = {0};
	char *rest;

	if (!environment_read(&e, pid) || environment_find(&e, prefix))
		return;
	rest = environment_find(&e, WIDE_ADDED "=");
	for (const char *entry; (entry = strsep(&rest, ":"));)
		if (strncmp(entry, prefix, strlen(prefix)) == 0 && strlen(entry) < NAME_MAX) {
			give_to_tool(pid, entry);
			return;
		}
}

void preload_add_variables(pid_t pid)
{
	static const struct {
		const char *name, *prefix;
	} tools[] = {
		{"cargo\n", "CARGO_BUILD_JOBS="},     {"cmake\n", "CMAKE_BUILD_PARALLEL_LEVEL="},
		{"ctest\n", "CTEST_PARALLEL_LEVEL="}, {"go\n", GO_FLAGS},
		{"meson\n", "MESON_NUM_PROCESSES="},
	};
	_cleanup_free_ char *name = NULL;
	char variable[PATH_MAX];

	(void)proc_read(pid, "comm", &name);
	for (size_t i = 0; name && i < ARRAY_SIZE(tools); i++)
		if (strcmp(name, tools[i].name) == 0)
			add_pool_size(pid, tools[i].prefix);
	if (preload_make_variable(pid, variable))
		add_word(pid, variable, AS_VARIABLE);
}

/* ------------------------------------------------------------------ a second execve() */

static int is_library(void *unused, const struct proc_mapping *m)
{
	return strstr(m->name, FAR_LIBRARY_NAME) != NULL;
}

bool preload_is_missing(pid_t pid)
{
	return wants_library(pid) && proc_maps_each(pid, is_library, NULL) == 0;
}

/* As preload_applies(), for a caller that is root. */
static bool applies_for_its_user(pid_t pid)
{
	_cleanup_fd_ int root = suits_library(pid) ? open_root(pid) : -1;
	int r;

	if (root < 0)
		return false;
	r = tasks_become_user_of(pid);
	if (r == 0)
		r = file_reader_as_user(check_library, &root);
	return file_user_become_root() == 0 && r == 0;
}

struct frame {
	char path[sizeof("/proc/self/exe")];
	char name[sizeof(FAR_RESTARTED) + 16];
	char preload[PATH_MAX];
	uint64_t envp[WORDS_MAX];
};

bool preload_write_call(pid_t pid, int memory, uint64_t stack, struct preload_call *ret)
{
	const uint64_t base = (stack - STACK_GAP - sizeof(struct frame)) & ~UINT64_C(15);
	struct frame f = {.path = "/proc/self/exe"};
	_cleanup_free_ char *name = NULL;
	struct proc_stat st;
	size_t count = 0;
	uint64_t argc;

	if (!applies_for_its_user(pid) || !make_variable(pid, f.preload) ||
	    proc_read(pid, "comm", &name) < 0 || proc_stat(pid, &st) < 0 ||
	    pread(memory, &argc, sizeof(argc), (off_t)st.stack) != sizeof(argc) ||
	    pread(memory, f.envp, sizeof(f.envp), (off_t)(st.stack + 8 * (argc + 2))) <= 0)
		return false;
	while (count < WORDS_MAX && f.envp[count])
		count++;
	if (count + 3 > WORDS_MAX)
		return false;
	snprintf(f.name, sizeof(f.name), FAR_RESTARTED "%.*s", (int)strlen(name) - 1, name);
	f.envp[count++] = base + offsetof(struct frame, name);
	f.envp[count++] = base + offsetof(struct frame, preload);
	f.envp[count++] = 0;
	*ret = (struct preload_call){base, st.stack + sizeof(argc),
				     base + offsetof(struct frame, envp)};
	return fd_pwrite_full(memory, &f, offsetof(struct frame, envp) + count * sizeof(*f.envp),
			      base) == 0;
}
