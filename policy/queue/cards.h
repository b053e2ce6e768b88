/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The GPUs of a node. Each has a slot, which stays the same while the node is up. A set of them is
 * a mask with one bit for each slot.
 */
#ifndef MOSIX_POLICY_QUEUE_CARDS_H
#define MOSIX_POLICY_QUEUE_CARDS_H

#include <stdint.h>

#include "policy/queue/wish.h"

#define CARDS_MAX 64u
#define CARD_MODEL_SIZE 48

struct cards {
	uint64_t present;
	char models[CARDS_MAX][CARD_MODEL_SIZE];
};

/*
 * Returns the cards whose model has the words of @pattern, in any case and with any separators. So
 * "rtx3090" finds "GeForce RTX 3090", but "a10" finds no "A100". "" finds all. @c may be NULL.
 */
uint64_t cards_of_model(const struct cards *c, const char *pattern);
/*
 * Returns as many cards among @free as @need asks for, or 0 if they are too few. No program uses
 * two makers at once, so the models of these cards begin with the same word.
 */
uint64_t cards_choose(const struct cards *c, uint64_t free, const struct need *need);

#endif
