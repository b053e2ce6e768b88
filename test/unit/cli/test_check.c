/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which problems mosixctl check finds in the nodes' reports. */
#include "cli/ctl/check/judge.h"
#include "common/array.h"
#include "test/unit/harness.h"

#define NODES 3

static struct checked_node nodes[NODES];
static struct findings f;

/* Creates three nodes without a problem. */
static int make_nodes(void **state)
{
	static const char *const names[NODES] = {"n1", "n2", "n3"};

	for (unsigned int i = 0; i < NODES; i++) {
		json_t *rows = json_array();

		for (unsigned int k = 0; k < NODES; k++)
			if (k != i)
				json_array_append_new(rows,
						      json_pack("{s:i, s:s, s:s, s:b, s:b}", "node",
								(int)k + 1, "address", "10.0.0.9",
								"tcp", "", "udp", 1, "foreign", 0));
		nodes[i] = (struct checked_node){
			.name = names[i],
			.number = i + 1,
			.state = "alive",
			.version = "1",
			.self = i == 0,
			.asked_ms = 1000000,
			.answered_ms = 1004000,
			.report = json_pack(
				"{s:o, s:i, s:i, s:i, s:i, s:{s:i, s:i}, s:[s, s], s:i, s:s, s:s, "
				"s:b}",
				"reached", rows, "port", 7250, "grace", 120, "began_ms", 1000100,
				"time_ms", 1003900, "users", "alice", 1000, "bob", 1001,
				"cpu_flags", "avx", "sse", "xfeatures", 7, "hostname", names[i],
				"hostname_address", "10.0.0.1", "enabled", 1),
		};
		assert_non_null(nodes[i].report);
	}
	return 0;
}

static int free_nodes(void **state)
{
	for (unsigned int i = 0; i < NODES; i++)
		json_decref(nodes[i].report);
	findings_done(&f);
	return 0;
}

static void judge(void)
{
	findings_done(&f);
	check_judge(nodes, NODES, &f);
	assert_false(f.out_of_memory);
}

/* Asserts that this is the only finding. */
static void assert_only_finding(const char *check, bool hint, const char *text)
{
	judge();
	for (size_t i = 0; i < f.count; i++)
		if (f.count != 1 || !strstr(f.list[i].text, text))
			print_message("%s: %s -> %s\n", f.list[i].check, f.list[i].text,
				      f.list[i].remedy);
	assert_int_equal(f.count, 1);
	assert_string_equal(f.list[0].check, check);
	assert_int_equal(f.list[0].hint, hint);
	assert_non_null(strstr(f.list[0].text, text));
	assert_true(f.list[0].remedy[0]);
}

static void set(unsigned int node, const char *key, json_t *value)
{
	assert_int_equal(json_object_set_new(nodes[node].report, key, value), 0);
}

/* Sets the result that @from reports for its probes of @to. */
static void reach(unsigned int from, unsigned int to, const char *tcp, bool udp, bool foreign)
{
	json_t *row =
		json_array_get(json_object_get(nodes[from].report, "reached"), to - (to > from));

	json_object_set_new(row, "tcp", json_string(tcp));
	json_object_set_new(row, "udp", json_boolean(udp));
	json_object_set_new(row, "foreign", json_boolean(foreign));
}

static void no_problem(void **state)
{
	judge();
	assert_int_equal(f.count, 0);
}

static void ports(void **state)
{
	reach(0, 2, "", false, false);
	assert_only_finding("ports", false, "n1 cannot reach UDP port 7250 of n3");
	reach(1, 2, "", false, false);
	assert_only_finding("ports", false, "the other nodes cannot reach UDP port 7250 of n3");
	reach(0, 2, "Connection timed out", false, false);
	reach(1, 2, "Connection timed out", false, false);
	assert_only_finding("ports", false, "TCP and UDP port 7250 of n3");
}

static void keys(void **state)
{
	reach(1, 0, "", false, true);
	assert_only_finding("keys", false, "n1 has a different cluster key from n2");
	reach(1, 0, "", true, false);
	json_array_append_new(json_object_get(nodes[1].report, "reached"),
			      json_pack("{s:i, s:s, s:s, s:b, s:b}", "node", 0, "address",
					"10.0.0.7", "tcp", "", "udp", 0, "foreign", 1));
	assert_only_finding("keys", false, "10.0.0.7, a seed of n2, has a different cluster key");
}

static void clocks(void **state)
{
	/* A slow reply does not count as clock skew. */
	nodes[1].answered_ms += 60000;
	judge();
	assert_int_equal(f.count, 0);
	nodes[1].answered_ms -= 60000;
	set(1, "began_ms", json_integer(1000100 + 14000));
	set(1, "time_ms", json_integer(1003900 + 14000));
	assert_only_finding("clocks", false, "n2 is 13.9 s ahead");
	set(1, "began_ms", json_integer(1000100 - 5000));
	set(1, "time_ms", json_integer(1003900 - 5000));
	assert_only_finding("clocks", false, "n2 is 4.9 s behind");
	/* If all other clocks differ in the same way, the local clock is blamed. */
	set(2, "began_ms", json_integer(1000100 - 5000));
	set(2, "time_ms", json_integer(1003900 - 5000));
	assert_only_finding("clocks", false, "n1 is 4.9 s ahead");
}

static void users(void **state)
{
	set(2, "users", json_pack("{s:i, s:i}", "alice", 1000, "bob", 1005));
	assert_only_finding("users", false, "bob has the UID 1001 on n1, n2; 1005 on n3");
	set(2, "users", json_pack("{s:i, s:i}", "alice", 1000, "carol", 1001));
	assert_only_finding("users", false, "the UID 1001 belongs to bob on n1, n2; carol on n3");
	set(2, "users", json_pack("{s:i}", "dave", 1007));
	judge();
	assert_int_equal(f.count, 0);
}

static void cpus(void **state)
{
	set(2, "cpu_flags", json_pack("[s]", "sse"));
	assert_only_finding("cpus", true, "jobs that have run on n1, n2 cannot move to n3");
	assert_non_null(strstr(f.list[0].text, "avx"));
}

static void names_boot_settings_criu(void **state)
{
	set(1, "hostname_address", json_string("127.0.1.1"));
	assert_only_finding("names", true, "n2 the host name n2 resolves to 127.0.1.1");
	set(1, "hostname_address", json_string("10.0.0.2"));
	set(1, "enabled", json_false());
	assert_only_finding("boot", true, "next boot of n2");
	set(1, "enabled", json_true());
	set(1, "grace", json_integer(60));
	assert_only_finding("settings", false, "n1 and n2 have different values of grace");
	set(1, "grace", json_integer(120));
	nodes[1].version = "2";
	assert_only_finding("settings", true, "n1 has MOSIX 1, and n2 has 2");
	nodes[1].version = "1";
	nodes[1].criu_problem = "criu is too old: install 4.2";
	assert_only_finding("criu", false, "to or from n2");
	assert_non_null(strstr(f.list[0].remedy, "install 4.2"));
}

static void absent_nodes(void **state)
{
	json_decref(nodes[2].report);
	nodes[2].report = NULL;
	nodes[2].state = "left";
	judge();
	assert_int_equal(f.count, 0);
	nodes[2].state = "dead";
	reach(0, 2, "Connection refused", false, false);
	assert_only_finding("nodes", false, "n3 is dead (its port: Connection refused)");
	/* TCP works, so mosixd runs there and the UDP port is to blame. */
	reach(0, 2, "", false, false);
	assert_only_finding("ports", false, "n1 cannot reach UDP port 7250 of n3");
	reach(0, 2, "", false, true);
	assert_only_finding("keys", false, "n3 has a different cluster key from n1");
	nodes[2].error = "it did not answer";
	reach(0, 2, "", true, false);
	assert_only_finding("nodes", false, "n3: it did not answer");
}

/* Reports come from other nodes, so malformed ones must not crash the check. */
static void firewall(void **state)
{
	json_t *block = json_pack("{s:s, s:s}", "kind", "ufw", "chain", "FORWARD");

	set(1, "forward_blocks", json_pack("[o]", block));
	assert_only_finding("firewall", true, "firewall of n2 (ufw");
	assert_non_null(strstr(f.list[0].remedy, "ufw route allow out on mosix0"));
	set(1, "has_gateway", json_true());
	json_object_set_new(block, "kind", json_string("iptables"));
	json_object_set_new(block, "legacy", json_true());
	assert_only_finding("firewall", false, "firewall of n2 (iptables");
	assert_non_null(strstr(f.list[0].remedy, "iptables-legacy -I FORWARD -o mosix0"));
}

static void old_code(void **state)
{
	set(2, "old_code", json_pack("[{s:s}]", "name", "mosixd"));
	assert_only_finding("upgrade", false, "mosixd on n3 still runs its old program");
	assert_non_null(strstr(f.list[0].remedy, "systemctl restart mosixd"));
	set(2, "old_code",
	    json_pack("[{s:s, s:s}, {s:s, s:s}]", "name", "mosix-run", "job", "3.1", "name",
		      "mosix-run", "job", "3.4"));
	assert_only_finding("upgrade", true,
			    "mosix-run on n3 still runs old code for jobs 3.1, 3.4");
}

static void malformed_reports(void **state)
{
	static const char *const texts[] = {
		"{}",
		"{\"reached\":1,\"users\":[],\"cpu_flags\":{},\"hostname\":1,\"time_ms\":\"x\"}",
		"{\"reached\":[1,{},{\"node\":1},{\"node\":1,\"address\":\"a\",\"tcp\":1}]}",
		("{\"users\":{\"a\":\"b\",\"\":-1},\"cpu_flags\":[1,2],\"began_ms\":-1,"
		 "\"time_ms\":-9223372036854775807}"),
	};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		json_decref(nodes[1].report);
		nodes[1].report = json_loads(texts[i], 0, NULL);
		assert_non_null(nodes[1].report);
		judge();
	}
}

static void set_system(unsigned int node, const char *json)
{
	assert_int_equal(
		json_object_set_new(nodes[node].report, "system", json_loads(json, 0, NULL)), 0);
}

static void remedy_for_criu_fits_the_distribution(void **state)
{
	static const char *const cases[][2] = {
		{"{\"id\": \"debian\", \"version\": \"12\"}", "source package"},
		{"{\"id\": \"ubuntu\"}", "ppa:criu/ppa"},
		{"{\"id\": \"rocky\"}", "dnf upgrade criu"},
		{"{}", "is too old. See"},
	};

	nodes[1].criu_problem = "criu 3.17 is too old.";
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_system(1, cases[i][0]);
		assert_only_finding("criu", false, "to or from n2");
		assert_non_null(strstr(f.list[0].remedy, cases[i][1]));
	}
	set_system(1, cases[1][0]);
	nodes[1].criu_cause = CAUSE_UNTESTED_CRIU;
	assert_only_finding("criu", false, "to or from n2");
	assert_null(strstr(f.list[0].remedy, cases[1][1]));
	nodes[1].criu_cause = CAUSE_KERNEL;
	assert_only_finding("criu", false, "to or from n2");
	assert_non_null(strstr(f.list[0].remedy, "versions.md"));
}

/* The other nodes are too old to describe their systems. */
static void security_modules(void **state)
{
	set_system(0, "{\"selinux\": \"1\", \"context\": \"system_u:system_r:mine_t:s0\"}");
	assert_only_finding("security", true, "SELinux is enforcing on n1");
	assert_string_equal(strrchr(f.list[0].remedy, ' '), " mine_t");
	set_system(0, "{\"apparmor\": \"mine (enforce)\"}");
	assert_only_finding("security", true, "on n1 with the profile mine");
	set_system(0, "{\"selinux\": \"0\"}");
	judge();
	assert_int_equal(f.count, 0);
	set_system(2, "{\"apparmor\": \"unconfined\"}");
	assert_only_finding("security", true, "SELinux is on at n1, but not at n3");
}

#define WITH_NODES(test) cmocka_unit_test_setup_teardown(test, make_nodes, free_nodes)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_NODES(no_problem),
		WITH_NODES(ports),
		WITH_NODES(keys),
		WITH_NODES(clocks),
		WITH_NODES(users),
		WITH_NODES(cpus),
		WITH_NODES(names_boot_settings_criu),
		WITH_NODES(absent_nodes),
		WITH_NODES(firewall),
		WITH_NODES(old_code),
		WITH_NODES(remedy_for_criu_fits_the_distribution),
		WITH_NODES(security_modules),
		WITH_NODES(malformed_reports),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
