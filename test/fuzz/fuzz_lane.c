/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes a guest's lane with a hostile deputy's records, and the sockets that they describe. The
 * first byte says in what pieces the rest arrives; the path breaks after every third one.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>
#include <sys/param.h>

#include "job/carried/socket_flow.h"

static void check_name(const struct socket_name *name)
{
	const char *path = socket_name_path(name);

	fuzz_check(!path || strlen(path) + sizeof(sa_family_t) <= name->len);
}

static void take(struct socket_flow *flow, const struct lane_record *r)
{
	struct socket_facts facts = {0};

	fuzz_check(r->len <= LANE_DATA_MAX);
	if (r->kind >= LANE_DATA && r->kind <= LANE_END)
		(void)socket_flow_take(flow, r);
	fuzz_check(flow->input.len <= LANE_WINDOW);
	memcpy(&facts, r->data, MIN(r->len, sizeof(facts)));
	if (!socket_facts_are_valid(&facts))
		return;
	check_name(&facts.local);
	if (facts.state >= SOCKET_CONNECTED)
		check_name(&facts.remote);
	(void)socket_facts_is_local(&facts);
}

static void exchange(struct lane *guest, struct endpoint *deputy)
{
	struct link_frame f;

	for (int round = 0; round < 2; round++) {
		while (lane_next_to_send(guest, &f))
			fuzz_check(endpoint_receive(deputy, &f) == 0);
		while (endpoint_next_to_send(deputy, &f))
			fuzz_check(lane_receive(guest, &f) == 0);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct lane *guest = lane_new(ENDPOINT_GUEST);
	struct socket_flow flow = {.lane = guest, .id = 1};
	struct endpoint *deputy;
	struct lane_record r;
	size_t taken = 1;

	fuzz_check(guest && endpoint_new(&deputy, ENDPOINT_DEPUTY) == 0);
	lane_tell(guest, LANE_RESUME, 0, 0);
	for (size_t at = 1, i = 0, len; at < size && !lane_error(guest); at += len) {
		len = MIN(size - at, data[0] + 1u);
		if (i++ % 3 == 0) {
			lane_path_down(guest);
			endpoint_path_down(deputy);
			lane_path_up(guest);
			endpoint_path_up(deputy);
		}
		fuzz_check(endpoint_put(deputy, LINK_TTY_IN, data + at, len) == 0);
		for (exchange(guest, deputy); lane_next(guest, &r); lane_done(guest, &r)) {
			taken += 4 * sizeof(uint32_t) + r.len;
			fuzz_check(taken <= size && !memcmp(r.data, data + taken - r.len, r.len));
			take(&flow, &r);
		}
	}
	socket_flow_done(&flow);
	endpoint_free(deputy);
	lane_free(guest);
	return 0;
}
