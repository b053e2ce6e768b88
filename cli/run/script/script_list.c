/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the files that the first words of a command name; see script_list.h. */
#include "cli/run/script/script_list.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/run/command/find_program.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define WORDS_MAX 32
#define PLAIN_BYTES_MAX (1 << 20) /* a larger file that is not executable is data */

/* Remembers the file that each word named at first, because mosix-batch repeats its words. */
static struct word {
	char *text;
	bool is_command; /* it was looked up in PATH */
	char *path;      /* NULL: nothing to watch */
	bool is_text, is_executable;
	uint64_t digest;
} seen[2 * WORDS_MAX];

struct search {
	struct script_list *found;
	unsigned int words;
	bool has_script; /* further text files are its data */
};

bool script_is_text(const char *path)
{
	_cleanup_fd_ int fd = -1;
	char start[256];
	struct stat st;
	ssize_t len;

	if (stat(path, &st) == 0 && S_ISREG(st.st_mode))
		fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	len = fd < 0 ? 0 : fd_read_up_to(fd, start, sizeof(start));
	return len > 0 && !memchr(start, '\0', (size_t)len);
}

/* The job would find another file at such a path. */
static bool is_private_to_jobs(const char *path)
{
	static const char *const trees[] = {"/dev/", "/proc/", "/run/", "/sys/"};

	for (size_t i = 0; i < ARRAY_SIZE(trees); i++)
		if (!strncmp(path, trees[i], strlen(trees[i])))
			return true;
	return false;
}

static void examine(struct word *w)
{
	char program[PATH_MAX] = "";
	const char *path = w->text;
	struct stat st;

	if (w->is_command && !strchr(path, '/')) {
		find_program(w->text, program);
		path = program;
	}
	if (is_private_to_jobs(path) || stat(path, &st) < 0)
		return;
	w->is_executable = st.st_mode & 0111;
	if (!w->is_executable && st.st_size > PLAIN_BYTES_MAX)
		return;
	w->is_text = script_is_text(path);
	if ((w->is_text || (w->is_executable && st.st_uid != 0)) &&
	    script_digest(path, &w->digest) == 0)
		w->path = strdup(path);
}

static const struct word *look_up(const char *text, bool is_command)
{
	static size_t next;
	struct word *w;

	for (w = seen; w < seen + ARRAY_SIZE(seen); w++)
		if (w->text && w->is_command == is_command && !strcmp(w->text, text))
			return w;
	w = &seen[next++ % ARRAY_SIZE(seen)];
	free(w->text);
	free(w->path);
	*w = (struct word){.text = strdup(text), .is_command = is_command};
	if (w->text)
		examine(w);
	return w;
}

static void take_word(struct search *s, const char *text, bool is_command)
{
	struct script_list *l = s->found;
	const struct word *w;
	Mosix__Script *m;

	if (s->words++ >= WORDS_MAX || l->count == SCRIPTS_MAX)
		return;
	w = look_up(text, is_command);
	if (!w->path || (s->has_script && !w->is_executable))
		return;
	/* A script from PATH may only start an interpreter. */
	s->has_script |= w->is_text && !strcmp(w->path, text);
	m = l->list[l->count] = &l->scripts[l->count];
	mosix__script__init(m);
	m->path = l->paths[l->count++];
	snprintf(m->path, PATH_MAX, "%s", w->path);
	m->has_digest = true;
	m->digest = w->digest;
}

static const char *next_word(char **rest)
{
	const char *word;

	while ((word = strsep(rest, " \t\"'")) && !*word)
		;
	return word;
}

/* Returns false if the result does not fit. */
static bool join_path(const char *directory, const char *name, char ret[PATH_MAX])
{
	return snprintf(ret, PATH_MAX, "%s%s%s", *name == '/' ? "" : directory,
			*name == '/' || !*directory ? "" : "/", name) < PATH_MAX;
}

/* The arguments of later commands are often files that other jobs write too, as in "tee -a log". */
static void take_shell_command(struct search *s, const char *line)
{
	_cleanup_free_ char *copy = strndup(line, strcspn(line, "#"));
	char directory[PATH_MAX] = "", path[PATH_MAX], *command;
	bool is_first = true;

	for (char *rest = copy; s->words < WORDS_MAX && (command = strsep(&rest, "\n;&|()"));) {
		const char *word;

		command[strcspn(command, "<>")] = '\0';
		word = next_word(&command);
		if (!word)
			continue;
		if (!strcmp(word, "cd")) {
			word = next_word(&command);
			if (!word || !join_path(directory, word, path))
				return;
			memcpy(directory, path, sizeof(path));
			continue;
		}
		if (join_path(strchr(word, '/') ? directory : "", word, path))
			take_word(s, path, true);
		while (is_first && (word = next_word(&command)) && join_path(directory, word, path))
			take_word(s, path, false);
		is_first = false;
	}
}

void script_list_fill(struct script_list *l, char *const *argv)
{
	struct search s = {.found = l};

	for (size_t i = 0; argv[i] && s.words < WORDS_MAX; i++) {
		if (i && !strcmp(argv[i - 1], "-c") && strpbrk(argv[i], " \t\n;&|<>"))
			take_shell_command(&s, argv[i]);
		else
			take_word(&s, argv[i], i == 0);
	}
}
