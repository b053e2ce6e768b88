/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the versions on gossip's cards and in its lists: old nodes, later nodes and hostile ones.
 */
#include "common/array.h"
#include "daemon/cluster/gossip/gossip_card_wire.h"
#include "test/unit/harness.h"

#define LONGEST "1.2.3456789.123456789.123456789"

/* The card of node 3, called n3, as MOSIX 0.1.0 sends it. */
static const uint8_t first_card[] = {0x42, 0x03, 0x00, 0xef, 0xcd, 0xab, 0x89, 0x67, 0x45,
				     0x23, 0x01, 0x00, 0x00, 0x00, 0x00, 0x52, 0x1c, 0x00,
				     0xf1, 0x53, 0x65, 0x01, 0x02, 'n',  '3'};

/* Appends @len bytes of @tail to first_card, which must stay valid and then have @version. */
static void expect_version(const char *tail, size_t len, const char *version)
{
	uint8_t body[sizeof(first_card) + 64];
	struct card c;

	memcpy(body, first_card, sizeof(first_card));
	memcpy(body + sizeof(first_card), tail, len);
	assert_true(card_unpack(body, sizeof(first_card) + len, &c));
	assert_string_equal(c.name, "n3");
	assert_string_equal(c.version, version);
}

#define EXPECT_VERSION(tail, version) expect_version(tail, sizeof(tail) - 1, version)

static void test_version_on_card(void **state)
{
	EXPECT_VERSION("", "");
	EXPECT_VERSION("\0050.3.0", "0.3.0");
	EXPECT_VERSION("\0131.0~rc1+b-2", "1.0~rc1+b-2");
	EXPECT_VERSION("\037" LONGEST, LONGEST);
	EXPECT_VERSION("\0050.3.0 and a field of a later version", "0.3.0");
}

static void test_bad_version_on_card(void **state)
{
	EXPECT_VERSION("\0", "");
	EXPECT_VERSION("\0060.3.0", "");
	EXPECT_VERSION("\0050.\0.0", "");
	EXPECT_VERSION("\0031 2", "");
	EXPECT_VERSION("\004\033[2J", "");
	EXPECT_VERSION("\040" LONGEST "0", "");
	EXPECT_VERSION("\377", "");
}

/* MOSIX 0.1.0 reads the start of a card and ignores the rest. */
static void test_card_only_grows(void **state)
{
	uint8_t body[CARD_MAX];
	struct card c;

	assert_true(card_unpack(first_card, sizeof(first_card), &c));
	strcpy(c.version, "0.3.0");
	assert_int_equal(card_pack(&c, body), sizeof(first_card) + 6);
	assert_memory_equal(body, first_card, sizeof(first_card));
	assert_memory_equal(body + sizeof(first_card), "\0050.3.0", 6);
}

static void test_list(void **state)
{
	const size_t entry = (VERSIONS_SIZE_MAX - 1) / VERSIONS_MAX;
	struct node_version list[VERSIONS_MAX], got[VERSIONS_MAX];
	uint8_t body[2 * VERSIONS_SIZE_MAX];

	for (uint32_t i = 0; i < ARRAY_SIZE(list); i++)
		list[i] = (struct node_version){65535 - i, UINT32_MAX - i, LONGEST};
	assert_int_equal(versions_pack(list, VERSIONS_MAX, body), VERSIONS_SIZE_MAX);
	for (size_t len = 0; len < VERSIONS_SIZE_MAX; len++)
		assert_int_equal(versions_unpack(body, len, got), len ? (len - 1) / entry : 0);

	/* One entry too many. */
	memcpy(body + VERSIONS_SIZE_MAX, body + 1, entry);
	assert_int_equal(versions_unpack(body, VERSIONS_SIZE_MAX + entry, got), VERSIONS_MAX);
	assert_memory_equal(got, list, sizeof(list));

	body[3 * entry] = '\n';
	assert_int_equal(versions_unpack(body, VERSIONS_SIZE_MAX, got), 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_version_on_card),
		cmocka_unit_test(test_bad_version_on_card),
		cmocka_unit_test(test_card_only_grows),
		cmocka_unit_test(test_list),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
