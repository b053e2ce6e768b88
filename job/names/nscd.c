/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses the requests of nscd's protocol and answers them; see nscd.h. */
#include "job/names/nscd.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/number.h"
#include "common/word_list.h"

#define HEADER 12
#define GROUPS_MAX 65536
#define BUFFER_SIZE (4u << 20) /* for the strings and pointers of the largest reply */

int nscd_parse(const uint8_t *data, size_t len, struct nscd_request *ret)
{
	uint32_t type, key_len;

	if (len < HEADER)
		return -EAGAIN;
	type = le_get32(data + 4);
	key_len = le_get32(data + 8);
	if (le_get32(data) != NSCD_VERSION || key_len > NSCD_REQUEST_MAX - HEADER)
		return -EPROTO;
	if (len < HEADER + key_len)
		return -EAGAIN;
	if (type > NSCD_GROUP_BY_ID && type != NSCD_MEMBERSHIPS)
		return -ENOTSUP;
	if (!key_len || memchr(data + HEADER, '\0', len - HEADER) != data + len - 1)
		return -EPROTO;
	*ret = (struct nscd_request){type, (const char *)data + HEADER};
	return 0;
}

static void pack_length(struct packer *p, const char *text)
{
	pack_u32(p, text ? (uint32_t)strlen(text) + 1 : 1);
}

static void pack_text(struct packer *p, const char *text)
{
	pack_raw(p, text ? text : "", text ? strlen(text) + 1 : 1);
}

/* Writes a header whose fields after "found" all have the value of @found. */
static void pack_bare_header(struct packer *p, uint32_t type, bool found)
{
	unsigned int fields = type <= NSCD_USER_BY_ID ? 8 : 5;

	if (type == NSCD_MEMBERSHIPS)
		fields = 2;
	pack_u32(p, NSCD_VERSION);
	while (fields--)
		pack_u32(p, found);
}

/* These three return 1 if they have written a reply, 0 if nothing is found, or a negative errno. */
static int answer_user(const struct nscd_request *q, char *buffer, struct packer *p)
{
	const int64_t id = number_parse(q->key, 0, UINT32_MAX);
	struct passwd entry, *u = NULL;
	int r = 0;

	if (q->type == NSCD_USER_BY_NAME)
		r = getpwnam_r(q->key, &entry, buffer, BUFFER_SIZE, &u);
	else if (id >= 0)
		r = getpwuid_r((uid_t)id, &entry, buffer, BUFFER_SIZE, &u);
	if (!u)
		return -r;
	pack_u32(p, NSCD_VERSION);
	pack_u32(p, true);
	pack_length(p, u->pw_name);
	pack_length(p, u->pw_passwd);
	pack_u32(p, u->pw_uid);
	pack_u32(p, u->pw_gid);
	pack_length(p, u->pw_gecos);
	pack_length(p, u->pw_dir);
	pack_length(p, u->pw_shell);
	pack_text(p, u->pw_name);
	pack_text(p, u->pw_passwd);
	pack_text(p, u->pw_gecos);
	pack_text(p, u->pw_dir);
	pack_text(p, u->pw_shell);
	return 1;
}

static int answer_group(const struct nscd_request *q, char *buffer, struct packer *p)
{
	const int64_t id = number_parse(q->key, 0, UINT32_MAX);
	struct group entry, *g = NULL;
	uint32_t count = 0;
	int r = 0;

	if (q->type == NSCD_GROUP_BY_NAME)
		r = getgrnam_r(q->key, &entry, buffer, BUFFER_SIZE, &g);
	else if (id >= 0)
		r = getgrgid_r((gid_t)id, &entry, buffer, BUFFER_SIZE, &g);
	if (!g)
		return -r;
	while (g->gr_mem && g->gr_mem[count])
		count++;
	pack_u32(p, NSCD_VERSION);
	pack_u32(p, true);
	pack_length(p, g->gr_name);
	pack_length(p, g->gr_passwd);
	pack_u32(p, g->gr_gid);
	pack_u32(p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_length(p, g->gr_mem[i]);
	pack_text(p, g->gr_name);
	pack_text(p, g->gr_passwd);
	for (uint32_t i = 0; i < count; i++)
		pack_text(p, g->gr_mem[i]);
	return 1;
}

static int answer_memberships(const struct nscd_request *q, gid_t *groups, struct packer *p)
{
	int count = GROUPS_MAX;

	/* The list begins with the group that we name. The client adds its own instead. */
	if (getgrouplist(q->key, (gid_t)-1, groups, &count) < 1)
		return -ERANGE;
	pack_u32(p, NSCD_VERSION);
	pack_u32(p, true);
	pack_u32(p, (uint32_t)count - 1);
	for (int i = 1; i < count; i++)
		pack_u32(p, groups[i]);
	return 1;
}

void nscd_answer(const struct nscd_request *q, struct packer *ret)
{
	_cleanup_free_ void *buffer = malloc(BUFFER_SIZE);
	int r;

	if (!buffer)
		r = -ENOMEM;
	else if (q->type == NSCD_MEMBERSHIPS)
		r = answer_memberships(q, buffer, ret);
	else if (q->type <= NSCD_USER_BY_ID)
		r = answer_user(q, buffer, ret);
	else
		r = answer_group(q, buffer, ret);
	if (r > 0 && ret->len <= NSCD_REPLY_MAX)
		return;
	/*
	 * The protocol has no errors, so a failure is a header without its strings. That fails only
	 * this lookup: after no reply at all, glibc would bypass us for the next hundred.
	 */
	ret->len = 0;
	pack_bare_header(ret, q->type, r != 0);
}

static const char *const databases[] = {"passwd", "group", "initgroups", NULL};

static bool has_other_source(char *line, bool systemd_has_users)
{
	const char *word;
	char *rest;

	line[strcspn(line, "#")] = '\0';
	word = strtok_r(line, ": \t", &rest);
	if (!word || !word_list_has(databases, word))
		return false;
	while ((word = strtok_r(NULL, ": \t", &rest)))
		if (strcmp(word, "files") != 0 && *word != '[' &&
		    (systemd_has_users || strcmp(word, "systemd") != 0))
			return true;
	return false;
}

bool nscd_is_needed(const char *nsswitch, bool systemd_has_users)
{
	_cleanup_free_ char *copy = strdup(nsswitch);
	char *rest = copy;

	while (rest)
		if (has_other_source(strsep(&rest, "\n"), systemd_has_users))
			return true;
	return false;
}

char *nscd_add_module(const char *nsswitch)
{
	static const char module[] = " mosix [!UNAVAIL=return] ";
	struct packer p = {};

	for (const char *line = nsswitch, *end; *line; line = end) {
		const char *name = line + strspn(line, " \t");
		const size_t length = strcspn(name, ": \t\n");
		const char *sources = name + length + strspn(name + length, ": \t");
		_cleanup_free_ char *database = strndup(name, length);

		end = strchrnul(line, '\n');
		end += *end != '\0';
		pack_raw(&p, line, (size_t)(sources - line));
		if (database && word_list_has(databases, database))
			pack_raw(&p, module, strlen(module));
		pack_raw(&p, sources, (size_t)(end - sources));
	}
	pack_u8(&p, '\0');
	if (p.failed)
		free(steal_ptr(p.data));
	return (char *)p.data;
}
