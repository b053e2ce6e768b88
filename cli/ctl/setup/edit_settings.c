/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes single settings in mosixd.conf for mosixctl init, join, invite and leave. The rest of the
 * file is kept, normalised as by text_read() (UTF-8, line ends, blanks). Each written setting gets
 * a mark, by which 'mosixctl leave' tells it from the administrator's settings.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/config/text_file.h"
#include "common/fd.h"

#define FILE_MAX (64 << 10)
#define MARK "# set by mosixctl"

/* The places in the text where a setting is or could go. Each is NULL if it does not exist. */
struct setting_position {
	const char *header;  /* just after the header of its section */
	const char *comment; /* a commented-out line with the default value */
	const char *note;    /* just after a commented-out other value, which is kept */
	const char *line;    /* the line that sets it */
};

static const char *skip_blanks(const char *p)
{
	return p + strspn(p, " ");
}

static bool is_section(const char *line, const char *name)
{
	const char *typed = skip_blanks(line + 1);
	size_t len = conf_match_name(typed, name);

	return len && *skip_blanks(typed + len) == ']';
}

/* True if @line has the form "key = …". */
static bool is_assignment(const char *line, const char *key)
{
	size_t len = conf_match_name(line, key);
	char next = *skip_blanks(line + len);

	return len && (next == '=' || next == ':');
}

static const char *next_line(const char *p)
{
	p += strcspn(p, "\n");
	return p + (*p == '\n');
}

/* Returns the length of a line without trailing blanks. */
static size_t line_length(const char *line)
{
	size_t len = strcspn(line, "\n");

	while (len && line[len - 1] == ' ')
		len--;
	return len;
}

static bool is_marked(const char *line)
{
	size_t len = line_length(line), mark = strlen(MARK);

	return len > mark && !memcmp(line + len - mark, MARK, mark);
}

/* Returns the default value of a setting, as its comment in the packaged file shows it. */
static const char *default_value(const char *key, char buf[16])
{
	struct conf c;

	conf_init(&c);
	buf[0] = '\0';
	if (!strcmp(key, "port"))
		snprintf(buf, 16, "%u", c.port);
	else if (!strcmp(key, "grace"))
		snprintf(buf, 16, "%u", c.grace);
	return buf;
}

/* True if nothing is lost when the comment "#key = …" at @line is replaced. */
static bool has_default_value(const char *line, const char *key)
{
	const char *value = skip_blanks(line + strcspn(line, "=:") + 1);
	char usual[16];
	size_t len = line_length(value);

	return !len || (len == strlen(default_value(key, usual)) && !memcmp(value, usual, len));
}

static struct setting_position find_place(const char *text, const char *section, const char *key)
{
	struct setting_position ret = {0};
	bool inside = false;

	for (const char *p = text; *p; p = next_line(p)) {
		const char *line = skip_blanks(p);

		if (*line == '[') {
			inside = is_section(line, section);
			if (inside && !ret.header)
				ret.header = next_line(p);
		} else if (inside && is_assignment(line, key)) {
			ret.line = p;
		} else if (inside && (*line == '#' || *line == ';') &&
			   is_assignment(skip_blanks(line + 1), key)) {
			if (has_default_value(line, key))
				ret.comment = p;
			else
				ret.note = next_line(p);
		}
	}
	return ret;
}

int setup_replace_file(const char *path, const char *text, struct err *e)
{
	_cleanup_free_ char *target = realpath(path, NULL);
	struct stat st = {.st_mode = 0644};
	int r;

	if (target && stat(target, &st) < 0)
		return err_sys(e, -errno, "cannot access %s", path);
	r = file_replace_at(AT_FDCWD, target ? target : path, text, strlen(text),
			    st.st_mode & 07777);
	if (r == 0 && target && chown(target, st.st_uid, st.st_gid) < 0)
		r = -errno;
	return r < 0 ? err_sys(e, r, "cannot write %s", path) : 0;
}

/* Writes @text to @path, with the part from @from to @to replaced by @new. */
static int replace_range(const char *path, const char *text, const char *from, const char *to,
			 const char *new, struct err *e)
{
	_cleanup_free_ char *all = NULL;

	if (asprintf(&all, "%.*s%s%s", (int)(from - text), text, new, to) < 0) {
		all = NULL;
		return err_sys(e, -ENOMEM, "cannot change %s", path);
	}
	return setup_replace_file(path, all, e);
}

static int read_conf(const char *path, char **ret, struct err *e)
{
	int r = text_read(path, FILE_MAX, ret, e);

	if (r != -ENOENT)
		return r;
	*ret = strdup("");
	return *ret ? 0 : err_sys(e, -ENOMEM, "cannot read %s", path);
}

int conf_file_set(const char *path, const char *section, const char *key, const char *value,
		  struct err *e)
{
	_cleanup_free_ char *text = NULL, *new = NULL;
	const char *from, *to, *end;
	struct setting_position p;
	int r;

	r = read_conf(path, &text, e);
	if (r < 0)
		return r;
	p = find_place(text, section, key);
	end = text + strlen(text);
	from = p.line      ? p.line
	       : p.comment ? p.comment
	       : p.note    ? p.note
	       : p.header  ? p.header
			   : end;
	to = p.line || p.comment ? next_line(from) : from;
	/*
	 * Start with a newline if the file's last line lacks one, and add a missing section header.
	 */
	if (asprintf(&new, "%s%s%s%s%s = %s  " MARK "\n",
		     from > text && from[-1] != '\n' ? "\n" : "", p.header ? "" : "[",
		     p.header ? "" : section, p.header ? "" : "]\n", key, value) < 0) {
		new = NULL;
		return err_sys(e, -ENOMEM, "cannot change %s", path);
	}
	return replace_range(path, text, from, to, new, e);
}

/*
 * Returns the setting's line as a comment; the caller frees it. A marked line reverts to the
 * default value, and a line that the administrator wrote keeps its text.
 */
static char *comment_out(const char *line, const char *key)
{
	char usual[16], *ret;
	int r;

	if (is_marked(line)) {
		default_value(key, usual);
		r = asprintf(&ret, "#%s =%s%s\n", key, *usual ? " " : "", usual);
	} else {
		r = asprintf(&ret, "#%.*s\n", (int)line_length(line), line);
	}
	return r < 0 ? NULL : ret;
}

static int unset_setting(const char *path, const char *section, const char *key, bool only_marked,
			 struct err *e)
{
	_cleanup_free_ char *text = NULL, *new = NULL;
	struct setting_position p;
	int r;

	r = read_conf(path, &text, e);
	if (r < 0)
		return r;
	p = find_place(text, section, key);
	if (!p.line || (only_marked && !is_marked(p.line)))
		return 0;
	new = comment_out(p.line, key);
	if (!new)
		return err_sys(e, -ENOMEM, "cannot change %s", path);
	return replace_range(path, text, p.line, next_line(p.line), new, e);
}

int conf_file_unset(const char *path, const char *section, const char *key, struct err *e)
{
	return unset_setting(path, section, key, false, e);
}

int conf_file_unset_marked(const char *path, const char *section, const char *key, struct err *e)
{
	return unset_setting(path, section, key, true, e);
}
