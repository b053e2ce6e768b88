/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Refuses scripts, and warns of mistakes; see review.h. "sh -n" judges the syntax. The other rules
 * look only at the first words of a line's commands.
 */
#include "cli/batch/review.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/run/advice/pitfalls.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "common/word_list.h"

#define WARNINGS_MAX 5
#define LINES_PER_SHELL 8192u
#define WORD_SIZE 256
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define OPERATOR_CHARS ";&|<>)"
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* ------------------------------------------------------------------ syntax */

/*
 * No later line can complete one in this frame. The brackets catch an open command, a final
 * backslash and a here-document. An open quote ends within the comment, just before a syntax error.
 */
#define FRAME "( { :; %s\n} ) #' ;;; \" ;;; ` ;;;\n"

/* Returns 0 if each of these lines is a complete command, a positive value if not, or -errno. */
static int check_syntax(const struct batch_line *lines, size_t count)
{
	_cleanup_fd_ int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	_cleanup_file_ FILE *f = null < 0 ? NULL : fdopen(memfd_create("lines", MFD_CLOEXEC), "w");
	pid_t pid;

	if (!f)
		return -errno;
	for (size_t i = 0; i < count; i++)
		if (fprintf(f, FRAME, lines[i].text) < 0)
			return -errno;
	if (fflush(f) < 0 || lseek(fileno(f), 0, SEEK_SET) < 0)
		return -errno;
	pid = child_spawn(WORDS("/bin/sh", "-n"), fileno(f), null, null);
	return pid < 0 ? pid : child_wait(pid);
}

/* Counts the lines before the first one that is no complete command. Returns 0 or -errno. */
static int count_complete(const struct batch *b, size_t *ret)
{
	size_t good = 0;

	for (size_t step = LINES_PER_SHELL; step && good < b->count;) {
		const size_t count = MIN(step, b->count - good);
		const int r = check_syntax(b->lines + good, count);

		if (r < 0)
			return r;
		if (r)
			step = count / 2;
		else
			good += count;
	}
	*ret = good;
	return 0;
}

/* ------------------------------------------------------------------ words */

/* What the words of a line show. */
struct outline {
	bool prepares, works; /* a command changes the shell; another one runs after that */
	bool sources;         /* the last command is "." or the like, which may do work too */
	bool looks_back;      /* the first one is wait, or uses $? */
	bool goes_on;         /* it ends with a backslash that is a word of its own */
	bool has_cd, has_loop, redirects_both;
	const char *lookalike;
	char program[WORD_SIZE], output[WORD_SIZE]; /* of the first command, if they are plain */
	char sets[WORD_SIZE];                       /* names of variables, each before a space */
};

struct command {
	char name[WORD_SIZE], operand[WORD_SIZE]; /* the first argument that is no option */
	char sets[WORD_SIZE];
	bool has_arguments;
};

/* Copies the next word or operator. Quotes and brackets keep their contents in one word. */
static bool next_word(const char **at, char ret[WORD_SIZE])
{
	const char *start = *at + strspn(*at, " \t"), *p = start + strspn(start, "0123456789");
	size_t depth = 0;
	char quote = 0;

	if (!*start || *start == '#')
		return false;
	if (*p && strchr(p == start ? OPERATOR_CHARS : "<>", *p)) {
		p += strspn(p, OPERATOR_CHARS);
	} else {
		for (; *p && (quote || depth || !strchr(" \t" OPERATOR_CHARS, *p)); p++)
			if (*p == '\\' && quote != '\'' && p[1])
				p++;
			else if (quote)
				quote = *p == quote ? '\0' : quote;
			else if (strchr("'\"`", *p))
				quote = *p;
			else if (*p == '(' || (*p == '{' && p > start))
				depth++;
			else if (depth && strchr(")}", *p))
				depth--;
	}
	*(char *)mempcpy(ret, start, MIN((size_t)(p - start), WORD_SIZE - 1)) = '\0';
	*at = p;
	return true;
}

static bool is_plain(const char *word)
{
	return !word[strspn(word, NAME_CHARS "./+-,:@%")] && strlen(word) < WORD_SIZE - 1;
}

/* True if @text has the name as a word, and not after "$" or "${". */
static bool has_name(const char *text, const char *name, size_t len)
{
	const char *end = text + strlen(text);

	for (const char *p = text; (p = memmem(p, (size_t)(end - p), name, len)); p++)
		if ((p == text || !strchr(NAME_CHARS "${", p[-1])) && strspn(p, NAME_CHARS) == len)
			return true;
	return false;
}

/* Adds the names in @more, as far as they fit. Stops at a "=". */
static void add_names(char names[WORD_SIZE], const char *more)
{
	for (size_t len; (len = strspn(more, NAME_CHARS)); more += len + (more[len] == ' '))
		if (strlen(names) + len + 1 < WORD_SIZE && !has_name(names, more, len))
			memcpy(mempcpy(strchr(names, '\0'), more, len), " ", sizeof(" "));
}

/* Text from a web page or a word processor has characters that only look like the shell's. */
static const char *find_lookalike(const char *word)
{
	if (strpbrk(word, "'\""))
		return NULL;
	if (strstr(word, "\u00a0") || strstr(word, "\u202f"))
		return "a no-break space";
	if (strstr(word, "\u200b") || strstr(word, "\ufeff"))
		return "an invisible space";
	if (word_list_has_prefix_of(WORDS("\u2018", "\u201c", "\u201e"), word))
		return "a typographic quote";
	return word_list_has_prefix_of(WORDS("\u2013", "\u2014", "\u2212"), word)
		       ? "a typographic dash"
		       : NULL;
}

static void add_word(struct command *c, const char *word)
{
	const size_t len = strspn(word, NAME_CHARS);
	const bool assigns = len && word[len + (word[len] == '+')] == '=';

	if (assigns && !strstr(word, "=$?"))
		add_names(c->sets, word);
	if (!*c->name) {
		if (!assigns && !word_list_has(WORDS("if", "then", "elif", "else", "fi", "while",
						     "until", "do", "done", "!", "{", "}"),
					       word))
			snprintf(c->name, sizeof(c->name), "%s", word);
		return;
	}
	c->has_arguments = true;
	if (!*c->operand && *word != '-')
		snprintf(c->operand, sizeof(c->operand), "%s", word);
}

static bool sources(const struct command *c)
{
	return word_list_has(WORDS(".", "source"), c->name) ||
	       (!strcmp(c->name, "eval") &&
		word_list_has_prefix_of(WORDS("$(", "`", "\"$(", "\"`"), c->operand));
}

static bool prepares(const struct command *c)
{
	if (!*c->name || sources(c) || word_list_has(WORDS("cd", "pushd", "popd"), c->name))
		return true;
	if (word_list_has(WORDS("set", "exec"), c->name))
		return c->has_arguments == !strcmp(c->name, "set");
	/* These are functions of the user's shell. */
	if (word_list_has(WORDS("module", "conda", "mamba", "micromamba", "spack"), c->name))
		return word_list_has(WORDS("load", "unload", "purge", "reset", "restore", "swap",
					   "switch", "use", "activate", "deactivate"),
				     c->operand) ||
		       (!strcmp(c->name, "module") &&
			word_list_has(WORDS("add", "rm"), c->operand));
	/* Without an operand, most of these only print. */
	return *c->operand &&
	       word_list_has(WORDS("export", "unset", "readonly", "declare", "typeset", "read",
				   "alias", "shopt", "trap", "ulimit", "umask", "ml"),
			     c->name);
}

static void note_command(struct outline *o, const struct command *c)
{
	if (!*c->name && !*c->sets)
		return;
	o->sources = sources(c);
	o->has_cd |= word_list_has(WORDS("cd", "pushd"), c->name);
	if (!prepares(c)) {
		/* In a loop, what stands before may run afterwards. */
		o->works |= o->prepares || o->has_loop;
		return;
	}
	o->prepares = true;
	add_names(o->sets, c->sets);
}

static bool defines_function(const char *word, const struct command *c)
{
	const char *rest = word + strspn(word, NAME_CHARS);

	return !strncmp(rest, "()", 2) || (!*c->name && !strcmp(word, "function"));
}

static void read_outline(const char *text, struct outline *o)
{
	/* What follows "||" or stands in a function does not run as a rule. */
	bool is_aside = false, is_first = true;
	struct command c = {0};
	char word[WORD_SIZE];
	int braces = 0;

	*o = (struct outline){0};
	for (bool has_more = true; has_more;) {
		const char *op = word;

		has_more = next_word(&text, word);
		if (!has_more)
			memcpy(word, ";", sizeof(";"));
		op += strspn(word, "0123456789");
		o->lookalike = o->lookalike ? o->lookalike : find_lookalike(word);
		o->looks_back |= is_first && *word != '(' && !strchr(word, '\'') &&
				 strstr(word, "$?") && !strstr(word, "$$?") &&
				 !strstr(word, "\\$?") && !strstr(word, "$(");
		o->goes_on |= !strcmp(word, "\\");
		if (!*op || !strchr(OPERATOR_CHARS, *op)) {
			const bool is_function = defines_function(word, &c);

			o->prepares |= is_function;
			is_aside |= is_function;
			if (is_aside)
				braces += !strcmp(word, "{") - !strcmp(word, "}");
			o->has_loop |=
				!*c.name && word_list_has(WORDS("while", "until", "for"), word);
			if (!is_function)
				add_word(&c, word);
		} else if (strpbrk(op, "<>")) {
			const bool is_output = *op == '>' && !strchr(op, '&');

			o->redirects_both |= !strncmp(op, "&>", 2);
			if (next_word(&text, word) && is_first && is_output && is_plain(word))
				memcpy(o->output, word, sizeof(word));
		} else if (!strcmp(c.name, "for")) {
			c = (struct command){0};
		} else {
			if (is_first && is_plain(c.name) && !has_name(c.sets, "PATH", 4))
				memcpy(o->program, c.name, sizeof(c.name));
			o->looks_back |= is_first && !strcmp(c.name, "wait");
			if (!is_aside)
				note_command(o, &c);
			is_aside =
				!strcmp(op, "||") || (is_aside && (!strcmp(op, "|") || braces > 0));
			is_first = false;
			c = (struct command){0};
		}
	}
}

/* ------------------------------------------------------------------ scripts */

/* In a list like ". ./job1", ". ./job2", the sourced files are the work. */
static bool is_list_of_sources(const struct batch *b)
{
	struct outline line;

	for (size_t i = 0; i < b->count; i++) {
		read_outline(b->lines[i].text, &line);
		if (!line.sources)
			return false;
	}
	return true;
}

/* True if @text needs one of the variables @names, and only an earlier line can have set it. */
static bool needs_variable(const char *text, const char *names)
{
	char name[WORD_SIZE], quote = 0;

	for (const char *p = text; *names && *p; p++) {
		const char *start = p + 1 + (p[1] == '{');
		const size_t len = *p == '$' && quote != '\'' ? strspn(start, NAME_CHARS) : 0;

		if (*p == '\\' && quote != '\'' && p[1])
			p++;
		else if (quote ? *p == quote : *p == '\'' || *p == '"')
			quote = quote ? '\0' : *p;
		/* ${NAME:-default} and the like are prepared for its absence. */
		if (!len || (p[1] == '{' && strspn(start + len + (start[len] == ':'), "-=+")))
			continue;
		snprintf(name, sizeof(name), "%.*s", (int)len, start);
		if (has_name(names, start, len) && !has_name(text, start, len) && !getenv(name))
			return true;
	}
	return false;
}

/*
 * Returns the first line that is tied to its neighbours, and how in *@ret_why, or NULL.
 * "cd a && ./run" may well precede "./other" in a batch. So a directory ties lines only if the
 * input calls itself a script, or if the mistake would destroy files.
 */
static const struct batch_line *find_tie(const struct batch *b, size_t complete,
					 const char **ret_why)
{
	const bool sources_work = is_list_of_sources(b);
	bool has_had_cd = false, has_had_work = false;
	char variables[WORD_SIZE] = "";
	struct outline line;

	for (size_t i = 0; i < b->count; i++) {
		const char *text = b->lines[i].text, *why = NULL;
		bool removes;

		read_outline(text, &line);
		removes = word_list_has(WORDS("rm", "mv"), basename(line.program));
		if (i == complete || line.goes_on)
			why = "is not a complete command for /bin/sh";
		else if (i + 1 < b->count && line.prepares && !line.works && !sources_work)
			why = "only prepares the shell for later lines";
		else if (i && line.looks_back)
			why = "refers to the command of an earlier line";
		else if (needs_variable(text, variables))
			why = "needs a variable that an earlier line sets";
		else if (has_had_cd && !line.has_cd && !strstr(text, "(cd ") &&
			 (b->has_interpreter || removes))
			why = "would not run in the directory that an earlier line enters";
		else if (b->has_interpreter && has_had_work && removes)
			why = "would remove files while earlier lines still run";
		*ret_why = why;
		if (why)
			return &b->lines[i];
		has_had_cd |= line.has_cd;
		has_had_work |= !removes;
		add_names(variables, line.sets);
	}
	return NULL;
}

/* Writes the command that runs the input as one job. */
static void describe_one_job(const struct batch *b, struct err *ret)
{
	const char *file = batch_input_file(b), *quote, *start = "bash ";

	if (!file) {
		err_set(ret, 0, "save it as FILE and use: mosix-run -q -d bash FILE");
		return;
	}
	quote = strpbrk(file, " \t\"\\$`;&|()<>*?[#") ? "'" : "";
	if (b->has_interpreter && access(file, X_OK) == 0)
		start = strchr(file, '/') ? "" : "./";
	err_set(ret, 0, "use: mosix-run -q -d %s%s%s%s", start, quote, file, quote);
}

int batch_refuse_script(struct batch *b, struct err *e)
{
	const struct batch_line *l = NULL;
	struct err command;
	size_t complete = 0;
	const char *why;
	int r;

	if (b->opts.independent)
		return 0;
	r = count_complete(b, &complete);
	if (r < 0)
		return err_sys(e, r, "cannot check the lines with /bin/sh -n");
	if (b->directive)
		batch_say(b, "line %zu is a %s directive, which belongs to a script",
			  b->directive_number, b->directive);
	else if ((l = find_tie(b, complete, &why)))
		batch_say(b, "line %zu %s: %.60s", l->number, why, l->text);
	else
		return 0;
	batch_say(b, "nothing has run, because each line would be a job with a shell of its own; "
		     "--independent allows that");
	describe_one_job(b, &command);
	return err_set(e, -EINVAL, "to run a script as one job, %s", command.text);
}

/* ------------------------------------------------------------------ warnings */

static bool is_sh_bash(void)
{
	_cleanup_free_ char *path = realpath("/bin/sh", NULL);

	return path && !strcmp(basename(path), "bash");
}

static bool is_builtin(const char *name, bool in_bash)
{
	static const char *const builtins[] = {
		".",     ":",       "alias",  "break", "cd",       "chdir", "command", "continue",
		"echo",  "eval",    "exec",   "exit",  "export",   "false", "getopts", "hash",
		"jobs",  "kill",    "printf", "pwd",   "readonly", "read",  "return",  "set",
		"shift", "test",    "times",  "trap",  "true",     "type",  "ulimit",  "umask",
		"unset", "unalias", "wait",   "case",  NULL};

	/* In bash, any name may be an exported function. */
	return in_bash ? !strchr(name, '/') : word_list_has(builtins, name);
}

/* Does not look again at what the line before has had too. */
static bool has_pitfall(const struct outline *line, const struct outline *before, bool in_bash,
			struct err *e)
{
	if (line->lookalike) {
		err_set(e, 0, "the shell takes %s for part of a word; type the line anew",
			line->lookalike);
		return true;
	}
	if (line->redirects_both && !before->redirects_both && !in_bash) {
		err_set(e, 0,
			"/bin/sh reads '&>' as '&' and '>', so the job does not wait for the "
			"command; write '>FILE 2>&1'");
		return true;
	}
	if (*line->program && strcmp(line->program, before->program) != 0 &&
	    !is_builtin(line->program, in_bash) && pitfall_in_program(line->program, e))
		return true;
	return *line->output && strcmp(line->output, before->output) != 0 &&
	       (pitfall_in_output(line->output, e) || pitfall_in_name(line->output, e));
}

static void warn_of_lines(struct batch *b)
{
	const bool in_bash = is_sh_bash();
	struct outline line, before = {0};
	unsigned int warnings = 0;
	struct err e;

	for (size_t i = 0; i < b->count; i++) {
		const struct batch_line *l = &b->lines[i];

		if (l->state != LINE_WAITING)
			continue;
		read_outline(l->text, &line);
		if (has_pitfall(&line, &before, in_bash, &e) || pitfall_in_variables(l->text, &e)) {
			if (warnings++ == WARNINGS_MAX) {
				batch_say(b, "there are more such lines");
				return;
			}
			batch_say(b, "line %zu: %s", l->number, e.text);
		}
		before = line;
	}
}

static void warn_of_mount_edges(struct batch *b)
{
	for (size_t i = 0; i < b->count; i++) {
		const struct batch_line *l = &b->lines[i];
		char *argv[BATCH_ARGC + 1];

		if (l->state != LINE_WAITING || !batch_line_needs_home(b, l))
			continue;
		batch_say(b,
			  "line %zu asks to stay on one file system, which works only on its home "
			  "node; %s",
			  l->number,
			  batch_line_options(b, l, argv).home
				  ? "such lines stay there"
				  : "elsewhere it fails at other mounts or enters them, so use "
				    "--home");
		return;
	}
}

void batch_warn(struct batch *b)
{
	const struct batch_opts *o = &b->opts;
	struct err e;

	if (o->dry_run && !o->detach && (o->says_queue || b->tty))
		batch_say(b, "nothing runs, because -d means --dry-run here; --detach queues the "
			     "lines");
	if (b->has_interpreter && b->count > 1 && !o->independent) {
		describe_one_job(b, &e);
		batch_say(
			b,
			"the input begins with '#!', but its lines run side by side; to run it as "
			"one job, %s",
			e.text);
	}
	if (o->output && pitfall_in_name(o->output, &e))
		batch_say(b, "%s", e.text);
	if (o->detach && !o->output && pitfall_in_output(NULL, &e))
		batch_say(b, "%s", e.text);
	if (o->detach && batch_input_file(b) && pitfall_in_input(&e))
		batch_say(b, "%s", e.text);
	warn_of_lines(b);
	warn_of_mount_edges(b);
}
