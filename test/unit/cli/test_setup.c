/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how mosixctl edits single settings in mosixd.conf, and how it parses the join letter. */
#include <sys/stat.h>

#include "cli/ctl/setup/setup.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "test/unit/harness.h"

#define MARK "  # set by mosixctl"

static char path[64];

static void write_conf(const char *text)
{
	assert_int_equal(file_replace_at(AT_FDCWD, path, text, strlen(text), 0640), 0);
}

static void assert_conf(const char *want)
{
	_cleanup_free_ char *text = NULL;

	assert_int_equal(file_read_at(AT_FDCWD, path, 4096, &text, NULL), 0);
	assert_string_equal(text, want);
}

static void set_seeds(const char *before, const char *after)
{
	struct err e;
	struct stat st;

	write_conf(before);
	assert_int_equal(conf_file_set(path, "cluster", "seeds", "10.0.0.1", &e), 0);
	assert_conf(after);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 07777, 0640);
}

static void set_uses_the_right_section(void **state)
{
	set_seeds("# a\n[cluster]\n# Nodes\n#seeds =\n#mesh = 16\n[log]\n",
		  "# a\n[cluster]\n# Nodes\nseeds = 10.0.0.1" MARK "\n#mesh = 16\n[log]\n");
	set_seeds("[cluster]\nmesh = 2\n", "[cluster]\nseeds = 10.0.0.1" MARK "\nmesh = 2\n");
	set_seeds("[cluster]", "[cluster]\nseeds = 10.0.0.1" MARK "\n");
	set_seeds("[log]\n#seeds =\nlevel = info",
		  "[log]\n#seeds =\nlevel = info\n[cluster]\nseeds = 10.0.0.1" MARK "\n");
	set_seeds("", "[cluster]\nseeds = 10.0.0.1" MARK "\n");
	set_seeds("[cluster]\n  seeds=1.2.3.4\n", "[cluster]\nseeds = 10.0.0.1" MARK "\n");
	/* A value that the administrator has commented out is kept. */
	set_seeds("[cluster]\n#seeds = 1.2.3.4  # rack 1\n#mesh = 16\n",
		  "[cluster]\n#seeds = 1.2.3.4  # rack 1\nseeds = 10.0.0.1" MARK "\n#mesh = 16\n");
	/* A byte-order mark, CRLF, capitals, blanks and a colon are accepted. */
	set_seeds("\xef\xbb\xbf[ Cluster ]\r\nSeeds : 1.2.3.4\r\n[Log]\r\n",
		  "[ Cluster ]\nseeds = 10.0.0.1" MARK "\n[Log]\n");
}

static void unset_restores_the_file(void **state)
{
	static const char text[] = "[cluster]\n# Nodes\n#seeds =\n[log]\nlevel = info\n";
	struct err e;

	write_conf(text);
	assert_int_equal(conf_file_set(path, "cluster", "seeds", "10.0.0.1, 10.0.0.2", &e), 0);
	assert_int_equal(conf_file_unset(path, "cluster", "seeds", &e), 0);
	assert_conf(text);
	assert_int_equal(conf_file_unset(path, "cluster", "seeds", &e), 0);
	assert_conf(text);
}

static void unset_keeps_manual_settings(void **state)
{
	static const char own[] = "[node]\nport = 7251\n[cluster]\nseeds = n1, n2  # rack 1\n";
	struct err e;

	write_conf(own);
	assert_int_equal(conf_file_unset_marked(path, "node", "port", &e), 0);
	assert_conf(own);
	assert_int_equal(conf_file_unset(path, "cluster", "seeds", &e), 0);
	assert_conf("[node]\nport = 7251\n[cluster]\n#seeds = n1, n2  # rack 1\n");

	write_conf("[node]\n#port = 7250\n[cluster]\n#grace = 120\n");
	assert_int_equal(conf_file_set(path, "node", "port", "7251", &e), 0);
	assert_int_equal(conf_file_set(path, "cluster", "grace", "60", &e), 0);
	assert_conf("[node]\nport = 7251" MARK "\n[cluster]\ngrace = 60" MARK "\n");
	assert_int_equal(conf_file_unset_marked(path, "node", "port", &e), 0);
	assert_int_equal(conf_file_unset_marked(path, "cluster", "grace", &e), 0);
	assert_conf("[node]\n#port = 7250\n[cluster]\n#grace = 120\n");
}

static void a_linked_file_stays_a_link(void **state)
{
	char link[80];
	struct stat st;
	struct err e;

	snprintf(link, sizeof(link), "%s.link", path);
	write_conf("");
	assert_int_equal(symlink(path, link), 0);
	assert_int_equal(conf_file_set(link, "node", "port", "7251", &e), 0);
	assert_int_equal(lstat(link, &st), 0);
	assert_true(S_ISLNK(st.st_mode));
	assert_conf("[node]\nport = 7251" MARK "\n");
}

#define KEY "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define LETTER(key, number, port, seeds)                                                          \
	"{\"mosix\":1,\"key\":\"" key "\",\"number\":" number ",\"port\":" port ",\"grace\":120," \
	"\"seeds\":\"" seeds "\",\"map\":null}"

static void letters(void **state)
{
	static const char *const bad[] = {
		"",
		"{",
		"{}",
		"[]",
		"Welcome!\n",
		LETTER("0011", "3", "7250", "10.0.0.1"),
		LETTER(KEY "00", "3", "7250", "10.0.0.1"),
		LETTER(KEY, "-1", "7250", "10.0.0.1"),
		LETTER(KEY, "65536", "7250", "10.0.0.1"),
		LETTER(KEY, "3", "0", "10.0.0.1"),
		LETTER(KEY, "3", "65537", "10.0.0.1"),
		LETTER(KEY, "3", "\"7250\"", "10.0.0.1"),
		LETTER(KEY, "3", "7250", ""),
		LETTER(KEY, "3", "7250", "10.0.0.1\\n[users]\\nmemory = 1"),
	};
	struct letter l;
	struct err e;

	assert_int_equal(
		letter_read("Welcome to n1!\n" LETTER(KEY, "3", "7251", "10.0.0.1:7251, 10.0.0.2"),
			    &l, &e),
		0);
	assert_int_equal(l.key[1], 0x11);
	assert_int_equal(l.number, 3);
	assert_int_equal(l.port, 7251);
	assert_int_equal(l.grace, 120);
	assert_string_equal(l.seeds, "10.0.0.1:7251, 10.0.0.2");
	assert_null(l.map);
	letter_done(&l);
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		assert_true(letter_read(bad[i], &l, &e) < 0);
		assert_non_null(strstr(e.text, "version"));
	}
}

static void host_names(void **state)
{
	assert_true(letter_is_valid_name("n1.example-2.org"));
	assert_false(letter_is_valid_name(""));
	assert_false(letter_is_valid_name("-f"));
	assert_false(letter_is_valid_name("a b"));
	assert_false(letter_is_valid_name("a;reboot"));
	assert_false(letter_is_valid_name("a'"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(set_uses_the_right_section),
		cmocka_unit_test(unset_restores_the_file),
		cmocka_unit_test(unset_keeps_manual_settings),
		cmocka_unit_test(a_linked_file_stays_a_link),
		cmocka_unit_test(letters),
		cmocka_unit_test(host_names),
	};

	char *dir = test_mkdir();
	int failed;

	snprintf(path, sizeof(path), "%s/mosixd.conf", dir);
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	test_rmdir(dir);
	return failed;
}
