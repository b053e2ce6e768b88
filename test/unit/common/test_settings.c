/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the parsers of mosixd.conf and mosix.map: values, and the messages for bad lines. */
#include <arpa/inet.h>

#include "common/array.h"
#include "common/config/settings.h"
#include "test/unit/harness.h"

static char *dir;

static int load_conf(const char *text, struct conf *c, struct err *e)
{
	test_write(test_path(dir, "c"), text);
	return conf_load(c, test_path(dir, "c"), e);
}

static int load_map(const char *text, struct map *m, struct err *e)
{
	test_write(test_path(dir, "m"), text);
	return map_load(m, test_path(dir, "m"), e);
}

/* Asserts that the message names the file and line, and contains @what. */
static void check_message(const struct err *e, const char *file, int line, const char *what)
{
	char place[4200];

	snprintf(place, sizeof(place), "%s:%d: ", test_path(dir, file), line);
	if (strncmp(e->text, place, strlen(place)) != 0 || !strstr(e->text, what))
		fail_msg("'%s' is not '%s...%s'", e->text, place, what);
}

/* ------------------------------------------------------------------ conf */

static void test_conf_defaults(void **state)
{
	struct conf c, d;
	struct err e;

	conf_init(&d);
	assert_int_equal(d.port, CONF_PORT);
	assert_string_equal(d.map_path, CONF_MAP);
	memset(&c, 0xff, sizeof(c));
	assert_int_equal(load_conf("", &c, &e), 0);
	assert_int_equal(c.port, d.port);
	assert_int_equal(c.node, 0);
	assert_int_equal(c.guests_max,
			 conf_default_guests((uint32_t)sysconf(_SC_NPROCESSORS_ONLN)));
	assert_int_equal(conf_default_guests(8), 100);
	assert_int_equal(conf_default_guests(128), 512);
	assert_int_equal(c.log_level, 6);
	assert_string_equal(c.key_path, d.key_path);
}

static void test_conf_trees(void **state)
{
	struct conf c;
	struct err e;

	assert_int_equal(load_conf("[cluster]\nsame_trees = /usr  /opt/x y\n", &c, &e), -EINVAL);
	check_message(&e, "c", 2, "y");
	assert_int_equal(load_conf("[cluster]\nsame_trees = /usr  /opt/x\n", &c, &e), 0);
	assert_int_equal(c.same_count, 2);
	assert_string_equal(c.same_trees[0], "/usr");
	assert_string_equal(c.same_trees[1], "/opt/x");
	assert_int_equal(load_conf("[cluster]\nsame_trees = /a /b /c /d /e /f /g /h /i", &c, &e),
			 -EINVAL);
}

static void test_conf_tree_lists(void **state)
{
	static const char *const same[] = {"/usr, /opt/a,b", "/usr,/opt/a,b,", "/usr/ //opt//a,b//",
					   "/usr/:/opt/a,b", "/usr; /opt/a,b", "/usr , /opt/a,b/"};
	char text[64];
	struct conf c;

	for (size_t i = 0; i < ARRAY_SIZE(same); i++) {
		snprintf(text, sizeof(text), "[cluster]\nsame_trees = %s\n", same[i]);
		assert_int_equal(load_conf(text, &c, NULL), 0);
		assert_int_equal(c.same_count, 2);
		assert_string_equal(c.same_trees[0], "/usr");
		assert_string_equal(c.same_trees[1], "/opt/a,b");
	}
}

static void test_conf_units_and_words(void **state)
{
	struct conf c;
	struct err e = {0};

	if (load_conf("[cluster]\ngrace = 2m\n[users]\nmemory = 16G\ncpus = 250%\n"
		      "[balance]\nresidency = 0.1 h\nmemory_reserve = 1.5 GiB\n"
		      "[moves]\nbandwidth = 2.5 Gbit/s\ndowntime = 1s\n"
		      "[guests]\nclasses = 0-3, 6\n[log]\nlevel = warn\n",
		      &c, &e) < 0)
		fail_msg("%s", e.text);
	assert_int_equal(c.grace, 120);
	assert_int_equal(c.user_memory, 16384);
	assert_int_equal(c.user_cpus, 250);
	assert_int_equal(c.residency, 360);
	assert_int_equal(c.memory_reserve, 1536);
	assert_int_equal(c.move_bandwidth, 2500);
	assert_int_equal(c.move_downtime, 1000);
	assert_int_equal(c.guest_classes, 0x4f);
	assert_int_equal(c.log_level, 4);
	assert_int_equal(
		load_conf("[balance]\nresidency = 2m30s\nmemory_reserve = 0.5Gi\n", &c, &e), 0);
	assert_int_equal(c.residency, 150);
	assert_int_equal(c.memory_reserve, 512);
	assert_int_equal(load_conf("[guests]\nclasses = All\n", &c, &e), 0);
	assert_int_equal(c.guest_classes, 0xff);
	assert_int_equal(load_conf("[guests]\nclasses = none\n", &c, &e), 0);
	assert_int_equal(c.guest_classes, 0);
}

static void test_conf_allow(void **state)
{
	/* The value as typed, and as kept; NULL = refused. */
	static const char *const cases[][2] = {
		{"alice,bob ,%lab  @x 1003,", "alice,bob,@lab\t@x\t1003,"},
		{"\"@domain users\"", "@domain users,"},
		{"'%domain users', al # or 'bo", "@domain users,al,"},
		{"@\"a b\",al; %c\\ d ;e", "@a b,al,@c d,"},
		{"\"al\"# bo, cy", "al,"},
		{"'al'; bo", "al,"},
		{"\"alice, DOM\\bob\"", "alice,DOM\\bob,"},
		{"", ","},
		{"\"\"", ","},
		{"# alice", ","},
		{"*", NULL},
		{"@ lab", NULL},
		{"al, @", NULL},
		{"\"@domain users", NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct conf c;
		char text[128];

		snprintf(text, sizeof(text), "[Users]\nAllow = %s\n", cases[i][0]);
		assert_int_equal(load_conf(text, &c, NULL), cases[i][1] ? 0 : -EINVAL);
		if (cases[i][1])
			assert_string_equal(c.allowed_users, cases[i][1]);
	}
}

static void test_conf_seed_port(void **state)
{
	struct conf c;

	assert_int_equal(
		load_conf("[cluster]\nseeds = 10.0.0.1, 10.0.0.2:7250\n[node]\nport = 7300\n", &c,
			  NULL),
		0);
	assert_int_equal(c.seeds[0].port, 7300);
	assert_int_equal(c.seeds[1].port, 7250);
}

static void test_map_ranges(void **state)
{
	static const char *const bad[] = {"0-3 10.0.0.1", "3-1 10.0.0.1", "1-3 10.0.0.1 2", "1-3",
					  "1-3 10.0.0.1 n x"};
	struct map m;
	struct err e;

	assert_int_equal(load_map("1-3 10.0.0.1 n\n7-8 10.0.1.1 2 m\n", &m, &e), 0);
	assert_int_equal(m.count, 5);
	assert_string_equal(map_by_text(&m, "10.0.0.3")->name, "n3");
	assert_string_equal(map_by_text(&m, "10.0.1.2")->name, "m8");
	map_done(&m);
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		assert_int_equal(load_map(bad[i], &m, &e), -EINVAL);
		check_message(&e, "m", 1, "");
	}
}

static void test_conf_values(void **state)
{
	struct conf c;
	struct err e;

	assert_int_equal(
		load_conf("# comment\n; another\n[node]\nnumber = 7\nport=1\n"
			  "map = /a/b\n  \nkey:/c\n[guests]\nmax = 0\n[log]\nlevel = debug",
			  &c, &e),
		0);
	assert_int_equal(c.node, 7);
	assert_int_equal(c.port, 1);
	assert_string_equal(c.map_path, "/a/b");
	assert_string_equal(c.key_path, "/c");
	assert_int_equal(c.guests_max, 0);
	assert_int_equal(c.log_level, 7);
	assert_int_equal(load_conf("[log]\nlevel = 3\n", &c, &e), 0);
	assert_int_equal(c.log_level, 3);
	assert_int_equal(c.metrics_listen.sin_port, 0);
	assert_int_equal(load_conf("[metrics]\nlisten = 127.0.0.2:9251\n", &c, &e), 0);
	assert_int_equal(ntohs(c.metrics_listen.sin_port), 9251);
	assert_int_equal(ntohl(c.metrics_listen.sin_addr.s_addr), 0x7f000002);
	assert_int_equal(load_conf("[metrics]\nlisten = off\n", &c, &e), 0);
	assert_int_equal(c.metrics_listen.sin_port, 0);
}

static void test_conf_network(void **state)
{
	struct conf c;
	struct err e;

	assert_int_equal(load_conf("", &c, &e), 0);
	assert_false(c.own_networks);
	assert_true(c.pool.base == 0x0ad50000 && c.pool.prefix == 16);
	assert_int_equal(c.agent_listen.sin_port, 0);
	assert_int_equal(load_conf("[network]\ndefault = yes\npool = 172.20.8.0/22\n"
				   "agent_check = 127.0.0.2:9252\n",
				   &c, &e),
			 0);
	assert_true(c.own_networks);
	assert_true(c.pool.base == 0xac140800 && c.pool.prefix == 22);
	assert_int_equal(ntohs(c.agent_listen.sin_port), 9252);
	assert_int_equal(ntohl(c.agent_listen.sin_addr.s_addr), 0x7f000002);
	assert_int_equal(c.metrics_listen.sin_port, 0);
	assert_int_equal(load_conf("[network]\npool = off\nagent_check = off\n", &c, &e), 0);
	assert_int_equal(c.pool.prefix, 0);
	assert_int_equal(c.agent_listen.sin_port, 0);
}

static void test_conf_bad(void **state)
{
	char long_line[400];
	struct {
		const char *text;
		int line;
		const char *what;
	} bad[] = {
		{"[node]\nport = 0\n", 2, "port must be a number from 1 to 65535: 0"},
		{"[node]\nport = 65536\n", 2, "65536"},
		{"[node]\nport = 80x\n", 2, "80x"},
		{"[node]\nport = -1\n", 2, "-1"},
		{"[node]\nport =\n", 2, "port"},
		{"[node]\n\n\nnumber = 65536\n", 4, "number must be"},
		{"[node]\nnumber = 99999999999999999999\n", 2, "number must be"},
		{"[node]\nmap = relative\n", 2, "absolute path"},
		{"[node]\nprot = 1\n", 2, "unknown key: prot"},
		{"[nodes]\nport = 1\n", 1, "unknown section: nodes"},
		{"port = 1\n", 1, "section"},
		{"[node]\nport = 1\nport = 2\n", 3, "second time: port (first in line 2"},
		{"[node]\nport = 1\n  2\n", 3, "key = value"},
		{"[node]\nport\n", 2, "key = value"},
		{"[node\n", 1, "key = value"},
		{"[log]\nlevel = loud\n", 2, "loud"},
		{"[log]\nlevel = 5\n", 2, "5"},
		{"[metrics]\nlisten = 9251\n", 2, "ADDRESS:PORT"},
		{"[metrics]\nlisten = localhost:9251\n", 2, "ADDRESS:PORT"},
		{"[metrics]\nlisten = 127.0.0.1:0\n", 2, "ADDRESS:PORT"},
		{"[metrics]\nlisten = 1.1.1.1.1.1.1.1.1.1.1.1:1\n", 2, "ADDRESS:PORT"},
		{"[network]\nagent_check = 9252\n", 2, "agent_check must be off or ADDRESS:PORT"},
		{"[network]\npool = 10.213.0.0\n", 2, "from /8 to /29"},
		{"[network]\npool = 10.213.0.1/16\n", 2, "10.213.0.1/16"},
		{"[network]\ndefault = perhaps\n", 2, "perhaps"},
		{long_line, 2, "up to 255 bytes"},
		{"[node]\nbad\nport = 0\n", 2, "key = value"},
		{"[node]\nport = 0\nbad\n", 2, "port must be"},
		{"[node]\nmax = 5\n", 2, "belongs to [guests]"},
		{"[node]\nnumbr = 5\n", 2, "[node] has number, port, map, key"},
		{"[nodes]\n", 1, "there are node, cluster, guests"},
		{"\xef\xbb\xbfport = 1\n", 1, "belongs to [node]"},
		{"[cluster]\ngrace = 2G\n", 2, "in seconds"},
		{"[cluster]\ngrace = 1.000\n", 2, "in seconds"},
		{"[cluster]\ngrace = 2d\n", 2, "to 86400"},
		{"[users]\nmemory = 100K\n", 2, "in MiB"},
		{"[users]\nmemory = 1,5G\n", 2, "in MiB"},
		{"[users]\nprocesses = 2k\n", 2, "2k"},
		{"[moves]\nbandwidth = 10 MB/s\n", 2, "in Mbit/s"},
		{"[guests]\nclasses = 3-1\n", 2, "3-1"},
		{"[guests]\nclasses = 0-8\n", 2, "0-8"},
		{"[cluster]\nsame_trees = /usr, /\n", 2, "all nodes: /"},
		{"[node]\nmap = \"/a\" /b\n", 2, "after the quotes"},
		{"[node] port = 1\n", 1, "a line of its own"},
		{"[cluster]\nseeds = no-such-host.invalid\n", 2, "/etc/hosts"},
		{"[node]\r\rport = x\r", 3, "port must be"},
	};

	memset(long_line, 'x', sizeof(long_line));
	memcpy(long_line, "[node]\nmap = /", 14);
	long_line[sizeof(long_line) - 1] = '\0';
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		struct conf c, before;
		struct err e = {0};

		memset(&c, 0x55, sizeof(c));
		before = c;
		assert_int_equal(load_conf(bad[i].text, &c, &e), -EINVAL);
		check_message(&e, "c", bad[i].line, bad[i].what);
		assert_memory_equal(&c, &before, sizeof(c));
		assert_int_equal(load_conf(bad[i].text, &c, NULL), -EINVAL);
	}
}

/* The same settings in the various forms that people and editors write. */
static void test_conf_as_typed(void **state)
{
	static const char *const same[] = {
		"[node]\nport = 71\nmap = /a b\n[guests]\nowner_first = yes\n[log]\nlevel = "
		"debug\n",
		"\xef\xbb\xbf[node]\r\nport = 71\r\nmap = /a b\r\n[guests]\r\nowner_first = "
		"yes\r\n[log]\r\nlevel = debug",
		"[NODE]\nPort=71\nMAP = /a b\n[Guests]\nOwner-First = Yes\n[LOG]\nLevel = DEBUG\n",
		"[node] # n\nport = 71 # p\nmap = /a b ; m\n[guests] ; g\nowner_first = true\t# o\n"
		"[log]\nlevel = debug\t;l\n",
		" [ node ]\n\t port\t=\t71  \n  map = \"/a b\"  \n[guests]\n  owner_first = 'on' # "
		"o\n \n[log]\n  level: debug",
		"[node]\rport = 71\rmap = /a b\r[guests]\rowner_first = 1\r[log]\rlevel = 7\r",
		"[node]\nport\xc2\xa0= 71\nmap =\xc2\xa0/a b\n[guests]\nowner_first = TRUE\n[log]\n"
		"level = debug\n",
	};

	for (size_t i = 0; i < ARRAY_SIZE(same); i++) {
		struct conf c;
		struct err e = {0};

		if (load_conf(same[i], &c, &e) < 0)
			fail_msg("%zu: %s", i, e.text);
		assert_int_equal(c.port, 71);
		assert_string_equal(c.map_path, "/a b");
		assert_true(c.owner_first);
		assert_int_equal(c.log_level, 7);
	}
}

static void write_utf16(const char *name, const char *text, bool big)
{
	FILE *f = fopen(test_path(dir, name), "we");

	assert_non_null(f);
	fputs(big ? "\xfe\xff" : "\xff\xfe", f);
	for (; *text; text++) {
		fputc(big ? 0 : *text, f);
		fputc(big ? *text : 0, f);
	}
	assert_int_equal(fclose(f), 0);
}

static void test_utf16_is_named(void **state)
{
	struct conf c;
	struct map m;
	struct err e;

	write_utf16("c", "[node]\r\nport = 71\r\n", false);
	assert_int_equal(conf_load(&c, test_path(dir, "c"), &e), -EINVAL);
	assert_non_null(strstr(e.text, "UTF-16"));
	write_utf16("m", "7 10.0.0.1 1 a\n", true);
	assert_int_equal(map_load(&m, test_path(dir, "m"), &e), -EINVAL);
	assert_non_null(strstr(e.text, "UTF-16"));
}

/* Each setting is on one line of the greatest possible length. */
static void test_conf_long(void **state)
{
	char text[8192] = "[cluster]\nseeds = ";
	struct conf c;
	struct err e;

	for (int i = 0; i < CONF_SEEDS; i++)
		sprintf(text + strlen(text), "%s255.255.255.%d:65535", i ? ", " : "", i);
	strcat(text, "\nsame_trees =");
	for (int i = 0; i < CONF_SAME_TREES; i++)
		sprintf(text + strlen(text), " /%0254d", i);
	assert_int_equal(load_conf(text, &c, &e), 0);
	assert_int_equal(c.seed_count, CONF_SEEDS);
	assert_int_equal(c.seeds[15].port, 65535);
	assert_int_equal(c.same_count, CONF_SAME_TREES);
	assert_int_equal(load_conf("[cluster]\nseeds = localhost:7 1.2.3.4\n", &c, &e), 0);
	assert_int_equal(ntohl(c.seeds[0].addr.s_addr), 0x7f000001);
	assert_int_equal(c.seeds[0].port, 7);
}

static void test_conf_no_text(void **state)
{
	static const char bytes[] = "[node]\n\0port = 1\n";
	struct conf c;
	struct err e;
	FILE *f;

	assert_int_equal(conf_load(&c, test_path(dir, "none"), &e), -ENOENT);
	assert_non_null(strstr(e.text, "none: No such file"));
	f = fopen(test_path(dir, "c"), "we");
	fwrite(bytes, 1, sizeof(bytes) - 1, f);
	fclose(f);
	assert_int_equal(conf_load(&c, test_path(dir, "c"), &e), -EINVAL);
	assert_int_equal(conf_load(&c, "/dev/zero", &e), -EFBIG);
}

/* ------------------------------------------------------------------ map */

static void check_node(const struct map_node *n, uint32_t number, const char *addr,
		       const char *name)
{
	char text[INET_ADDRSTRLEN];

	assert_non_null(n);
	assert_int_equal(n->number, number);
	assert_string_equal(inet_ntop(AF_INET, &n->addr, text, sizeof(text)), addr);
	assert_string_equal(n->name, name);
}

static void test_map(void **state)
{
	struct map m;
	struct err e;

	assert_int_equal(load_map("# the cluster\n"
				  "  10 10.9.0.10 3 node # three\n"
				  "\t\n"
				  "1\t10.9.0.1\t1\tServer\r\n"
				  "20 10.9.1.255 2",
				  &m, &e),
			 0);
	assert_int_equal(m.count, 6);
	check_node(&m.nodes[0], 1, "10.9.0.1", "Server");
	check_node(&m.nodes[1], 10, "10.9.0.10", "node10");
	check_node(&m.nodes[3], 12, "10.9.0.12", "node12");
	check_node(&m.nodes[5], 21, "10.9.2.0", "");
	check_node(map_by_number(&m, 11), 11, "10.9.0.11", "node11");
	assert_null(map_by_number(&m, 2));
	check_node(map_by_text(&m, "11"), 11, "10.9.0.11", "node11");
	check_node(map_by_text(&m, "Server"), 1, "10.9.0.1", "Server");
	check_node(map_by_text(&m, "server"), 1, "10.9.0.1", "Server");
	check_node(map_by_text(&m, "10.9.2.0"), 21, "10.9.2.0", "");
	assert_null(map_by_text(&m, ""));
	assert_null(map_by_text(&m, "10.9.9.9"));
	assert_null(map_by_text(&m, "0"));
	map_done(&m);
	assert_null(map_by_number(&m, 1));
	map_done(&m);
}

static void test_map_hosts(void **state)
{
	struct map m;
	struct err e;

	/* Every /etc/hosts has this name. */
	assert_int_equal(load_map("1 localhost 1 here\n", &m, &e), 0);
	check_node(&m.nodes[0], 1, "127.0.0.1", "here");
	map_done(&m);
	assert_int_equal(load_map("1 127.0.0.1 1\n", &m, &e), 0);
	check_node(&m.nodes[0], 1, "127.0.0.1", "localhost");
	map_done(&m);
}

static void test_map_full(void **state)
{
	struct map m;
	struct err e;

	assert_int_equal(load_map("1 10.0.0.0 65535 n\n", &m, &e), 0);
	assert_int_equal(m.count, 65535);
	check_node(map_by_number(&m, 65535), 65535, "10.0.255.254", "n65535");
	map_done(&m);
}

static void test_map_as_typed(void **state)
{
	static const char *const same[] = {
		"1 10.0.0.1 1 a\n2 10.0.0.2 2 b\n",
		"\xef\xbb\xbf"
		"1 10.0.0.1 1 a\r\n2 10.0.0.2 2 b",
		"\t 1\t10.0.0.1  1\ta\t\n\n   \n2 10.0.0.2 2 b# two\n\n",
		"# x\r1 10.0.0.1 1 a # first\r2 10.0.0.2 2 b\r",
		"1\xc2\xa0"
		"10.0.0.1 1 a\n2 10.0.0.2 2 b\xc2\xa0\n",
	};

	for (size_t i = 0; i < ARRAY_SIZE(same); i++) {
		struct map m;
		struct err e = {0};

		if (load_map(same[i], &m, &e) < 0)
			fail_msg("%zu: %s", i, e.text);
		assert_int_equal(m.count, 3);
		check_node(&m.nodes[0], 1, "10.0.0.1", "a");
		check_node(&m.nodes[2], 3, "10.0.0.3", "b3");
		map_done(&m);
	}
}

static void test_names(void **state)
{
	static const char *const good[] = {"n1", "a-b.c_d", "1a", "home1", "3-a", "_x"};
	static const char *const bad[] = {
		"",      "home", "HOME", "all", "on",    "Off", "12", "3-5",      ".",    "..",
		".home", "-n",   "a b",  "a/b", "a\xc3", "a,b", "\n", "10.0.0.1", "a\tb", "a\x7f"};

	for (size_t i = 0; i < ARRAY_SIZE(good); i++)
		if (map_name_problem(good[i]))
			fail_msg("%s: %s", good[i], map_name_problem(good[i]));
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		if (!map_name_problem(bad[i]))
			fail_msg("%s is taken for a name", bad[i]);
}

/* With one line per node, parsing takes linear time, not quadratic. */
static void test_map_lines(void **state)
{
	enum { LINES = 65535 };
	char *text = malloc(LINES * 40), *p = text;
	struct map m;
	struct err e;

	assert_non_null(text);
	for (unsigned int i = 1; i <= LINES; i++)
		p += sprintf(p, "%u 10.1.%u.%u 1%s\n", i, i >> 8, i & 255, i % 2 ? "" : " node");
	assert_int_equal(load_map(text, &m, &e), -EINVAL);
	assert_non_null(strstr(e.text, "two nodes have the name node"));
	p = text;
	for (unsigned int i = LINES; i; i--)
		p += sprintf(p, "%u 10.1.%u.%u 1\n", i, i >> 8, i & 255);
	assert_int_equal(load_map(text, &m, &e), 0);
	assert_int_equal(m.count, LINES);
	check_node(map_by_number(&m, 513), 513, "10.1.2.1", "");
	map_done(&m);
	free(text);
}

static void test_map_bad(void **state)
{
	static const struct {
		const char *text;
		int line;
		const char *what;
	} bad[] = {
		{"1 10.0.0.1\n", 1, "STARTING-NUMBER"},
		{"\n\n1\n", 3, "STARTING-NUMBER"},
		{"0 10.0.0.1 1\n", 1, "node number"},
		{"65536 10.0.0.1 1\n", 1, "node number"},
		{"-1 10.0.0.1 1\n", 1, "node number"},
		{"4294967297 10.0.0.1 1\n", 1, "node number"},
		{"18446744073709551617 10.0.0.1 1\n", 1, "node number"},
		{"1 10.0.0.1 0\n", 1, "count"},
		{"1 10.0.0.1 x\n", 1, "count"},
		{"2 10.0.0.1 65535\n", 1, "end at 65535"},
		{"1 255.255.255.255 2\n", 1, "run over"},
		{"1 10.0.0.256 1\n", 1, "10.0.0.256"},
		{"1 no-such-host.invalid 1\n", 1, "no-such-host.invalid"},
		{"1 10.0.0.1 1 a b\n", 1, "four columns"},
		{"1 10.0.0.1 1 a/b\n", 1, "a/b"},
		{"1 10.0.0.1 1 77\n", 1, "77"},
		{"1 10.0.0.1 1 home\n", 1, "home: this word is reserved"},
		{"1 10.0.0.1 server\n", 1, "1 for a single node"},
		{"1 10.0.0.1 3 1\n", 1, "11: it looks like a node number"},
		{"1 10.0.0.1 1 "
		 "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\n",
		 1, "too long"},
		{"1 10.0.0.1 11 "
		 "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx\n",
		 1, "not a name"},
	};
	static const char *const twice[][2] = {
		{"1 10.0.0.1 3\n3 10.0.1.1 1\n", "m:2: node 3"},
		{"3 10.0.1.1 1\n\n1 10.0.0.1 3\n", "m:3: node 3"},
		{"1 10.0.0.1 3\n9 10.0.0.3 1\n", "m:2: two nodes have the address 10.0.0.3"},
		{"1 10.0.0.1 1 a\n2 10.0.0.2 1 a\n", "m:2: two nodes have the name a"},
		{"1 10.0.0.1 1 a\n2 10.0.0.2 1 A\n", "m:2: two nodes have the name A"},
		{"# nothing\n", "no node"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		struct map m = {.count = 77};
		struct err e = {0};

		assert_int_equal(load_map(bad[i].text, &m, &e), -EINVAL);
		check_message(&e, "m", bad[i].line, bad[i].what);
		assert_int_equal(m.count, 77);
	}
	for (size_t i = 0; i < ARRAY_SIZE(twice); i++) {
		struct map m = {.count = 77};
		struct err e = {0};

		assert_int_equal(load_map(twice[i][0], &m, &e), -EINVAL);
		assert_non_null(strstr(e.text, twice[i][1]));
		assert_int_equal(m.count, 77);
	}
}

static int setup(void **state)
{
	dir = test_mkdir();
	return 0;
}

static int teardown(void **state)
{
	test_rmdir(dir);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_conf_defaults),
		cmocka_unit_test(test_conf_values),
		cmocka_unit_test(test_conf_trees),
		cmocka_unit_test(test_conf_tree_lists),
		cmocka_unit_test(test_conf_units_and_words),
		cmocka_unit_test(test_conf_allow),
		cmocka_unit_test(test_conf_seed_port),
		cmocka_unit_test(test_map_ranges),
		cmocka_unit_test(test_conf_bad),
		cmocka_unit_test(test_conf_no_text),
		cmocka_unit_test(test_map),
		cmocka_unit_test(test_map_hosts),
		cmocka_unit_test(test_map_full),
		cmocka_unit_test(test_map_bad),
		cmocka_unit_test(test_conf_as_typed),
		cmocka_unit_test(test_utf16_is_named),
		cmocka_unit_test(test_conf_long),
		cmocka_unit_test(test_map_as_typed),
		cmocka_unit_test(test_names),
		cmocka_unit_test(test_map_lines),
		cmocka_unit_test(test_conf_network),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
