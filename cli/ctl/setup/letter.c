/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds, encodes and parses the letter for a joining machine (see letter.h), and reserves a free
 * node number for that machine.
 */
#include "cli/ctl/setup/letter.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/config/text_file.h"
#include "common/fd.h"
#include "common/net/message.h"

#define MAP_MAX (1 << 20)
#define NODES_MAX 65535
/* Lists the numbers that are reserved for machines which have not joined yet. */
#define GIVEN_FILE CONF_RUN "/given-numbers"
#define GIVEN_SECONDS 3600

void letter_done(struct letter *l)
{
	explicit_bzero(l->key, sizeof(l->key));
	free(l->map);
	l->map = NULL;
}

bool letter_is_valid_name(const char *name)
{
	size_t len = strlen(name);

	return len && len <= HOST_NAME_MAX && name[0] != '-' &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_") ==
		       len;
}

/* ------------------------------------------------------------------ a free number */

struct number_choice {
	const char *name; /* of the joining machine; "" = unknown */
	uint32_t number;  /* its earlier or newly chosen number; 0 = none */
	bool taken[NODES_MAX + 1];
};

/*
 * Marks the numbers reserved for other machines, and copies those lines to @keep. Reuses a number
 * reserved for the joining machine.
 */
static void read_given(FILE *f, struct number_choice *g, FILE *keep, time_t now)
{
	char name[HOST_NAME_MAX + 2];
	long long at;
	unsigned int n;

	while (fscanf(f, "%u %lld %65s", &n, &at, name) == 3) {
		if (n < 1 || n > NODES_MAX || now - at > GIVEN_SECONDS || at > now)
			continue;
		if (!strcmp(name, g->name) && !g->taken[n]) {
			g->number = n;
			continue;
		}
		g->taken[n] = true;
		fprintf(keep, "%u %lld %s\n", n, at, name);
	}
}

/*
 * Marks the numbers that nodes have. Returns false if the joining machine is already a linked node.
 */
static bool read_nodes(const Mosix__Reply *nodes, struct number_choice *g)
{
	for (size_t i = 0; i < nodes->n_nodes; i++) {
		const Mosix__NodeRow *row = nodes->nodes[i];
		bool same = *g->name && row->name && !strcmp(row->name, g->name);

		if (same && row->up)
			return false;
		if (row->node > NODES_MAX)
			continue;
		/* A known name means that the machine was reinstalled: reuse its number. */
		if (same)
			g->number = row->node;
		else
			g->taken[row->node] = true;
	}
	return true;
}

static uint32_t choose_number(struct number_choice *g)
{
	for (uint32_t n = 1; n <= NODES_MAX && !g->number; n++)
		if (!g->taken[n])
			g->number = n;
	return g->number;
}

/*
 * Reserves a number for the machine: its earlier number, else the lowest that no node has and that
 * was not reserved in the last hour. Returns 0 if none was chosen; the machine then asks for one
 * when it joins.
 */
static uint32_t reserve_number(const Mosix__Reply *nodes, const char *name)
{
	_cleanup_free_ struct number_choice *g = calloc(1, sizeof(*g));
	_cleanup_free_ char *text = NULL;
	_cleanup_file_ FILE *f = NULL;
	int fd = open(GIVEN_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	time_t now = time(NULL);
	size_t len;
	FILE *keep;

	f = fd < 0 ? NULL : fdopen(fd, "r+");
	if (!f) {
		fd_close(fd);
		return 0;
	}
	if (!g || flock(fd, LOCK_EX) < 0)
		return 0;
	g->name = name;
	if (!read_nodes(nodes, g))
		return 0;
	keep = open_memstream(&text, &len);
	if (!keep)
		return 0;
	read_given(f, g, keep, now);
	if (choose_number(g))
		fprintf(keep, "%u %lld %s\n", g->number, (long long)now, *name ? name : "-");
	if (fclose(keep) != 0 || ftruncate(fd, 0) < 0 || pwrite(fd, text, len, 0) != (ssize_t)len)
		return 0;
	return g->number;
}

/* ------------------------------------------------------------------ writing */

/* Lists this node as the first seed, then other linked nodes in case this one is down some day. */
static void list_seeds(const Mosix__Reply *nodes, uint16_t port, struct letter *l)
{
	size_t n = 0, count = 0;

	for (int own = 1; own >= 0; own--) {
		for (size_t i = 0; i < nodes->n_nodes && count < CONF_SEEDS / 2; i++) {
			const Mosix__NodeRow *row = nodes->nodes[i];
			char text[24];
			struct in_addr a;

			if (row->self != own || !row->up || !row->address ||
			    inet_pton(AF_INET, row->address, &a) != 1)
				continue;
			n += (size_t)snprintf(l->seeds + n, sizeof(l->seeds) - n, "%s%s",
					      count++ ? ", " : "", address_text(a, port, text));
		}
	}
}

int letter_write(struct ctl *ctl, const char *name, struct letter *ret)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	struct err e;
	struct conf c;
	int r;

	*ret = (struct letter){0};
	conf_init(&c);
	r = conf_load(&c, CONF_FILE, &e);
	if (r < 0 && r != -ENOENT)
		return ctl_fail(CTL_FAILED, &e);
	r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	if (key_load(c.key_path, ret->key, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	ret->port = c.port;
	ret->grace = c.grace;
	ret->number = reserve_number(nodes, name);
	list_seeds(nodes, c.port, ret);
	(void)text_read(c.map_path, MAP_MAX, &ret->map, NULL);
	return 0;
}

void letter_key_text(const struct letter *l, char ret[2 * KEY_SIZE + 1])
{
	for (size_t i = 0; i < KEY_SIZE; i++)
		snprintf(ret + 2 * i, 3, "%02x", l->key[i]);
}

json_t *letter_to_json(const struct letter *l)
{
	json_t *o = json_object();
	char key[2 * KEY_SIZE + 1];

	letter_key_text(l, key);
	json_object_set_new(o, "mosix", json_integer(1));
	json_object_set_new(o, "key", json_string(key));
	json_object_set_new(o, "number", json_integer(l->number));
	json_object_set_new(o, "port", json_integer(l->port));
	json_object_set_new(o, "grace", json_integer(l->grace));
	json_object_set_new(o, "seeds", ctl_json_str(l->seeds));
	json_object_set_new(o, "map", l->map ? ctl_json_str(l->map) : json_null());
	explicit_bzero(key, sizeof(key));
	return o;
}

/* ------------------------------------------------------------------ reading */

static bool read_key(const char *text, uint8_t ret[KEY_SIZE])
{
	unsigned int byte;

	if (!text || strlen(text) != 2 * KEY_SIZE ||
	    strspn(text, "0123456789abcdef") != 2 * KEY_SIZE)
		return false;
	for (size_t i = 0; i < KEY_SIZE; i++) {
		sscanf(text + 2 * i, "%2x", &byte);
		ret[i] = (uint8_t)byte;
	}
	return true;
}

/* Accepts only a list of addresses, because the text goes into the configuration file. */
static bool read_seeds(const char *text, struct letter *l)
{
	if (!text || !*text || strspn(text, "0123456789.:, ") != strlen(text))
		return false;
	return snprintf(l->seeds, sizeof(l->seeds), "%s", text) < (int)sizeof(l->seeds);
}

static bool read_number(const json_t *o, const char *name, json_int_t max, uint32_t *ret)
{
	const json_t *v = json_object_get(o, name);
	json_int_t n = json_integer_value(v);

	*ret = (uint32_t)n;
	return json_is_integer(v) && n >= 0 && n <= max;
}

int letter_read(const char *text, struct letter *ret, struct err *e)
{
	/* Skip any text that the remote login shell printed first. */
	const char *begin = text[0] == '{' ? text : strstr(text, "\n{");
	json_t *o = begin ? json_loads(begin, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
	const char *map = json_string_value(json_object_get(o, "map"));
	uint32_t port = 0;
	bool good;

	*ret = (struct letter){0};
	good = read_key(json_string_value(json_object_get(o, "key")), ret->key) &&
	       read_seeds(json_string_value(json_object_get(o, "seeds")), ret) &&
	       read_number(o, "number", NODES_MAX, &ret->number) &&
	       read_number(o, "port", 65535, &port) && port &&
	       read_number(o, "grace", 86400, &ret->grace);
	ret->port = (uint16_t)port;
	if (good && map)
		ret->map = strdup(map);
	json_decref(o);
	if (good && (ret->map || !map))
		return 0;
	letter_done(ret);
	return err_set(e, -EPROTO,
		       "the other node sent an invalid reply; check that it has the same version "
		       "of MOSIX (mosixctl --version)");
}
