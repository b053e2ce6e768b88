/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which firewall rules count as blocking the networks of jobs. it/check uses real tables. */
#include "common/cleanup.h"
#include "daemon/check/firewall_rules.h"
#include "test/unit/harness.h"

#define DROPS ":FORWARD DROP [0:0]\n"
#define FROM_JOBS "-A FORWARD -i mosix0 -j ACCEPT\n"
#define TO_JOBS "-A FORWARD -o mosix0 -j ACCEPT\n"

/* Asserts the kind of the only firewall that blocks, or "" for none. Frees @rules. */
static void assert_blocker(json_t *rules, const char *kind)
{
	json_t *blocks = json_array();
	const char *found;
	struct pool pool;

	assert_non_null(rules);
	assert_true(pool_parse("10.213.0.0/16", &pool));
	firewall_find_blocks(rules, pool, blocks);
	assert_int_equal(json_array_size(blocks), *kind ? 1 : 0);
	found = json_string_value(json_object_get(json_array_get(blocks, 0), "kind"));
	assert_string_equal(found ? found : "", kind);
	json_decref(blocks);
	json_decref(rules);
}

static void assert_iptables(const char *saved, const char *kind)
{
	_cleanup_free_ char *text = strdup(saved);

	assert_blocker(firewall_parse_iptables(text), kind);
}

static void policies(void **state)
{
	assert_iptables(":INPUT DROP [0:0]\n:FORWARD ACCEPT [0:0]\n", "");
	assert_iptables(DROPS, "iptables");
	assert_iptables(":FORWARD ACCEPT [0:0]\n-A FORWARD -j REJECT --reject-with icmp-host\n",
			"iptables");
	assert_iptables(DROPS FROM_JOBS, "iptables");
	assert_iptables(DROPS TO_JOBS, "iptables");
	assert_iptables(DROPS FROM_JOBS TO_JOBS, "");
	assert_iptables(DROPS "-A FORWARD -j DROP\n" FROM_JOBS TO_JOBS, "iptables");
}

static void matches(void **state)
{
	assert_iptables(DROPS FROM_JOBS "-A FORWARD -o mosix+ -j ACCEPT\n", "");
	assert_iptables(DROPS FROM_JOBS "-A FORWARD ! -o docker0 -j ACCEPT\n", "");
	assert_iptables(DROPS FROM_JOBS "-A FORWARD ! -o mosix0 -j ACCEPT\n", "iptables");
	assert_iptables(DROPS FROM_JOBS "-A FORWARD -d 10.0.0.0/8 -j ACCEPT\n", "");
	assert_iptables(DROPS FROM_JOBS "-A FORWARD -d 10.213.0.0/24 -j ACCEPT\n", "iptables");
	assert_iptables(DROPS FROM_JOBS "-A FORWARD -d 10.214.0.0/16 -j ACCEPT\n", "iptables");
	assert_iptables(DROPS FROM_JOBS "-A FORWARD -o mosix0 -p icmp -j ACCEPT\n", "iptables");
	assert_iptables(DROPS "-A FORWARD -m conntrack --ctstate ESTABLISHED -j ACCEPT\n",
			"iptables");
	assert_iptables(DROPS "-A FORWARD -m comment --comment \"for all\" -j ACCEPT\n", "");
}

static void chains(void **state)
{
	assert_iptables(DROPS ":DOCKER-USER - [0:0]\n-A FORWARD -j DOCKER-USER\n"
			      "-A DOCKER-USER -j RETURN\n-A DOCKER-USER -j ACCEPT\n",
			"docker");
	assert_iptables(DROPS ":ufw-user-forward - [0:0]\n-A ufw-user-forward -j ACCEPT\n", "ufw");
	assert_iptables(DROPS "-A FORWARD -j empty\n-A FORWARD -j LOG --log-prefix x\n"
			      "-A FORWARD -j open\n-A open -j ACCEPT\n",
			"");
	assert_iptables(DROPS "-A FORWARD -g empty\n" FROM_JOBS TO_JOBS, "iptables");
	assert_iptables(DROPS "-A FORWARD -j FORWARD\n", "");
}

/* iptables-nft hides the details of its extensions from nftables. */
static void extensions(void **state)
{
	static const char chain[] =
		"[{\"chain\": {\"family\": \"ip\", \"table\": \"filter\", \"name\": \"FORWARD\","
		" \"hook\": \"forward\", \"policy\": \"%s\"}},"
		" {\"rule\": {\"family\": \"ip\", \"table\": \"filter\", \"chain\": \"FORWARD\","
		" \"expr\": [{\"xt\": {\"type\": \"%s\", \"name\": \"%s\"}}, {\"accept\": "
		"null}]}}]";
	char text[512];

	snprintf(text, sizeof(text), chain, "drop", "match", "conntrack");
	assert_blocker(json_loads(text, 0, NULL), "iptables");
	snprintf(text, sizeof(text), chain, "drop", "match", "comment");
	assert_blocker(json_loads(text, 0, NULL), "");
	snprintf(text, sizeof(text), chain, "accept", "target", "REJECT");
	assert_blocker(json_loads(text, 0, NULL), "iptables");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(policies),
		cmocka_unit_test(matches),
		cmocka_unit_test(chains),
		cmocka_unit_test(extensions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
