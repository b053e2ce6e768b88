/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Scans a line of a recipe just enough to find the programs that it names; see recipe_line.h. A
 * line that the scanner cannot follow counts as a job, or as a sub-make if it contains the word
 * "make". Both choices work for every line.
 */
#include "cli/make/recipe_line.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "common/word_list.h"

#define WORD_MAX 256
#define PATTERN_MAX 1024

static const char *const shells[] = {"sh", "bash", "dash", "ksh", "mksh", "zsh", "ash", NULL};
static const char *const makes[] = {"make", "gmake", "mosix-make", NULL};
/* Shell words that a command follows. */
static const char *const keywords[] = {"if", "then", "elif", "else", "while",   "until", "do",
				       "!",  "time", "exec", "{",    "command", NULL};
/* Commands that are cheap and mostly work on files at home. */
static const char *const light[] = {
	":",      ".",          "[",       "ar",   "basename", "cat",   "cd",     "chmod", "cmp",
	"cp",     "dirname",    "done",    "echo", "esac",     "exit",  "export", "false", "fi",
	"gcc-ar", "gcc-ranlib", "install", "ln",   "mkdir",    "mv",    "printf", "pwd",   "ranlib",
	"return", "rm",         "rmdir",   "set",  "shift",    "sleep", "test",   "touch", "trap",
	"true",   "umask",      "unset",   "wait", "}",        NULL,
};

/* Commands that gain privileges, which is impossible in a job. */
static const char *const privileged[] = {"sudo", "doas", "su", "pkexec", NULL};

static const char *base_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

/* Returns the script of a shell's -c option, or NULL if @argv is not a shell with -c. */
static const char *script_of(char *const argv[])
{
	if (!argv[0] || !word_list_has(shells, base_of(argv[0])))
		return NULL;
	for (size_t i = 1; argv[i] && argv[i][0] == '-'; i++) {
		const char *flags = argv[i] + 1;

		/* Handle "-ec" as well as "-euo pipefail -c". */
		if (flags[0] != '-' && flags[0] && flags[strlen(flags) - 1] == 'o' && argv[i + 1])
			i++;
		else if (flags[0] != '-' && strchr(flags, 'c'))
			return argv[i + 1];
	}
	return NULL;
}

/* ------------------------------------------------------------------------ words of a script */

struct words {
	const char *at;
	char word[WORD_MAX]; /* without quotes; truncated if too long */
	bool begins;         /* the word stands where a command may begin */
	bool odd;            /* the script has syntax that this scanner does not follow */
};

static void append_to_word(struct words *w, size_t *len, char c)
{
	if (*len + 1 < sizeof(w->word))
		w->word[(*len)++] = c;
	w->word[*len] = '\0';
}

/* Appends quoted text to the word. @w->at points just past the opening quote. */
static void read_quoted(struct words *w, size_t *len, char quote)
{
	while (*w->at && *w->at != quote) {
		if (quote == '"' && *w->at == '\\' && w->at[1])
			w->at++;
		else if (quote == '"' && (*w->at == '`' || (*w->at == '$' && w->at[1] == '(')))
			w->odd = true;
		append_to_word(w, len, *w->at++);
	}
	if (*w->at)
		w->at++;
}

static void read_word(struct words *w)
{
	size_t len = 0;

	w->word[0] = '\0';
	while (*w->at && !strchr(" \t\n;&|()<>", *w->at)) {
		char c = *w->at++;

		if (c == '\'' || c == '"')
			read_quoted(w, &len, c);
		else if (c == '`' || (c == '$' && *w->at == '('))
			w->odd = true;
		else if (c == '\\' && *w->at)
			append_to_word(w, &len, *w->at++);
		else
			append_to_word(w, &len, c);
	}
}

/* Skips ">file", "2>&1" or "<<EOF", which contain no command. */
static void skip_redirection(struct words *w)
{
	char first = *w->at;

	while (*w->at == '<' || *w->at == '>' || *w->at == '&' || *w->at == '|')
		w->at++;
	w->odd |= first == '<' && w->at[-1] == '<'; /* a here document follows */
	w->at += strspn(w->at, " \t");
	read_word(w);
}

/* Reads the next word, whether or not it begins a command. Returns false at the end. */
static bool next_word(struct words *w)
{
	for (;;) {
		char c = *w->at;

		if (!c)
			return false;
		if (c == '\\' && w->at[1] == '\n') {
			w->at += 2;
		} else if (c == ' ' || c == '\t') {
			w->at++;
		} else if (strchr("\n;&|()", c)) {
			w->begins = true;
			w->at++;
		} else if (c == '<' || c == '>') {
			skip_redirection(w);
		} else if (c == '#') {
			w->at += strcspn(w->at, "\n");
		} else {
			read_word(w);
			return true;
		}
	}
}

static bool is_assignment(const char *word)
{
	size_t n = strspn(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_");

	return n && word[n] == '=';
}

/* Reads the next word that names a program. Returns false at the end. */
static bool next_command(struct words *w)
{
	while (next_word(w)) {
		bool begins = w->begins;

		w->begins = false;
		if (!begins)
			continue;
		if (word_list_has(keywords, w->word) || is_assignment(w->word)) {
			w->begins = true;
			continue;
		}
		/* In "for x in words" and "case word in", the next words are not commands. */
		if (!strcmp(w->word, "for") || !strcmp(w->word, "case"))
			continue;
		return true;
	}
	return false;
}

/* ------------------------------------------------------------------------------- decisions */

static bool matches_pattern(const char *text, const char *patterns)
{
	char glob[PATTERN_MAX + 2];

	while (patterns && *patterns) {
		size_t len = strcspn(patterns, "\n");

		if (len && len < PATTERN_MAX) {
			snprintf(glob, sizeof(glob), "*%.*s*", (int)len, patterns);
			if (fnmatch(glob, text, 0) == 0)
				return true;
		}
		patterns += len + (patterns[len] == '\n');
	}
	return false;
}

static bool any_matches(char *const argv[], const char *patterns)
{
	for (; *argv; argv++)
		if (matches_pattern(*argv, patterns))
			return true;
	return false;
}

/* Returns true if any word that @next finds in @script names one of @programs. */
static bool names_any_of(const char *script, bool (*next)(struct words *w),
			 const char *const *programs)
{
	struct words w = {.at = script, .begins = true};

	while (next(&w))
		if (word_list_has(programs, base_of(w.word)))
			return true;
	return false;
}

static bool is_light(const char *script)
{
	struct words w = {.at = script, .begins = true};

	while (next_command(&w))
		if (!word_list_has(light, base_of(w.word)))
			return false;
	return !w.odd;
}

enum make_line make_line_kind(char *const argv[], const char *patterns)
{
	const char *script = script_of(argv);

	/* Check every word: next_command() misses make in "env A=b make" and "nice make". */
	if (script ? names_any_of(script, next_word, makes)
		   : argv[0] && word_list_has(makes, base_of(argv[0])))
		return MAKE_LINE_MAKE;
	if (script ? is_light(script) : argv[0] && word_list_has(light, base_of(argv[0])))
		return MAKE_LINE_LIGHT;
	if (script ? names_any_of(script, next_command, privileged)
		   : argv[0] && word_list_has(privileged, base_of(argv[0])))
		return MAKE_LINE_LOCAL;
	if (patterns && (script ? matches_pattern(script, patterns) : any_matches(argv, patterns)))
		return MAKE_LINE_LOCAL;
	return MAKE_LINE_JOB;
}

void make_line_name(char *const argv[], char *ret, size_t size)
{
	const char *script = script_of(argv);
	struct words w = {.at = script ? script : "", .begins = true};

	snprintf(ret, size, "%s", base_of(argv[0]));
	while (script && next_command(&w)) {
		snprintf(ret, size, "%s", base_of(w.word));
		if (!word_list_has(light, base_of(w.word)))
			return;
	}
}
