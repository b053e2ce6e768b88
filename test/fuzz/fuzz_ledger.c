/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the lines of a ledger, and the sums and exit statuses in them. Folding must lose no job.
 */
#include "test/fuzz/fuzz.h"

#include "daemon/accounts/sums.h"
#include "daemon/base/storage/ledger_lines.h"
#include "daemon/home/ended/exit_statuses.h"

static void take_sums(struct unpacker u)
{
	const struct sums_query q = {.uid = -1, .last_hour = UINT32_MAX, .span = SPAN_WEEK};
	struct sums *t = sums_new(4);
	struct sums_answer a;
	uint64_t jobs = 0;
	struct sum s;

	while (sum_unpack(&u, &s) && sums_add(t, &s) == 0)
		jobs += s.jobs;
	fuzz_check(sums_query(t, &q, &a) == 0 && a.count <= 4);
	for (size_t i = 0; i < a.count; i++) {
		fuzz_check(!*sum_period(&a.rows[i]).s == (a.rows[i].span == SPAN_EVER));
		jobs -= a.rows[i].jobs;
	}
	fuzz_check(jobs == 0);
	free(a.rows);
	sums_free(t);
}

static void take_statuses(struct unpacker u)
{
	struct exit_statuses *t = exit_statuses_new();

	while (exit_statuses_unpack(t, &u))
		fuzz_check(exit_statuses_find(t, le_get64(u.data - EXIT_STATUS_PACKED_BYTES), 0));
	exit_statuses_free(t);
}

static bool is_same(void *arg, struct unpacker *entry)
{
	const struct unpacker *in = arg;

	return entry->len == in->len && !memcmp(entry->data, in->data, in->len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct unpacker in = {.data = data, .len = size};
	struct packer text = {0};
	uint64_t serial = 0;

	take_sums(in);
	take_statuses(in);
	ledger_lines_put(&text, 1, data, size);
	fuzz_check(ledger_lines_parse(text.data, text.len, &serial, is_same, &in) == 0 &&
		   serial == 1);
	/* No damage hides the next line. */
	text.len = 0;
	pack_raw(&text, data, size);
	ledger_lines_put(&text, INT64_MAX, data, size);
	ledger_lines_parse(text.data, text.len, &serial, is_same, &in);
	fuzz_check(serial == INT64_MAX);
	free(text.data);
	return 0;
}
