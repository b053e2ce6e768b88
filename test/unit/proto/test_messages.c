/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that the table of messages is complete, strict, and consistent with the code that uses it.
 */
#include "common/array.h"
#include "common/net/channel.h"
#include "job/link/link.h"
#include "proto/messages.h"
#include "proto/mosix.pb-c.h"
#include "test/unit/harness.h"

#define T(name) MOSIX__MSG_TYPE__MSG_##name

static_assert(MESSAGE_MAX == CHAN_FRAME_MAX, "no message may be larger than a frame");

static void test_every_type_is_there(void **state)
{
	const ProtobufCEnumDescriptor *d = &mosix__msg_type__descriptor;

	for (unsigned int i = 0; i < d->n_values; i++) {
		uint16_t type = (uint16_t)d->values[i].value;
		const struct message_info *m = message_info(type);

		if (type == T(NONE)) {
			assert_null(m);
			continue;
		}
		if (!m)
			fail_msg("%s is not in the table", d->values[i].name);
		assert_string_equal(m->name, d->values[i].name + strlen("MSG_"));
		assert_string_equal(message_name(type), m->name);
		assert_true(m->max <= MESSAGE_MAX);
		/* At least one kind of sender may send the message. */
		assert_true(m->start | m->open);
	}
	for (unsigned int type = 0; type <= UINT16_MAX; type++)
		if (message_info((uint16_t)type))
			assert_non_null(protobuf_c_enum_descriptor_get_value(d, (int)type));
	assert_string_equal(message_name(60000), "?");
}

static void test_sizes(void **state)
{
	uint32_t link_max = LINK_REF + LINK_HEADER + LINK_DATA_MAX;

	assert_int_equal(message_info(T(LINK))->max, link_max);
	assert_int_equal(message_check(CONN_LINK, PHASE_START, T(LINK), link_max), 0);
	assert_int_equal(message_check(CONN_LINK, PHASE_OPEN, T(LINK), link_max + 1), -EMSGSIZE);
	assert_int_equal(message_check(CONN_FROM_PEER, PHASE_OPEN, T(PING), 64 << 10), 0);
	assert_int_equal(message_check(CONN_FROM_PEER, PHASE_OPEN, T(PING), (64 << 10) + 1),
			 -EMSGSIZE);
	assert_int_equal(message_check(CONN_FROM_PEER, PHASE_OPEN, T(PING), SIZE_MAX), -EMSGSIZE);
	assert_int_equal(message_check(CONN_TO_MFS, PHASE_OPEN, T(MFS_ACCEPT), 1), -EMSGSIZE);
	assert_true(message_info(T(JOB_START))->max < message_info(T(GUEST_START))->max);
}

static void test_opening_messages(void **state)
{
	static const struct {
		enum conn_kind kind;
		uint16_t types[5];
	} first[] = {
		{CONN_FROM_PEER, {T(HELLO)}},
		{CONN_FROM_GUEST, {T(GUEST_HELLO)}},
		{CONN_FROM_MFS, {T(MFS_HELLO)}},
		{CONN_FROM_USER,
		 {T(HELLO), T(JOB_START), T(DEPUTY_HELLO), T(REQUEST), T(FAMILY_NOTE)}},
	};

	for (size_t i = 0; i < ARRAY_SIZE(first); i++) {
		for (uint16_t type = 0; type < 200; type++) {
			bool want = false;

			for (int k = 0; k < 5; k++)
				want |= type && first[i].types[k] == type;
			assert_int_equal(message_check(first[i].kind, PHASE_START, type, 0),
					 want ? 0 : -EPROTO);
			/* Of the opening messages, only requests and jobs may be repeated. */
			if (want && type != T(REQUEST) && type != T(JOB_START))
				assert_int_equal(message_check(first[i].kind, PHASE_OPEN, type, 0),
						 -EPROTO);
		}
	}
}

/* Checks the messages that would do the most harm if the wrong sender could send them. */
static void test_forbidden_senders(void **state)
{
	static const uint16_t daemons_only[] = {
		T(PORT_CHECK_REQUEST), T(PORT_CHECK_RESULT), T(TUNNEL_OPEN),
		T(TUNNEL_DATA),        T(MOVE_DECISION),     T(GUEST_START),
		T(GUEST_KILL),         T(GUEST_EXITED_ACK),  T(MOVE_PREPARE),
		T(MOVE_BEGIN),         T(FORWARD),           T(HELLO),
		T(MFS_CONFIG),         T(LINK_UP),           T(JOB_START_RESULT),
		T(RELAY_CONFIG),       T(RELAY_ROUTE),       T(RELAY_ACCEPT),
	};

	for (size_t i = 0; i < ARRAY_SIZE(daemons_only); i++) {
		uint16_t type = daemons_only[i];

		assert_int_equal(message_check(CONN_FROM_USER, PHASE_OPEN, type, 0), -EPROTO);
		assert_int_equal(message_check(CONN_FROM_GUEST, PHASE_OPEN, type, 0), -EPROTO);
		assert_int_equal(message_check(CONN_FROM_MFS, PHASE_OPEN, type, 0), -EPROTO);
		assert_int_equal(message_check(CONN_LINK, PHASE_OPEN, type, 0), -EPROTO);
	}
	/* Only the local daemon vouches for a user of this node, never a peer's message. */
	assert_int_equal(message_check(CONN_FROM_PEER, PHASE_OPEN, T(REQUEST), 0), -EPROTO);
	assert_int_equal(message_check(CONN_FROM_PEER, PHASE_OPEN, T(JOB_START), 0), -EPROTO);
	assert_int_equal(message_check(CONN_FROM_PEER, PHASE_OPEN, T(RELAY_CONFIG), 0), -EPROTO);
	assert_int_equal(message_check(CONN_FROM_USER, PHASE_OPEN, T(GUEST_SERVING), 0), -EPROTO);
	assert_int_equal(message_check(CONN_TO_GUEST, PHASE_START, T(GUEST_START), 0), 0);
	assert_int_equal(message_check(CONN_TO_GUEST, PHASE_OPEN, T(MOVE_DECISION), 0), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_type_is_there),
		cmocka_unit_test(test_sizes),
		cmocka_unit_test(test_opening_messages),
		cmocka_unit_test(test_forbidden_senders),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
