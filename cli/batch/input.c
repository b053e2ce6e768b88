/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the input of mosix-batch and computes the hash that identifies each line in the state file.
 * Skips blank lines and comments, and refuses input that is not text or has too many lines.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>
#include <xxhash.h>

#include "cli/batch/batch.h"
#include "cli/run/advice/pitfalls.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/text_file.h"

/* Counts how often a text has occurred so far. */
struct seen {
	uint64_t text;  /* hash of a line's text */
	uint64_t times; /* lines with this text so far */
	UT_hash_handle hh;
};

static struct seen *find_or_add_seen(struct seen **table, uint64_t text)
{
	struct seen *s;

	HASH_FIND(hh, *table, &text, sizeof(text), s);
	if (s)
		return s;
	s = calloc(1, sizeof(*s));
	if (!s)
		return NULL;
	s->text = text;
	HASH_ADD(hh, *table, text, sizeof(s->text), s);
	return s;
}

/*
 * Identifies each line by its text, and equal lines by their order, because the user may move lines
 * within the file between runs.
 */
static int set_hashes(struct batch *b)
{
	struct seen *table = NULL, *s, *tmp;
	int r = 0;

	for (size_t i = 0; i < b->count && r == 0; i++) {
		struct batch_line *l = &b->lines[i];

		s = find_or_add_seen(&table, XXH3_64bits(l->text, strlen(l->text)));
		if (s)
			l->hash = XXH3_64bits_withSeed(l->text, strlen(l->text), s->times++);
		else
			r = -ENOMEM;
	}
	HASH_ITER (hh, table, s, tmp) {
		HASH_DEL(table, s);
		free(s);
	}
	return r;
}

static bool is_blank_or_comment(const char *text)
{
	text += strspn(text, " \t\r");
	return !*text || *text == '#';
}

/* Notes the comments that mark a script. */
static void note_comment(struct batch *b, const char *text, size_t number)
{
	if (number == 1 && !strncmp(text, "#!", 2) && !strstr(text, "mosix-batch"))
		b->has_interpreter = true;
	if (!b->directive) {
		b->directive = pitfall_directive(text + strspn(text, " \t"));
		b->directive_number = number;
	}
}

static int add_line(struct batch *b, size_t *room, const char *text, size_t number)
{
	if (ARRAY_RESERVE(b->lines, *room, b->count + 1) < 0)
		return -ENOMEM;
	b->lines[b->count] = (struct batch_line){.text = strdup(text), .number = number};
	return b->lines[b->count].text ? (int)(b->count++, 0) : -ENOMEM;
}

/* Removes the line end, and a byte-order mark: cat leaves one wherever a file has begun. */
static char *trim_line(char *text, size_t len)
{
	while (len && (text[len - 1] == '\n' || text[len - 1] == '\r'))
		text[--len] = '\0';
	return text + text_bom_len(text, len);
}

static int not_text_error(const char *text, size_t len, size_t number, struct err *e)
{
	if (number == 1 && text_is_utf16(text, len))
		return err_set(e, -EINVAL, "the lines are saved as UTF-16: save them as UTF-8");
	return err_set(e, -EINVAL, "line %zu is not text: it contains a NUL byte", number);
}

/*
 * Returns the first CR in @text that ends a line, or NULL. A CR within the shell's quotes or after
 * a backslash belongs to the command.
 */
static char *find_cr_line_end(char *text)
{
	char quote = 0;

	for (char *p = text; *p; p++) {
		if (*p == '\\' && quote != '\'' && p[1])
			p++;
		else if (quote)
			quote = *p == quote ? 0 : quote;
		else if (*p == '\'' || *p == '"')
			quote = *p;
		else if (*p == '\r' || (*p == '#' && (p == text || p[-1] == ' ' || p[-1] == '\t')))
			return strchr(p, '\r');
	}
	return NULL;
}

/* Adds the lines of @text, which CRs may separate. *@number counts the lines. */
static int add_lines(struct batch *b, size_t *room, char *text, size_t *number, struct err *e)
{
	for (char *next; text; text = next) {
		next = find_cr_line_end(text);
		if (next)
			*next++ = '\0';
		if (++*number > BATCH_LINES_MAX)
			return err_set(e, -E2BIG, "there are more than %u lines", BATCH_LINES_MAX);
		if (is_blank_or_comment(text))
			note_comment(b, text, *number);
		else if (add_line(b, room, text, *number) < 0)
			return err_sys(e, -ENOMEM, "cannot read the lines");
	}
	return 0;
}

const char *batch_input_file(const struct batch *b)
{
	return b->opts.file && strcmp(b->opts.file, "-") != 0 ? b->opts.file : NULL;
}

int batch_read(struct batch *b, FILE *f, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	size_t size = 0, room = 0, number = 0;
	ssize_t n;
	int r;

	while ((n = getline(&text, &size, f)) >= 0) {
		if (memchr(text, '\0', (size_t)n) || (!number && text_is_utf16(text, (size_t)n)))
			return not_text_error(text, (size_t)n, number + 1, e);
		r = add_lines(b, &room, trim_line(text, (size_t)n), &number, e);
		if (r < 0)
			return r;
	}
	r = ferror(f) ? -errno : set_hashes(b);
	return r < 0 ? err_sys(e, r, "cannot read the lines") : 0;
}

void batch_free_lines(struct batch *b)
{
	for (size_t i = 0; i < b->count; i++)
		free(b->lines[i].text);
	free(b->lines);
}
