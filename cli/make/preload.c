/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The library that mosix-make preloads into make. It wraps posix_spawn() and passes each command
 * that should become a job to mosix-line. No make variable changes: $(SHELL), MAKEFLAGS and the
 * echoed recipe stay the same, and the makefile's shell becomes the job's program.
 *
 * The library does nothing in other programs that inherit it.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/make/environment.h"
#include "cli/make/recipe_line.h"

#define LINE_PROGRAM MOSIX_LIBEXECDIR "/mosix-line"

typedef int spawn_fn(pid_t *restrict, const char *restrict, const posix_spawn_file_actions_t *,
		     const posix_spawnattr_t *restrict, char *const[restrict],
		     char *const[restrict]);

static spawn_fn *real_spawn;
static bool is_make;

/* A makefile must see the user's LD_PRELOAD, or none. main() has the same array as environ. */
static void hide_library(void)
{
	static char **changed; /* owns the new value */
	size_t i = 0;

	changed = make_env_copy(environ, MAKE_ENV_UNLOADED);
	if (!changed)
		return;
	for (; changed[i] && environ[i]; i++)
		environ[i] = changed[i];
	environ[i] = NULL;
}

__attribute__((constructor)) static void preload_init(void)
{
	const char *exe = getenv(MAKE_ENV_EXE);
	char own[4096];
	ssize_t n = readlink("/proc/self/exe", own, sizeof(own));

	*(void **)&real_spawn = dlsym(RTLD_NEXT, "posix_spawn");
	is_make = exe && n > 0 && (size_t)n < sizeof(own) && strlen(exe) == (size_t)n &&
		  memcmp(own, exe, (size_t)n) == 0;
	if (is_make)
		hide_library();
}

/* make executes itself again when it has remade a makefile. */
int execvp(const char *file, char *const argv[])
{
	char **env = is_make ? make_env_copy(environ, MAKE_ENV_LOADED) : NULL;

	execvpe(file, argv, env ? env : environ);
	free(env);
	return -1;
}

static bool is_program(const char *path)
{
	return strchr(path, '/') && faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0;
}

/* Builds the arguments of mosix-line: the file to run, then the original argv including argv[0]. */
static char **line_argv(const char *path, char *const argv[])
{
	size_t n = 0;
	char **ret;

	while (argv[n])
		n++;
	ret = calloc(n + 3, sizeof(*ret));
	if (!ret)
		return NULL;
	ret[0] = (char *)LINE_PROGRAM;
	ret[1] = (char *)path;
	memcpy(ret + 2, argv, n * sizeof(*ret));
	return ret;
}

/*
 * Returns the MAKE_ENV_ flags for a command. A line that runs at home sees no trace of mosix-make;
 * mosix-line keeps the variables and adjusts the environment itself.
 */
static unsigned int env_flags_for(enum make_line kind)
{
	if (kind == MAKE_LINE_MAKE)
		return MAKE_ENV_LOADED;
	return kind == MAKE_LINE_JOB ? 0 : MAKE_ENV_CLEAN;
}

/* Overrides the C library's function. */
int posix_spawn(pid_t *restrict pid, const char *restrict path,
		const posix_spawn_file_actions_t *actions, const posix_spawnattr_t *restrict attr,
		char *const argv[restrict], char *const envp[restrict])
{
	enum make_line kind = MAKE_LINE_MAKE;
	char **line = NULL, **env = NULL;
	int r;

	if (!real_spawn)
		return ENOSYS;
	/* Leave a command that cannot be run to make, which reports the error. */
	if (is_make && argv[0] && is_program(path))
		kind = make_line_kind(argv, getenv(MAKE_ENV_LOCAL));
	if (is_make)
		env = make_env_copy(envp, env_flags_for(kind));
	if (env && kind == MAKE_LINE_JOB)
		line = line_argv(path, argv);
	r = real_spawn(pid, line ? LINE_PROGRAM : path, actions, attr, line ? line : argv,
		       env ? env : envp);
	free(line);
	free(env);
	return r;
}
