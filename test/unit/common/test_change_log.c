/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the rules of a job's log in every order of events: mosix-mfs issues records and may crash,
 * home applies or refuses them, its replies come in any order, the guest closes the log for a
 * socket, and mosixd passes a message on. Nobody may hear of a change that home lacks, and nobody
 * may wait for ever.
 */
#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "common/change_log/rules.h"
#include "test/unit/harness.h"

#define RECORDS 3

/* The checker must find each of these. */
enum flaw { NO_FLAW, NO_CONFIRMATION, HOME_GOES_ON, MARK_BEFORE_CLOSE, FORGETS_RECORDS, FLAWS };

enum { IDLE, SAVED, ANNOUNCED, CONFIRMED }; /* mosix-mfs, with the record @next */
enum { BEFORE, BEGUN, WAITING, PASSED };    /* the guest and mosixd */

/* Sets of records have a bit for each number. */
struct world {
	struct change_log log;
	uint8_t client, next, previous, crashes;
	uint8_t saved, sent, answered; /* answered: the job takes them for done */
	uint8_t done, refused;         /* at home */
	uint8_t guest, guest_mark;
	uint8_t daemon, daemon_mark, told; /* told: what the job knew when it spoke */
};

static enum flaw flaw;

/* Each event returns false if it cannot happen now. */
static bool client_steps(struct world *w)
{
	const uint8_t bit = (uint8_t)(1u << w->next);

	if (w->client == IDLE && (w->next > RECORDS || !w->log.is_open))
		return false;
	if (w->client == IDLE) {
		w->saved |= bit;
	} else if (w->client == SAVED) {
		w->previous = (uint8_t)change_log_announce(&w->log, w->next);
	} else if (w->client == CONFIRMED) {
		w->sent |= bit;
		w->answered |= bit;
	} else if (flaw != NO_CONFIRMATION && !change_log_confirm(&w->log, w->previous)) {
		w->saved &= (uint8_t)~bit;
		w->client = CONFIRMED;
	}
	w->client = (w->client + 1) % (CONFIRMED + 1);
	w->next += w->client == IDLE;
	return true;
}

static bool client_crashes(struct world *w)
{
	w->next += w->client != IDLE;
	w->client = IDLE;
	if (flaw == FORGETS_RECORDS)
		w->saved = 0;
	w->sent |= w->saved;
	for (unsigned int n = 1; n <= RECORDS; n++)
		if (w->saved & 1u << n && change_log_mark(&w->log) < n)
			(void)change_log_announce(&w->log, n);
	return ++w->crashes <= 2;
}

static uint8_t next_at_home(const struct world *w)
{
	const unsigned int open = w->sent & ~(unsigned int)(w->done | w->refused);

	return (uint8_t)(open & -open);
}

static bool home_applies(struct world *w)
{
	const uint8_t bit = w->refused && flaw != HOME_GOES_ON ? 0 : next_at_home(w);

	w->done |= bit;
	return bit;
}

static bool home_refuses(struct world *w)
{
	const uint8_t bit = next_at_home(w);

	w->refused |= bit;
	return bit;
}

static bool reply_arrives(struct world *w, unsigned int n)
{
	if (!(w->saved & (w->done | w->refused) & 1u << n))
		return false;
	change_log_settle(&w->log, n, w->done & 1u << n);
	w->saved &= (uint8_t)~(1u << n);
	return true;
}

static bool guest_steps(struct world *w)
{
	if (w->guest == PASSED ||
	    (w->guest == WAITING && !change_log_has_reached(&w->log, w->guest_mark)))
		return false;
	if (w->guest == (flaw == MARK_BEFORE_CLOSE ? BEGUN : BEFORE))
		w->log.is_open = false;
	else if (w->guest != WAITING)
		w->guest_mark = (uint8_t)change_log_mark(&w->log);
	w->guest++;
	return true;
}

static bool daemon_steps(struct world *w)
{
	if (w->daemon == PASSED ||
	    (w->daemon == WAITING && !change_log_has_reached(&w->log, w->daemon_mark)))
		return false;
	if (w->daemon == BEFORE)
		w->told = w->answered;
	else if (w->daemon == BEGUN)
		w->daemon_mark = (uint8_t)change_log_mark(&w->log);
	w->daemon++;
	return true;
}

#define PLAIN_EVENTS 6

static bool happens(struct world *w, unsigned int event)
{
	static bool (*const plain[PLAIN_EVENTS])(struct world *w) = {client_crashes, client_steps,
								     home_applies,   home_refuses,
								     guest_steps,    daemon_steps};

	return event < PLAIN_EVENTS ? plain[event](w) : reply_arrives(w, event - PLAIN_EVENTS + 1);
}

/* Through a socket, the job can tell all that it knows at any time. */
static bool is_right(const struct world *w, bool is_at_rest)
{
	if ((w->daemon == PASSED && w->told & ~w->done) ||
	    (w->guest == PASSED && w->answered & ~w->done))
		return false;
	return !is_at_rest ||
	       (w->refused ? w->log.has_failed : w->daemon == PASSED && w->guest == PASSED);
}

static int compare_worlds(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct world));
}

static void keep_node(void *node)
{
}

/* Returns the number of wrong states. */
static size_t explore(size_t *ret_count)
{
	const size_t room = 1u << 20;
	struct world *all = calloc(room, sizeof(*all));
	size_t count = 1, wrong = 0;
	void *seen = NULL;

	assert_non_null(all);
	all->next = 1;
	all->log.is_open = true;
	for (size_t i = 0; i < count && !wrong; i++) {
		bool is_at_rest = true; /* unless mosix-mfs crashes */

		for (unsigned int event = 0; event < PLAIN_EVENTS + RECORDS; event++) {
			struct world *w = memcpy(&all[count], &all[i], sizeof(*w));

			if (!happens(w, event))
				continue;
			is_at_rest &= event == 0;
			count += !tfind(w, &seen, compare_worlds) &&
				 tsearch(w, &seen, compare_worlds);
			assert_true(count < room);
		}
		wrong += !is_right(&all[i], is_at_rest);
	}
	tdestroy(seen, keep_node);
	free(all);
	*ret_count = count;
	return wrong;
}

static void test_every_order_keeps_the_promise(void **state)
{
	size_t count;

	flaw = NO_FLAW;
	assert_int_equal(explore(&count), 0);
	print_message("%zu states\n", count);
}

static void test_flaws_are_found(void **state)
{
	size_t count;

	for (flaw = NO_FLAW + 1; flaw < FLAWS; flaw++)
		assert_true(explore(&count) > 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_order_keeps_the_promise),
		cmocka_unit_test(test_flaws_are_found),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
