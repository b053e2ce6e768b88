/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes the file that holds the administrator's settings (admin_state.h). */
#include "daemon/base/admin_state.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/storage/state_file.h"

#define FILE_MAX 4096

/* The file has one word per line, for each setting that is on. */
static const struct state_word {
	const char *name;
	size_t offset;
} words[] = {
	{"drain", offsetof(struct admin_state, drain)},
	{"block", offsetof(struct admin_state, block)},
	{"stay", offsetof(struct admin_state, stay)},
	{"balance-off", offsetof(struct admin_state, balance_off)},
};

#define WORDS ARRAY_SIZE(words)

static bool *setting_of(struct admin_state *k, const struct state_word *w)
{
	return (bool *)((char *)k + w->offset);
}

static void parse_line(struct admin_state *k, const char *line, size_t len)
{
	for (size_t i = 0; i < WORDS; i++) {
		if (strlen(words[i].name) == len && !memcmp(words[i].name, line, len)) {
			*setting_of(k, &words[i]) = true;
			return;
		}
	}
	if (len && line[0] != '#')
		log_warn("Ignoring an unknown line in %s", ADMIN_STATE_FILE);
}

void admin_state_load(struct admin_state *k)
{
	_cleanup_free_ char *text = NULL;
	const char *p;
	size_t len, n;
	int r;

	r = file_read_at(AT_FDCWD, ADMIN_STATE_FILE, FILE_MAX, &text, &len);
	if (r < 0) {
		if (r != -ENOENT)
			log_err("Cannot read %s: %s", ADMIN_STATE_FILE, strerror(-r));
		return;
	}
	for (p = text; p < text + len; p += n + 1) {
		n = strcspn(p, "\n");
		parse_line(k, p, n);
	}
}

void admin_state_store(struct ev_loop *loop, struct admin_state *k, void (*done)(void *arg, int r),
		       void *arg)
{
	char text[256] = "";

	for (size_t i = 0; i < WORDS; i++) {
		if (!*setting_of(k, &words[i]))
			continue;
		strcat(text, words[i].name);
		strcat(text, "\n");
	}
	state_file_write(loop, (struct state_file){ADMIN_STATE_FILE, text, 0644, done, arg});
}
