/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps unread keys in the order in which they were typed; see typed_ahead.h. */
#include "cli/run/user/typed_ahead.h"

#include <poll.h>
#include <unistd.h>

#include "common/fd.h"

static void add_key(struct typed_ahead *k, uint8_t key)
{
	if (k->len < sizeof(k->unread))
		k->unread[k->len++] = key;
	else
		k->is_cut = true;
}

void typed_ahead_note_sent(struct typed_ahead *k, const uint8_t *keys, size_t len)
{
	for (size_t i = 0; i < len; i++)
		k->last_sent[k->sent++ % sizeof(k->last_sent)] = keys[i];
}

void typed_ahead_note_unread(struct typed_ahead *k, const uint8_t *keys, size_t len, bool is_cut)
{
	k->is_known = true;
	k->is_cut = is_cut;
	for (size_t i = 0; i < len; i++)
		add_key(k, keys[i]);
}

void typed_ahead_note_taken(struct typed_ahead *k, uint64_t taken)
{
	k->is_cut |= taken + (k->is_known ? sizeof(k->last_sent) : 0) < k->sent;
	for (; !k->is_cut && taken < k->sent; taken++)
		add_key(k, k->last_sent[taken % sizeof(k->last_sent)]);
}

static bool has_text(const struct typed_ahead *k)
{
	for (size_t i = 0; i < k->len; i++)
		if (k->unread[i] != '\n' && k->unread[i] != '\r')
			return true;
	return k->is_cut;
}

bool typed_ahead_give_back(struct typed_ahead *k, struct term *t)
{
	uint8_t key;

	/* The keys that have come since must follow ours. */
	while (k->len && !k->is_cut && t->raw && term_is_foreground(t) &&
	       fd_poll(t->fd, POLLIN, 0) == POLLIN && read(t->fd, &key, 1) == 1)
		add_key(k, key);
	term_set_cooked(t);
	/* The shell must not run the first half of a command. */
	return (!k->is_cut && term_push_keys(t, k->unread, k->len)) || !has_text(k);
}
