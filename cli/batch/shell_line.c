/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Follows the quotes, substitutions and compound commands of a line; see shell_line.h. It checks no
 * grammar: the shell does that. It also knows the words of bash, in which most scripts are written.
 */
#include "cli/batch/shell_line.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/word_list.h"

#define NESTING_MAX 32
#define BLANKS " \t"
#define WORD_ENDS BLANKS ";&|()<>"
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

#define OPEN_QUOTE "has a quote that it does not close"
#define OPEN_BRACKET "has a bracket that it does not close"

struct scan {
	const char *at;
	struct shell_line *line;
	unsigned int nesting; /* of substitutions */
	bool too_deep;
	bool has_command;
	bool has_loop; /* a command may run after one that follows it in the text */
	bool has_prepared,
		has_used; /* a command has changed the shell; a later one has run in it */
};

/* The commands of the line, or those of a substitution in it. */
struct list {
	const char *open[NESTING_MAX]; /* for each compound command: the text for @unfinished */
	size_t depth;
	/* Commands after "||" or in a function do not run as a rule. 1 + their depth, or 0. */
	size_t aside;
	bool needs_command, is_piped, in_pattern;
};

struct word {
	const char *raw;
	char text[SHELL_WORD_MAX]; /* without quotes */
	size_t len;
	bool is_unknown; /* only the shell can tell its text */
};

struct command {
	struct word name, operand; /* the first argument that is no option */
	size_t assignments, arguments;
	char sets[SHELL_WORD_MAX];
	bool is_first, sets_path, saves_status;
};

enum effect { RUNS, PREPARES, SOURCES };

static const char open_case[] = "begins a 'case' that it does not end";
static const char open_subshell[] = OPEN_BRACKET;

/* ------------------------------------------------------------------ lists of variables */

/* True if @text has @name as a word, and not after "$" or "${". */
static bool has_name(const char *text, const char *name, size_t len)
{
	const char *end = text + strlen(text);

	for (const char *p = text; (p = memmem(p, (size_t)(end - p), name, len)); p++)
		if ((p == text || !strchr(NAME_CHARS "${", p[-1])) && strspn(p, NAME_CHARS) == len)
			return true;
	return false;
}

/* Adds the name that begins @text. In a list, a space follows each name. */
static void add_name(char names[SHELL_WORD_MAX], const char *text)
{
	const size_t len = strspn(text, NAME_CHARS), used = strlen(names);

	if (len && used + len + 1 < SHELL_WORD_MAX && !has_name(names, text, len)) {
		memcpy(names + used, text, len);
		memcpy(names + used + len, " ", sizeof(" "));
	}
}

static void add_names(char names[SHELL_WORD_MAX], const char *more)
{
	for (; *more; more = strchr(more, ' ') + 1)
		add_name(names, more);
}

void shell_line_add_sets(const struct shell_line *line, char names[SHELL_WORD_MAX])
{
	add_names(names, line->sets);
}

bool shell_line_needs(const struct shell_line *line, const char *text, const char *names)
{
	char name[SHELL_WORD_MAX];

	for (const char *p = line->uses; *p; p = strchr(p, ' ') + 1) {
		const size_t len = strcspn(p, " ");

		snprintf(name, sizeof(name), "%.*s", (int)len, p);
		if (has_name(names, name, len) && !has_name(text, name, len) && !getenv(name))
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------ the scan */

/* Substitutions hold commands, so these functions recurse, to a depth of NESTING_MAX. */
/* NOLINTBEGIN(misc-no-recursion) */
static void read_list(struct scan *s);
static void read_double_quotes(struct scan *s, struct word *w);

static bool take(struct scan *s, const char *text)
{
	const size_t len = strlen(text);

	if (strncmp(s->at, text, len) != 0)
		return false;
	s->at += len;
	return true;
}

static void skip_blanks(struct scan *s)
{
	s->at += strspn(s->at, BLANKS);
}

static void note_unfinished(struct scan *s, const char *why)
{
	if (!s->line->unfinished)
		s->line->unfinished = why;
}

static void expect(struct scan *s, const char *end, const char *why)
{
	if (!take(s, end))
		note_unfinished(s, why);
}

static void give_up(struct scan *s)
{
	s->too_deep = true;
	s->at += strlen(s->at);
}

/* ------------------------------------------------------------------ words */

static void append(struct word *w, char c)
{
	if (w->len + 1 < sizeof(w->text))
		w->text[w->len++] = c;
	else
		w->is_unknown = true;
}

static void read_escaped(struct scan *s, struct word *w)
{
	if (*s->at)
		append(w, *s->at++);
	else
		note_unfinished(s, "ends with '\\'");
}

static void read_single_quotes(struct scan *s, struct word *w)
{
	while (*s->at && *s->at != '\'')
		append(w, *s->at++);
	expect(s, "'", OPEN_QUOTE);
}

/* Skips what follows "((". A "<<" in there is a shift. */
static void skip_arithmetic(struct scan *s)
{
	size_t depth = 2;

	for (; *s->at && depth; s->at++) {
		depth += *s->at == '(';
		depth -= *s->at == ')';
	}
	if (depth)
		note_unfinished(s, OPEN_BRACKET);
}

static void skip_backquotes(struct scan *s)
{
	while (*s->at && *s->at != '`')
		s->at += s->at[0] == '\\' && s->at[1] ? 2 : 1;
	expect(s, "`", OPEN_QUOTE);
}

static void read_piece(struct scan *s, struct word *w, bool in_quotes);

/* Reads what follows "$(" or "${". */
static void read_substitution(struct scan *s, struct word *w, const char *end, bool in_quotes)
{
	if (s->nesting == NESTING_MAX) {
		give_up(s);
		return;
	}
	s->nesting++;
	if (*end == ')')
		read_list(s);
	while (*s->at && *s->at != *end)
		read_piece(s, w, in_quotes);
	expect(s, end, OPEN_BRACKET);
	s->nesting--;
}

/* ${NAME:-default} and the like are prepared for its absence. */
static void note_use(struct scan *s)
{
	const bool has_braces = s->at[1] == '{';
	const char *name = s->at + 1 + has_braces, *rest = name + strspn(name, NAME_CHARS);

	if (!has_braces || !strchr("-=+", rest[*rest == ':']))
		add_name(s->line->uses, name);
}

static void read_expansion(struct scan *s, struct word *w, bool in_quotes)
{
	w->is_unknown = true;
	if (*s->at == '$')
		note_use(s);
	if (take(s, "`"))
		skip_backquotes(s);
	else if (take(s, "$(("))
		skip_arithmetic(s);
	else if (take(s, "$("))
		read_substitution(s, w, ")", false);
	else if (take(s, "${"))
		read_substitution(s, w, "}", in_quotes);
	else if (take(s, "$?"))
		s->line->looks_back |= !s->has_command;
	else if (!take(s, "$$"))
		s->at++;
}

/* Text from a web page or a word processor has characters that only look like the shell's. */
static void note_lookalike(struct scan *s, bool begins_word)
{
	if (word_list_has_prefix_of(WORDS("\u00a0", "\u202f"), s->at))
		s->line->lookalike = "a no-break space";
	else if (word_list_has_prefix_of(WORDS("\u200b", "\ufeff"), s->at))
		s->line->lookalike = "an invisible space";
	else if (begins_word && word_list_has_prefix_of(WORDS("\u2018", "\u201c", "\u201e"), s->at))
		s->line->lookalike = "a typographic quote";
	else if (begins_word && word_list_has_prefix_of(WORDS("\u2013", "\u2014", "\u2212"), s->at))
		s->line->lookalike = "a typographic dash";
}

/* Reads one character, quotation or expansion. */
static void read_piece(struct scan *s, struct word *w, bool in_quotes)
{
	if (*s->at == '$' || *s->at == '`') {
		read_expansion(s, w, in_quotes);
	} else if (take(s, "\\")) {
		w->is_unknown |= in_quotes;
		read_escaped(s, w);
	} else if (take(s, "\"")) {
		read_double_quotes(s, w);
	} else if (!in_quotes && take(s, "'")) {
		read_single_quotes(s, w);
	} else {
		if (!in_quotes && !isascii((unsigned char)*s->at))
			note_lookalike(s, s->at == w->raw);
		w->is_unknown |= !in_quotes && strchr("*?[{~", *s->at);
		append(w, *s->at++);
	}
}

static void read_double_quotes(struct scan *s, struct word *w)
{
	while (*s->at && *s->at != '"')
		read_piece(s, w, true);
	expect(s, "\"", OPEN_QUOTE);
}

/* Returns false if no word follows. */
static bool read_word(struct scan *s, struct word *w)
{
	skip_blanks(s);
	*w = (struct word){.raw = s->at};
	if (*s->at == '#')
		return false;
	while (*s->at && !strchr(WORD_ENDS, *s->at))
		read_piece(s, w, false);
	if (s->at > w->raw && s->at[-1] == '=' && take(s, "(")) /* an array */
		read_substitution(s, w, ")", false);
	return s->at > w->raw;
}

/* Takes the next word if it is the reserved word @text. */
static bool take_keyword(struct scan *s, const char *text)
{
	skip_blanks(s);
	return strcspn(s->at, WORD_ENDS) == strlen(text) && take(s, text);
}

static bool is_assignment(const struct word *w)
{
	const char *p = w->raw;

	while (isalnum((unsigned char)*p) || *p == '_')
		p++;
	return p > w->raw && !isdigit((unsigned char)*w->raw) && p[*p == '+'] == '=';
}

/* ------------------------------------------------------------------ simple commands */

static bool take_redirection(struct scan *s, const struct command *c)
{
	const char *op;
	struct word file;

	skip_blanks(s);
	s->line->redirects_both |= s->at[0] == '&' && s->at[1] == '>';
	op = s->at + (*s->at == '&' ? 1 : strspn(s->at, "0123456789"));
	if (*op != '>' && (*op != '<' || *s->at == '&'))
		return false;
	s->at = op + strspn(op, "<>");
	if (s->at == op + 2 && op[0] == '<' && op[1] == '<')
		note_unfinished(s, "begins a here-document");
	s->at += *s->at == '&' || *s->at == '|';
	if (take(s, "(")) { /* bash's <(command) */
		file = (struct word){0};
		read_substitution(s, &file, ")", false);
	} else if (read_word(s, &file) && c->is_first && *op == '>' && op[1] != '&' &&
		   !file.is_unknown) {
		memcpy(s->line->output, file.text, sizeof(file.text));
	}
	return true;
}

static void add_word(struct command *c, const struct word *w)
{
	if (is_assignment(w))
		add_name(c->sets, w->raw);
	if (c->name.raw) {
		c->arguments++;
		if (!c->operand.raw && w->text[0] != '-')
			c->operand = *w;
	} else if (is_assignment(w)) {
		c->assignments++;
		c->sets_path |= !strncmp(w->raw, "PATH=", strlen("PATH="));
		c->saves_status |= !strncmp(strchr(w->raw, '='), "=$?", strlen("=$?"));
	} else {
		c->name = *w;
	}
}

/* True for "conda activate" and the like, which are functions of the user's shell. */
static bool loads_environment(const char *name, const char *verb)
{
	if (!strcmp(name, "module"))
		return word_list_has(WORDS("load", "add", "unload", "rm", "purge", "reset",
					   "restore", "swap", "switch", "use"),
				     verb);
	if (word_list_has(WORDS("conda", "mamba", "micromamba"), name))
		return word_list_has(WORDS("activate", "deactivate"), verb);
	return !strcmp(name, "spack") && !strcmp(verb, "load");
}

static enum effect effect_of(const struct command *c)
{
	const char *name = c->name.text, *operand = c->operand.raw;

	if (!c->name.raw)
		return c->assignments && !c->saves_status ? PREPARES : RUNS;
	if (c->name.is_unknown)
		return RUNS;
	if (word_list_has(WORDS(".", "source"), name))
		return SOURCES;
	if (!strcmp(name, "eval") && operand &&
	    word_list_has_prefix_of(WORDS("$(", "`"), operand + (*operand == '"')))
		return SOURCES;
	if (word_list_has(WORDS("cd", "pushd", "popd"), name) ||
	    (!strcmp(name, "set") && c->arguments) || (!strcmp(name, "exec") && !c->arguments))
		return PREPARES;
	/* Without an operand, most of these only print. */
	if (operand &&
	    word_list_has(WORDS("export", "unset", "readonly", "declare", "typeset", "read",
				"alias", "shopt", "trap", "ulimit", "umask", "ml"),
			  name))
		return PREPARES;
	return loads_environment(name, c->operand.text) ? PREPARES : RUNS;
}

static void note_effect(struct scan *s, const struct list *l, enum effect effect)
{
	s->has_command = true;
	if (s->nesting || l->aside)
		return;
	if (l->is_piped)
		effect = RUNS;
	s->line->ends_by_sourcing = effect == SOURCES;
	if (effect == RUNS)
		s->has_used |= s->has_prepared || s->has_loop;
	else
		s->has_prepared = true;
}

/* Notes what a later line of a script would inherit from @c. */
static void note_legacy(struct scan *s, const struct list *l, const struct command *c)
{
	const bool is_cd = word_list_has(WORDS("cd", "pushd"), c->name.text);

	s->line->has_cd |= is_cd;
	for (size_t i = 0; i < l->depth; i++)
		if (l->open[i] == open_subshell)
			return;
	if (s->nesting || l->is_piped)
		return;
	s->line->keeps_cd |= is_cd;
	if (!c->name.raw || word_list_has(WORDS("export", "readonly", "declare"), c->name.text))
		add_names(s->line->sets, c->sets);
}

static void begin_aside(struct list *l)
{
	if (!l->aside)
		l->aside = l->depth + 1;
	l->needs_command = true;
}

static bool take_empty_brackets(struct scan *s)
{
	skip_blanks(s);
	if (*s->at != '(' || s->at[1 + strspn(s->at + 1, BLANKS)] != ')')
		return false;
	s->at = strchr(s->at, ')') + 1;
	return true;
}

static void define_function(struct scan *s, struct list *l)
{
	note_effect(s, l, PREPARES);
	begin_aside(l);
}

static void read_command(struct scan *s, struct list *l)
{
	struct command c = {.is_first = !s->has_command && !s->nesting};
	struct word w;

	for (;;) {
		if (take_redirection(s, &c))
			continue;
		if (!read_word(s, &w))
			break;
		add_word(&c, &w);
	}
	if (take_empty_brackets(s)) {
		define_function(s, l);
		return;
	}
	if (c.is_first && !c.name.is_unknown && !c.sets_path)
		memcpy(s->line->program, c.name.text, sizeof(c.name.text));
	s->line->looks_back |= c.is_first && !strcmp(c.name.text, "wait");
	note_effect(s, l, effect_of(&c));
	note_legacy(s, l, &c);
}

/* ------------------------------------------------------------------ lists of commands */

static void begin_compound(struct scan *s, struct list *l, const char *why)
{
	if (l->depth == NESTING_MAX)
		give_up(s);
	else
		l->open[l->depth++] = why;
}

static void end_compound(struct list *l)
{
	if (l->depth)
		l->depth--;
	l->in_pattern = false;
}

static bool take_any_keyword(struct scan *s, const char *const *words)
{
	while (*words && !take_keyword(s, *words))
		words++;
	return *words;
}

static bool take_reserved_word(struct scan *s, struct list *l)
{
	static const char open_loop[] = "begins a loop that it does not end";
	struct word w;

	if (take_keyword(s, "if")) {
		begin_compound(s, l, "begins an 'if' that it does not end");
	} else if (take_keyword(s, "{")) {
		begin_compound(s, l, OPEN_BRACKET);
	} else if (take_any_keyword(s, WORDS("while", "until"))) {
		s->has_loop = true;
		begin_compound(s, l, open_loop);
	} else if (take_keyword(s, "for")) {
		s->has_loop = true;
		begin_compound(s, l, open_loop);
		if (read_word(s, &w) && take_keyword(s, "in"))
			while (read_word(s, &w))
				;
	} else if (take_keyword(s, "case")) {
		begin_compound(s, l, open_case);
		l->in_pattern = read_word(s, &w) && take_keyword(s, "in");
	} else if (take_keyword(s, "function")) {
		if (read_word(s, &w))
			take_empty_brackets(s);
		define_function(s, l);
	} else if (take_any_keyword(s, WORDS("fi", "done", "esac", "}"))) {
		end_compound(l);
	} else {
		return take_any_keyword(s, WORDS("then", "elif", "else", "do", "!"));
	}
	return true;
}

static bool take_separator(struct scan *s, struct list *l)
{
	if (take(s, "||")) {
		l->is_piped = false;
		begin_aside(l);
		return true;
	}
	if (take(s, "|&") || take(s, "|")) {
		l->is_piped = l->needs_command = true;
		return true;
	}
	if (take(s, "&&"))
		l->needs_command = true;
	else if (take(s, ";;") || take(s, ";&"))
		l->in_pattern = l->depth && l->open[l->depth - 1] == open_case;
	else if (!take(s, ";") && (*s->at != '&' || s->at[1] == '>' || !take(s, "&")))
		return false;
	l->is_piped = false;
	if (l->aside > l->depth)
		l->aside = 0;
	return true;
}

/* Reads a part of "(a|b)" in a case command. */
static void read_pattern(struct scan *s, struct list *l)
{
	struct word w;

	if (take_keyword(s, "esac"))
		end_compound(l);
	else if (take(s, ")"))
		l->in_pattern = false;
	else if (!read_word(s, &w))
		s->at++;
}

/* Stops at the end of the line, or before the ")" that ends a substitution. */
static void read_list(struct scan *s)
{
	struct list l = {0};

	for (skip_blanks(s); *s->at && *s->at != '#'; skip_blanks(s)) {
		l.needs_command = false;
		if (l.in_pattern) {
			read_pattern(s, &l);
		} else if (*s->at == ')' && !l.depth && s->nesting) {
			return;
		} else if (take(s, ")")) {
			end_compound(&l);
		} else if (take(s, "((")) {
			skip_arithmetic(s);
			note_effect(s, &l, RUNS);
		} else if (take(s, "(")) {
			begin_compound(s, &l, open_subshell);
		} else if (!take_separator(s, &l) && !take_reserved_word(s, &l)) {
			read_command(s, &l);
		}
	}
	s->at += strlen(s->at);
	if (l.depth)
		note_unfinished(s, l.open[l.depth - 1]);
	if (l.needs_command)
		note_unfinished(s, "ends where a command must follow");
}
/* NOLINTEND(misc-no-recursion) */

void shell_line_read(const char *text, struct shell_line *ret)
{
	struct scan s = {.at = text, .line = ret};

	*ret = (struct shell_line){0};
	read_list(&s);
	ret->only_prepares = s.has_prepared && !s.has_used;
	if (s.too_deep)
		*ret = (struct shell_line){0};
}
