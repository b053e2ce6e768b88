/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What nodes are called below their bars. */
#include "cli/human.h"
#include "cli/screen/mon.h"
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static const char *name_of(const Mosix__NodeRow *row)
{
	return row->name ? row->name : "";
}

/* Bytes of a longer character count as letters, too, so that none is cut. */
static bool is_letter(char c)
{
	return isalnum((unsigned char)c) || (unsigned char)c >= 0x80;
}

/* "rack1-node-" of rack1-node-07 and rack1-node-12: up to what is no letter and no digit. */
static size_t common_begin(const Mosix__NodeRow *const *rows, size_t count)
{
	const char *first = name_of(rows[0]);
	size_t n = strlen(first);

	for (size_t i = 1; i < count; i++) {
		const char *name = name_of(rows[i]);
		size_t same = 0;

		while (same < n && name[same] == first[same])
			same++;
		n = same;
	}
	while (n && is_letter(first[n - 1]))
		n--;
	return n;
}

/* ".example.org" of n1.example.org and n2.example.org: from a dot on. */
static size_t common_end(const Mosix__NodeRow *const *rows, size_t count)
{
	const char *domain = strchr(name_of(rows[0]), '.');

	for (size_t i = 1; domain && i < count; i++) {
		const char *other = strchr(name_of(rows[i]), '.');

		if (!other || strcmp(other, domain) != 0)
			return 0;
	}
	return domain ? strlen(domain) : 0;
}

static struct mon_label cut(const Mosix__NodeRow *row, size_t begin, size_t end)
{
	const char *name = name_of(row);
	size_t len = strlen(name);

	if (begin + end >= len)
		return (struct mon_label){name, 0};
	return (struct mon_label){name + begin, len - begin - end};
}

static int compare(const void *a, const void *b)
{
	const struct mon_label *x = a, *y = b;
	size_t len = x->len < y->len ? x->len : y->len;
	int r = memcmp(x->text, y->text, len);

	return r ? r : (x->len > y->len) - (x->len < y->len);
}

/* Names tell nodes apart only if each has one of its own. */
static bool are_different(const struct mon_label *labels, size_t count)
{
	struct mon_label *sorted = calloc(count, sizeof(*sorted));
	bool different = sorted != NULL;

	if (!sorted)
		return false;
	memcpy(sorted, labels, count * sizeof(*sorted));
	qsort(sorted, count, sizeof(*sorted), compare);
	for (size_t i = 0; i < count; i++)
		different =
			different && sorted[i].len && (!i || compare(&sorted[i - 1], &sorted[i]));
	free(sorted);
	return different;
}

static bool try(const Mosix__NodeRow *const *rows, size_t count, size_t width, size_t begin,
		size_t end, struct mon_label *ret)
{
	bool fit = true;

	for (size_t i = 0; i < count; i++) {
		ret[i] = cut(rows[i], begin, end);
		fit = fit && ret[i].len <= width;
	}
	return fit && are_different(ret, count);
}

struct mon_label *mon_labels(const Mosix__NodeRow *const *rows, size_t count, size_t width)
{
	struct mon_label *labels = calloc(count + 1, sizeof(*labels));
	size_t end;

	if (!labels || !count)
		return labels;
	end = common_end(rows, count);
	if (try(rows, count, width, 0, 0, labels) || try(rows, count, width, 0, end, labels) ||
	    try(rows, count, width, common_begin(rows, count), end, labels))
		return labels;
	free(labels);
	return NULL;
}
