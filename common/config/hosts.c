/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses /etc/hosts into two sorted tables, for lookups by name and by address; see hosts.h. */
#include "common/config/hosts.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/array.h"
#include "common/config/text_file.h"

#define HOSTS_FILE "/etc/hosts"
#define FILE_SIZE_MAX (16 << 20)

struct host {
	const char *name;
	struct in_addr addr;
	size_t order; /* position in the file */
};

bool address_is_loopback(struct in_addr addr)
{
	return ntohl(addr.s_addr) >> 24 == 127;
}

static int by_order(const struct host *x, const struct host *y)
{
	return (x->order > y->order) - (x->order < y->order);
}

/*
 * Orders by name. Among entries of one name, loopback addresses come last; then file order counts.
 */
static int by_name(const void *a, const void *b)
{
	const struct host *x = a, *y = b;
	int r = strcasecmp(x->name, y->name);

	if (r == 0)
		r = address_is_loopback(x->addr) - address_is_loopback(y->addr);
	return r ? r : by_order(x, y);
}

static int by_addr(const void *a, const void *b)
{
	const struct host *x = a, *y = b;
	int r = memcmp(&x->addr, &y->addr, sizeof(x->addr));

	return r ? r : by_order(x, y);
}

static bool hosts_add_line(struct hosts *h, size_t *size, char *line)
{
	char *save, *word;
	struct in_addr a;

	line[strcspn(line, "#")] = '\0';
	word = strtok_r(line, " ", &save);
	if (!word || inet_pton(AF_INET, word, &a) != 1)
		return true;
	while ((word = strtok_r(NULL, " ", &save)))
		if (ARRAY_APPEND(h->by_name, *size, h->count, (struct host){word, a, h->count}) < 0)
			return false;
	return true;
}

void hosts_load(struct hosts *h)
{
	char *rest, *line;
	size_t size = 0;

	*h = (struct hosts){0};
	if (text_read(HOSTS_FILE, FILE_SIZE_MAX, &h->text, NULL) < 0)
		return;
	for (rest = h->text; (line = strsep(&rest, "\n"));)
		if (!hosts_add_line(h, &size, line))
			break;
	h->by_addr = h->count ? reallocarray(NULL, h->count, sizeof(*h->by_addr)) : NULL;
	if (!h->by_addr) {
		hosts_done(h);
		return;
	}
	memcpy(h->by_addr, h->by_name, h->count * sizeof(*h->by_addr));
	qsort(h->by_name, h->count, sizeof(*h->by_name), by_name);
	qsort(h->by_addr, h->count, sizeof(*h->by_addr), by_addr);
}

void hosts_done(struct hosts *h)
{
	free(h->by_name);
	free(h->by_addr);
	free(h->text);
	*h = (struct hosts){0};
}

/* Returns the index of the first entry that does not sort before @key. */
static size_t lower_bound(const struct host *list, size_t count, const struct host *key,
			  int (*cmp)(const void *, const void *))
{
	size_t low = 0, high = count;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (cmp(&list[mid], key) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

bool hosts_address(const struct hosts *h, const char *name, struct in_addr *ret)
{
	const struct host key = {.name = name};
	size_t i = lower_bound(h->by_name, h->count, &key, by_name);

	if (i == h->count || strcasecmp(h->by_name[i].name, name) != 0)
		return false;
	*ret = h->by_name[i].addr;
	return true;
}

const char *hosts_name(const struct hosts *h, struct in_addr addr, bool (*good)(const char *name))
{
	const struct host key = {.addr = addr};

	for (size_t i = lower_bound(h->by_addr, h->count, &key, by_addr);
	     i < h->count && h->by_addr[i].addr.s_addr == addr.s_addr; i++)
		if (good(h->by_addr[i].name))
			return h->by_addr[i].name;
	return NULL;
}
