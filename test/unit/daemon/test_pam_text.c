/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how PAM's rules are copied. it/admission gives such copies to PAM. */
#include "common/cleanup.h"
#include "daemon/admit/pam_text.h"
#include "test/unit/harness.h"

static void assert_copy(bool skips_gaps, const char *rules, const char *expected)
{
	struct pam_text c = {.dir = "/copies", .skips_gaps = skips_gaps};
	_cleanup_free_ char *text = strdup(rules), *copy = NULL;
	size_t len;
	FILE *out = open_memstream(&copy, &len);

	assert_non_null(out);
	pam_text_adapt(&c, text, out);
	assert_int_equal(fclose(out), 0);
	assert_string_equal(copy, expected);
}

static void includes(void **state)
{
	assert_copy(false, "auth include a\n@include b\n-account substack c\naccount include b",
		    "account include /copies/0\naccount substack /copies/1\n"
		    "account include /copies/0\n");
}

static void jumps(void **state)
{
	assert_copy(false,
		    "account [success=1 default=die] a.so\n-account required pam_faillock.so",
		    "account [success=1 default=die new_authtok_reqd=1] a.so\n"
		    "-account required pam_permit.so\n");
}

static void gaps_in_continued_lines(void **state)
{
	static const char rules[] =
		"account required a.so\\\n#b\\\n\nauth c\naccount required d.so";

	assert_copy(false, rules, "account required a.so  \naccount required d.so\n");
	assert_copy(true, rules, "account required a.so       auth c\naccount required d.so\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(includes),
		cmocka_unit_test(jumps),
		cmocka_unit_test(gaps_in_continued_lines),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
