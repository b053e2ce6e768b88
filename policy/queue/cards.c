/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Matches the models of GPUs; see cards.h. */
#include "policy/queue/cards.h"

#include <ctype.h>
#include <string.h>

static bool is_in_word(const char *p)
{
	return isalnum((unsigned char)*p);
}

static bool has_words_at(const char *model, const char *pattern)
{
	for (; *pattern; pattern++) {
		if (!is_in_word(pattern))
			continue;
		while (*model && !is_in_word(model))
			model++;
		if (tolower((unsigned char)*model) != tolower((unsigned char)*pattern))
			return false;
		model++;
	}
	return !is_in_word(model);
}

static bool has_words(const char *model, const char *pattern)
{
	for (const char *p = model; *p; p++)
		if (is_in_word(p) && (p == model || !is_in_word(p - 1)) && has_words_at(p, pattern))
			return true;
	return !*pattern;
}

uint64_t cards_of_model(const struct cards *c, const char *pattern)
{
	uint64_t found = 0;

	for (unsigned int slot = 0; c && slot < CARDS_MAX; slot++)
		if (c->present >> slot & 1 && has_words(c->models[slot], pattern))
			found |= UINT64_C(1) << slot;
	return found;
}

static bool has_same_maker(const char *a, const char *b)
{
	const size_t len = strcspn(a, " ");

	return len == strcspn(b, " ") && !strncmp(a, b, len);
}

uint64_t cards_choose(const struct cards *c, uint64_t free, const struct need *need)
{
	uint64_t left = need->gpus ? free & cards_of_model(c, need->gpu_model) : 0;

	while (left) {
		const unsigned int first = (unsigned int)__builtin_ctzll(left);
		uint64_t chosen = 0;
		uint32_t count = 0;

		for (unsigned int slot = first; slot < CARDS_MAX; slot++) {
			if (!(left >> slot & 1) ||
			    !has_same_maker(c->models[first], c->models[slot]))
				continue;
			chosen |= UINT64_C(1) << slot;
			if (++count == need->gpus)
				return chosen;
		}
		left &= ~chosen;
	}
	return 0;
}
