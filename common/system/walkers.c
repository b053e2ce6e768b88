/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A table of programs that walk trees; see walkers.h. */
#include "common/system/walkers.h"

#include <string.h>

#include "common/array.h"

#define LONG_OPTION "--one-file-system"

struct walker {
	const char *name;
	bool is_find;         /* it has -xdev and -mount instead of LONG_OPTION */
	bool has_x;           /* -x is short for LONG_OPTION */
	bool has_destination; /* its last operand is no top */
	bool changes_cwd;     /* it opens "a/b" as "b", and "a/b/" as "." */
};

static const struct walker walkers[] = {
	{"cp", .has_x = true, .has_destination = true},
	{"du", .has_x = true},
	{"find", .is_find = true},
	{.name = "rm"},
	{"rsync", .has_x = true, .has_destination = true, .changes_cwd = true},
	{.name = "tar"},
};

const struct walker *walker_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(walkers); i++)
		if (!strcmp(walkers[i].name, name))
			return &walkers[i];
	return NULL;
}

bool walker_is_edge_option(const struct walker *w, const char *word)
{
	const bool is_of_find = !strcmp(word, "-xdev") || !strcmp(word, "-mount");

	if (!w)
		return is_of_find || !strcmp(word, LONG_OPTION);
	if (w->is_find)
		return is_of_find;
	if (word[0] != '-')
		return false;
	if (word[1] != '-')
		return w->has_x && strchr(word, 'x');
	/* getopt_long() takes abbreviations. */
	return word[2] && !strncmp(word, LONG_OPTION, strlen(word));
}

static const char *next_word(const struct walker_command *c, const char *word)
{
	word += strlen(word) + 1;
	return word < c->words + c->len ? word : NULL;
}

bool walker_has_edge_option(const struct walker_command *c)
{
	for (const char *word = c->words; (word = next_word(c, word));)
		if (walker_is_edge_option(c->walker, word))
			return true;
	return false;
}

static size_t length_without_slashes(const char *path)
{
	size_t len = strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	return len;
}

static bool is_same_path(const char *a, const char *b)
{
	const size_t len = length_without_slashes(a);

	return len == length_without_slashes(b) && !strncmp(a, b, len);
}

/* True if @word is the end of @cwd, a slash and @name. */
static bool is_split_into(const char *word, const char *cwd, const char *name)
{
	const char *slash;
	size_t len;

	while (!strncmp(word, "./", 2) || !strncmp(word, "../", 3))
		word = strchr(word, '/') + 1;
	slash = strrchr(word, '/');
	if (!slash)
		return !strcmp(word, name);
	len = (size_t)(slash - word);
	return !strcmp(slash + 1, name) && len <= strlen(cwd) &&
	       !strncmp(word, cwd + strlen(cwd) - len, len);
}

bool walker_has_top(const struct walker_command *c, const char *cwd, const char *path)
{
	bool is_named = false;

	for (const char *word = c->words; (word = next_word(c, word));) {
		if (word[0] == '-')
			continue;
		if (is_named)
			return true;
		is_named = c->walker->changes_cwd
				   ? !strcmp(word, path) || is_split_into(word, cwd, path)
				   : is_same_path(word, path);
	}
	return is_named && !c->walker->has_destination;
}
