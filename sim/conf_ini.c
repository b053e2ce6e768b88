/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the scenario files of mosix-sim, and its presets, which have the same INI format. */
#include "sim/conf.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/config/ini.h"
#include "common/config/text_file.h"

#define FILE_SIZE_MAX (64 << 10)

struct reader {
	struct sim_conf conf;
	const char *section;
	const struct conf_key *key; /* the last one in this section, or NULL */
};

static const struct conf_key *find_key(const char *section, const char *name)
{
	for (unsigned int i = 0; i < conf_key_count; i++)
		if (!strcmp(conf_keys[i].name, name) && !strcmp(conf_keys[i].section, section))
			return &conf_keys[i];
	return NULL;
}

/* Unlike in mosixd.conf, quotes and '#' belong to the value, which may name a file. */
static int set_value(struct reader *r, char *value, struct err *e)
{
	char *comment = strstr(value, " ;");

	if (comment)
		*comment = '\0';
	return sim_conf_set(&r->conf, r->key, text_trim(value), e);
}

static int read_line(struct reader *r, char *text, struct err *e)
{
	const char *first = text + strspn(text, " ");
	struct ini_line line;

	/* An indented line gives the key above it another value. */
	if (r->key && first > text && *first && !ini_is_comment(first))
		return set_value(r, text, e);
	line = ini_split(text);
	if (line.kind == INI_NOTHING)
		return 0;
	if (line.kind == INI_SECTION) {
		r->section = line.name;
		r->key = NULL;
		return 0;
	}
	if (line.kind != INI_VALUE)
		return err_set(e, -EINVAL, "expected [section] or name = value");
	r->key = find_key(r->section, line.name);
	if (!r->key)
		return err_set(e, -EINVAL, "unknown key \"%s\" in [%s]", line.name, r->section);
	return set_value(r, line.rest, e);
}

int sim_conf_text(struct sim_conf *c, const char *name, const char *text, struct err *e)
{
	_cleanup_free_ char *copy = strdup(text);
	struct reader r = {.conf = *c, .section = ""};
	char *rest = copy;

	if (!copy)
		return err_set(e, -ENOMEM, "%s: out of memory", name);
	for (char *p = copy; *p; p++)
		if (*p != '\n' && isspace((unsigned char)*p))
			*p = ' ';
	for (unsigned int line = 1; rest; line++)
		if (read_line(&r, strsep(&rest, "\n"), e) < 0)
			return err_wrap(e, -EINVAL, "%s:%u", name, line);
	*c = r.conf;
	return 0;
}

int sim_conf_scenario(struct sim_conf *c, const char *name, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	int r;

	for (unsigned int i = 0; i < preset_count; i++)
		if (!strcmp(presets[i].name, name))
			return sim_conf_text(c, name, presets[i].text, e);
	r = text_read(name, FILE_SIZE_MAX, &text, e);
	if (r == -ENOENT)
		return err_sys(e, r, "%s is not a preset and cannot be opened as a file", name);
	return r < 0 ? r : sim_conf_text(c, name, text, e);
}
