/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how screen_key() reads the terminal. The test replaces wgetch() by a stub. */
#include <curses.h>

#include "cli/ctl/screen/screen.h"
#include "test/unit/harness.h"

int wgetch(WINDOW *w)
{
	return ERR;
}

/* A key that arrives just after wgetch() is not a hang-up; a closed terminal is. */
static void test_no_key(void **state)
{
	int p[2];

	assert_int_equal(pipe(p), 0);
	assert_int_equal(dup2(p[0], STDIN_FILENO), STDIN_FILENO);
	assert_int_equal(screen_key(), SCREEN_NONE);
	assert_int_equal(write(p[1], "x", 1), 1);
	assert_int_equal(screen_key(), SCREEN_NONE);
	close(p[1]);
	assert_int_equal(screen_key(), SCREEN_HANGUP);
	close(p[0]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_no_key),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
