/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares this node's mounts with the paths of a job, as text; see private_mounts.h. */
#include "job/container/private_mounts.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/safe_text.h"
#include "common/system/mountinfo.h"

/* mosixd waits for this, so only so many mounts are looked for, in so much of a command. */
#define SEARCHES_MAX 16
#define SEARCH_BYTES 16384

static bool is_private(const struct mountinfo *m, uint32_t uid)
{
	return !strncmp(m->type, "fuse", strlen("fuse")) && !strstr(m->options, ",allow_other") &&
	       strstr(m->options, ",user_id=") && number_after(m->options, ",user_id=", 10) == uid;
}

/* Desktops and AppImages mount these unasked, and most jobs of their user never look there. */
static bool is_incidental(const struct mountinfo *m)
{
	return path_is_within(m->point, "/run") || strstr(m->point, "/.mount_") ||
	       !strcmp(m->type, "fuse.gvfsd-fuse") || !strcmp(m->type, "fuse.portal");
}

/* True if @word, seen from the directory @cwd, lies in @tree. Follows no symbolic links. */
static bool leads_into(char *word, const ProtobufCBinaryData *cwd, const char *tree)
{
	char path[2 * PATH_MAX];
	size_t len = *word == '/' || cwd->len == 1 ? 0 : cwd->len;

	if (len + strlen(word) + 2 > sizeof(path))
		return false;
	memcpy(path, cwd->data, len);
	path[len] = '\0';
	for (const char *name; (name = strsep(&word, "/"));) {
		if (!strcmp(name, "..") && len)
			len = (size_t)(strrchr(path, '/') - path);
		else if (*name && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
			len += (size_t)snprintf(path + len, sizeof(path) - len, "/%s", name);
		path[len] = '\0';
	}
	return path_is_within(path, tree);
}

/* @text may be a name with blanks, an option with a value, or a script. */
static bool names_tree(const ProtobufCBinaryData *text, const ProtobufCBinaryData *cwd,
		       const char *tree)
{
	_cleanup_free_ char *whole = text->len ? strndup((char *)text->data, text->len) : NULL;
	_cleanup_free_ char *words = whole ? strdup(whole) : NULL;
	char *rest = words;

	for (char *word; (word = strsep(&rest, " \t\n\"'`()<>;&|=,:"));)
		if (*word && leads_into(word, cwd, tree))
			return true;
	return whole && leads_into(whole, cwd, tree);
}

static bool is_named(const Mosix__JobSpec *s, const char *tree)
{
	for (size_t i = 0, bytes = 0;
	     i < s->n_argv && (bytes += s->argv[i].len + 1) <= SEARCH_BYTES; i++)
		if (names_tree(&s->argv[i], &s->cwd, tree))
			return true;
	return names_tree(&s->cwd, &s->cwd, tree) || names_tree(&s->program, &s->cwd, tree) ||
	       names_tree(&s->output, &s->cwd, tree);
}

/* Returns the list of mounts, or NULL if @uid has no private one. That holds until one is added. */
static char *read_if_any(uint32_t uid)
{
	static int watch = -1;
	static uint32_t without; /* the latest such user, or 0 */
	_cleanup_free_ char *text = NULL;
	char option[32];

	if (mountinfo_has_changed(&watch))
		without = 0;
	if (uid == 0 || uid == without || mountinfo_read(0, &text) < 0)
		return NULL;
	snprintf(option, sizeof(option), ",user_id=%u", uid);
	if (strstr(text, option))
		return steal_ptr(text);
	without = uid;
	return NULL;
}

enum private_mount private_mounts_find(const Mosix__JobSpec *s, struct err *ret)
{
	_cleanup_free_ char *text = read_if_any(s->uid);
	const bool has_named_nodes = s->any_cpu || s->n_allowed;
	unsigned int searches = 0;
	struct mountinfo m;
	char *rest;

	if (!text)
		return PRIVATE_MOUNT_NONE;
	rest = text;
	for (int r; (r = mountinfo_next(&rest, &m));) {
		bool is_used;

		if (r < 0 || !is_private(&m, s->uid))
			continue;
		is_used = searches++ < SEARCHES_MAX && is_named(s, m.point);
		if (!is_used && (has_named_nodes || is_incidental(&m)))
			continue;
		err_set(ret, 0,
			"other nodes cannot use your FUSE mount %.200s; "
			"mount "
			"that with -o allow_root%s",
			m.point,
			is_used ? "" : ", or use --on all for a job that does not need it");
		text_make_safe(ret->text);
		return is_used ? PRIVATE_MOUNT_NAMED : PRIVATE_MOUNT_PRESENT;
	}
	return PRIVATE_MOUNT_NONE;
}
