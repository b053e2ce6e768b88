/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches text, because the files that a command names need not exist yet; see home_shm.h. */
#include "cli/run/command/home_shm.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/own_shm.h"

#define SCRIPT_MAX_BYTES (32u << 10)
#define WORDS_MAX 4 /* among which a script is looked for */
#define SEPARATORS " \t\n;&|<>()\"'"

/* Whatever precedes the name may be an option, as in -T/dev/shm. */
static bool is_named_in(const char *text)
{
	for (const char *p = text; (p = strstr(p, OWN_SHM_USUAL));) {
		p += strlen(OWN_SHM_USUAL);
		if (!isalnum((unsigned char)*p) && *p != '_' && *p != '-' && *p != '.')
			return true;
	}
	return false;
}

static bool has_shell_suffix(const char *name)
{
	const char *suffix = strrchr(name, '.');

	return suffix && !strcmp(suffix, ".sh");
}

/* Programs in other languages mostly keep their own memory there, which is faster in the job's. */
static bool is_named_in_shell_script(const char *path)
{
	_cleanup_free_ char *text = NULL;
	_cleanup_fd_ int fd = -1;
	char start[64] = "";
	struct stat st;

	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (fd < 0 || read(fd, start, sizeof(start) - 1) <= 0)
		return false;
	start[strcspn(start, "\n")] = '\0';
	if (!has_shell_suffix(path) && (strncmp(start, "#!", 2) != 0 || !strstr(start, "sh")))
		return false;
	text = calloc(1, SCRIPT_MAX_BYTES + 1);
	return text && pread(fd, text, SCRIPT_MAX_BYTES, 0) > 0 && is_named_in(text);
}

/* Looks at the scripts of "bash job.sh" and "sh -c './job a'", but opens no other argument. */
static bool is_named_in_argument(char *const *argv)
{
	unsigned int words = 0;

	for (; argv[0] && argv[1] && words < WORDS_MAX; argv++) {
		_cleanup_free_ char *copy = strndup(argv[1], PATH_MAX);
		bool is_program = !strcmp(argv[0], "-c");
		char *rest;

		for (const char *word = copy ? strtok_r(copy, SEPARATORS, &rest) : NULL;
		     word && words++ < WORDS_MAX; word = strtok_r(NULL, SEPARATORS, &rest)) {
			if ((has_shell_suffix(word) || (is_program && strchr(word, '/'))) &&
			    is_named_in_shell_script(word))
				return true;
			is_program = false;
		}
	}
	return false;
}

static bool is_tmpdir(void)
{
	const char *tmpdir = getenv("TMPDIR");
	_cleanup_free_ char *real = tmpdir ? realpath(tmpdir, NULL) : NULL;

	return tmpdir && path_is_within(real ? real : tmpdir, OWN_SHM_USUAL);
}

bool home_shm_is_named(const struct run_opts *o, const char *program, const char *cwd)
{
	for (char *const *word = o->argv; *word; word++)
		if (is_named_in(*word))
			return true;
	return path_is_within(cwd, OWN_SHM_USUAL) || (o->output && is_named_in(o->output)) ||
	       is_tmpdir() || is_named_in_argument(o->argv) || is_named_in_shell_script(program);
}
