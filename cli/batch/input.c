/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the input of mosix-batch and computes the hash that identifies each line in the state file.
 * Skips blank lines and comments, and refuses input that is not text or is too large.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>
#include <xxhash.h>

#include "cli/batch/batch.h"
#include "cli/run/advice/pitfalls.h"
#include "common/array.h"
#include "common/config/text_file.h"

#define LINE_BYTES_MAX 131071u /* Linux passes no longer argument */
#define INPUT_BYTES_MAX (1u << 30)

struct input {
	FILE *file;
	char *text;
	size_t size;   /* of text */
	size_t bytes;  /* read so far */
	size_t number; /* of the last line */
};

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

/*
 * Reads up to the next LF into in->text. Returns the length, 0 at the end of the input, or an
 * error. Unlike getline(), this gives up on an endless line.
 */
static ssize_t read_to_lf(struct input *in, struct err *e)
{
	size_t len = 0, line_bytes = 0;

	for (int c = 0; c != '\n' && (c = getc_unlocked(in->file)) != EOF;) {
		if (ARRAY_RESERVE(in->text, in->size, len + 2) < 0)
			return err_sys(e, -ENOMEM, "cannot read the lines");
		in->text[len++] = (char)c;
		in->text[len] = '\0';
		if (!c) /* the caller refuses it */
			break;
		line_bytes = c == '\r' || c == '\n' ? 0 : line_bytes + 1;
		if (line_bytes > LINE_BYTES_MAX)
			return err_set(e, -E2BIG,
				       "line %zu has more than %u bytes, which no shell can take: "
				       "put it into a script",
				       in->number + 1, LINE_BYTES_MAX);
		if (++in->bytes > INPUT_BYTES_MAX)
			return err_set(e, -E2BIG, "the lines have more than %u GiB: split them up",
				       INPUT_BYTES_MAX >> 30);
	}
	return ferror(in->file) ? err_sys(e, -errno, "cannot read the lines") : (ssize_t)len;
}

int batch_read(struct batch *b, FILE *f, struct err *e)
{
	struct input in = {.file = f};
	size_t room = 0;
	ssize_t n;

	while ((n = read_to_lf(&in, e)) > 0) {
		if (!in.text[n - 1])
			n = err_set(e, -EINVAL,
				    "line %zu is not text: it contains a NUL byte, as UTF-16 does; "
				    "save the lines as UTF-8",
				    in.number + 1);
		else
			n = add_lines(b, &room, trim_line(in.text, (size_t)n), &in.number, e);
		if (n < 0)
			break;
	}
	free(in.text);
	if (n == 0 && set_hashes(b) < 0)
		return err_sys(e, -ENOMEM, "cannot read the lines");
	return (int)n;
}

void batch_free_lines(struct batch *b)
{
	for (size_t i = 0; i < b->count; i++)
		free(b->lines[i].text);
	free(b->lines);
}
