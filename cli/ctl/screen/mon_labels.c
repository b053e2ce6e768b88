/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shortens node names to labels that fit below the bars of mosixctl mon. */
#include "cli/ctl/screen/mon.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static const char *name_of(const Mosix__NodeRow *row)
{
	return row->name ? row->name : "";
}

/*
 * True for letters, digits and the bytes of multi-byte characters, so that no character is split.
 */
static bool is_letter(char c)
{
	return isalnum((unsigned char)c) || (unsigned char)c >= 0x80;
}

/*
 * Returns the length of the names' common prefix, up to its last separator: "rack1-node-" for
 * rack1-node-07 and rack1-node-12.
 */
static size_t common_prefix_len(const Mosix__NodeRow *const *rows, size_t count)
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

/*
 * Returns the length of the names' common domain: ".example.org" for n1.example.org and
 * n2.example.org.
 */
static size_t common_domain_len(const Mosix__NodeRow *const *rows, size_t count)
{
	const char *domain = strchr(name_of(rows[0]), '.');

	for (size_t i = 1; domain && i < count; i++) {
		const char *other = strchr(name_of(rows[i]), '.');

		if (!other || strcmp(other, domain) != 0)
			return 0;
	}
	return domain ? strlen(domain) : 0;
}

static struct mon_label trim_name(const Mosix__NodeRow *row, size_t begin, size_t end)
{
	const char *name = name_of(row);
	size_t len = strlen(name);

	if (begin + end >= len)
		return (struct mon_label){name, 0};
	return (struct mon_label){name + begin, len - begin - end};
}

static int compare_labels(const void *a, const void *b)
{
	const struct mon_label *x = a, *y = b;
	size_t len = x->len < y->len ? x->len : y->len;
	int r = memcmp(x->text, y->text, len);

	return r ? r : (x->len > y->len) - (x->len < y->len);
}

/* True if all labels are non-empty and distinct, so that they identify the nodes. */
static bool are_different(const struct mon_label *labels, size_t count)
{
	struct mon_label *sorted = calloc(count, sizeof(*sorted));
	bool different = sorted != NULL;

	if (!sorted)
		return false;
	memcpy(sorted, labels, count * sizeof(*sorted));
	qsort(sorted, count, sizeof(*sorted), compare_labels);
	for (size_t i = 0; i < count; i++)
		different = different && sorted[i].len &&
			    (!i || compare_labels(&sorted[i - 1], &sorted[i]));
	free(sorted);
	return different;
}

static bool try_labels(const Mosix__NodeRow *const *rows, size_t count, size_t width, size_t begin,
		       size_t end, struct mon_label *ret)
{
	bool fit = true;

	for (size_t i = 0; i < count; i++) {
		ret[i] = trim_name(rows[i], begin, end);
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
	end = common_domain_len(rows, count);
	if (try_labels(rows, count, width, 0, 0, labels) ||
	    try_labels(rows, count, width, 0, end, labels) ||
	    try_labels(rows, count, width, common_prefix_len(rows, count), end, labels))
		return labels;
	free(labels);
	return NULL;
}
