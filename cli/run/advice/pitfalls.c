/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at a job's program, output and input before it is submitted; see pitfalls.h. */
#include "cli/run/advice/pitfalls.h"

#include <ctype.h>
#include <errno.h>
#include <libgen.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/run/command/find_program.h"
#include "common/array.h"
#include "common/word_list.h"

#define VARIABLE_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* Returns 0 if @path is no directory and allows @mode, or else a negative errno. */
static int try_file(const char *path, int mode)
{
	struct stat st;

	if (stat(path, &st) < 0 || access(path, mode) < 0)
		return -errno;
	return S_ISDIR(st.st_mode) ? -EISDIR : 0;
}

bool pitfall_in_program(const char *name, struct err *e)
{
	char path[PATH_MAX];
	int r;

	if (strchr(name, '/')) {
		r = try_file(name, X_OK);
		return r < 0 && err_sys(e, r, "as things are now, the job cannot run %s", name);
	}
	find_program(name, path);
	if (path[0] || !getenv("PATH"))
		return false;
	err_set(e, 0, "as things are now, the job cannot run %s: not found in PATH", name);
	if (try_file(name, F_OK) == 0)
		err_set(e, 0, "the job cannot run %s: not found in PATH; write ./%s", name, name);
	return true;
}

bool pitfall_in_output(const char *path, struct err *e)
{
	char copy[PATH_MAX];
	int r = path ? try_file(path, W_OK) : -ENOENT;

	if (r == -ENOENT && !(path && *path && path[strlen(path) - 1] == '/')) {
		snprintf(copy, sizeof(copy), "%s", path ? path : "");
		r = access(dirname(copy), W_OK | X_OK) < 0 ? -errno : 0;
	}
	return r < 0 && err_sys(e, r, "as things are now, the job cannot write its output to %s",
				path ? path : "the current directory");
}

/* Returns the first "$NAME" in @text that only another batch system would set, or NULL. */
static const char *find_variable(const char *text, char ret_name[64])
{
	static const char *const prefixes[] = {"SLURM_", "PBS_", "SGE_", "LSB_", NULL};

	for (const char *p = text; (p = strchr(p, '$')); p++) {
		const char *name = p + 1 + (p[1] == '{');
		const int len = (int)strspn(name, VARIABLE_CHARS);

		/* ${NAME:-default} is prepared for its absence. */
		if (!word_list_has_prefix_of(prefixes, name) || (p[1] == '{' && name[len] != '}'))
			continue;
		snprintf(ret_name, 64, "%.*s", len, name);
		if (!getenv(ret_name))
			return p;
	}
	return NULL;
}

bool pitfall_in_variables(const char *text, struct err *e)
{
	char name[64];

	if (!find_variable(text, name))
		return false;
	err_set(e, 0, "MOSIX does not set $%s, so it will be empty in the job", name);
	return true;
}

bool pitfall_in_name(const char *path, struct err *e)
{
	const char *p = path;
	char name[64];
	size_t len = 0;

	/* Slurm's letters, which may follow a width, and LSF's %J and %I. */
	while (!len && (p = strchr(p, '%'))) {
		const char *letter = p + 1 + strspn(p + 1, "0123456789");

		if (*letter && strchr("AaIJjNnstux", *letter) && !isalpha((unsigned char)letter[1]))
			len = (size_t)(letter + 1 - p);
		else
			p++;
	}
	if (!len && (p = find_variable(path, name)))
		len = strlen(name) + (p[1] == '{' ? strlen("${}") : strlen("$"));
	if (!len)
		return false;
	err_set(e, 0, "MOSIX does not replace %.*s in %s, so jobs with this name share one file",
		(int)len, p, path);
	return true;
}

/* ssh and the like leave an idle pipe on standard input, which all their commands inherit. */
static bool is_own_input(const struct stat *input)
{
	char path[64];
	struct stat st;

	snprintf(path, sizeof(path), "/proc/%d/fd/0", getppid());
	return stat(path, &st) == 0 && (st.st_dev != input->st_dev || st.st_ino != input->st_ino);
}

static bool has_input(void)
{
	struct pollfd p = {.fd = STDIN_FILENO, .events = POLLIN};
	struct stat st;
	int bytes;

	if (fstat(STDIN_FILENO, &st) < 0)
		return false;
	/* A file that the caller has begun to read is the caller's, as in "while read". */
	if (S_ISREG(st.st_mode))
		return st.st_size > 0 && lseek(STDIN_FILENO, 0, SEEK_CUR) == 0;
	if (!S_ISFIFO(st.st_mode) && !S_ISSOCK(st.st_mode))
		return false;
	if (poll(&p, 1, 0) > 0)
		return ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes > 0;
	return S_ISFIFO(st.st_mode) && is_own_input(&st);
}

bool pitfall_in_input(struct err *e)
{
	if (!has_input())
		return false;
	err_set(e, 0,
		"a detached job does not get this standard input; let it open a file, as in "
		"sh -c 'PROGRAM <FILE', or add </dev/null if it needs none");
	return true;
}

const char *pitfall_directive(const char *line)
{
	static const char *const marks[] = {"#SBATCH", "#PBS", "#BSUB", "#$", "#OAR", "#HQ"};

	for (size_t i = 0; i < ARRAY_SIZE(marks); i++) {
		const size_t len = strlen(marks[i]);

		if (!strncmp(line, marks[i], len) && line[len + strspn(line + len, " \t")] == '-')
			return marks[i];
	}
	return NULL;
}
