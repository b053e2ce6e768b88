/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that join tokens are accepted however people type them, and that other text is refused. */
#include "common/array.h"
#include "common/net/join_token.h"
#include "test/unit/harness.h"

static void assert_same(const char *a, const char *b)
{
	struct token x, y;

	assert_int_equal(token_parse(a, &x), 0);
	assert_int_equal(token_parse(b, &y), 0);
	assert_memory_equal(&x, &y, sizeof(x));
}

static void spellings_are_equivalent(void **state)
{
	assert_same("k3f0-9x2m-7bqa-s8de-40tz-w1nc", "K3F09X2M7BQAS8DE40TZW1NC\r\n");
	assert_same("k3f0-9x2m-7bqa-s8de-40tz-w1nc", " k3fo 9x2m 7bqa s8de 4Otz wlnc ");
}

static void invalid_tokens_are_refused(void **state)
{
	static const char *const texts[] = {
		"",
		"k3f0",
		"k3f0-9x2m-7bqa-s8de-40tz-w1n",
		"k3f0-9x2m-7bqa-s8de-40tz-w1nc0",
		"k3f0-9x2m-7bqa-s8de-40tz-w1n!",
		"k3f0-9x2m-7bqa-s8de-40tz-w1nu",
		"k3f0-9x2m-7bqa-s8de-40tz-w1n\xff",
	};
	struct token t;

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		assert_int_equal(token_parse(texts[i], &t), -EINVAL);
}

static void new_tokens_differ(void **state)
{
	char a[TOKEN_TEXT], b[TOKEN_TEXT];
	struct token x, y;

	assert_int_equal(token_new(a), 0);
	assert_int_equal(token_new(b), 0);
	assert_int_equal(strlen(a), TOKEN_TEXT - 1);
	assert_int_equal(token_parse(a, &x), 0);
	assert_int_equal(token_parse(b, &y), 0);
	assert_memory_not_equal(x.id, y.id, sizeof(x.id));
	assert_memory_not_equal(x.key, y.key, sizeof(x.key));
	/* The id must not reveal the key. */
	assert_memory_not_equal(x.id, x.key, sizeof(x.id));
}

/* Each of the 120 bits affects the key. */
static void each_letter_counts(void **state)
{
	static const char token[] = "000000000000000000000000";
	struct token x, y;

	assert_int_equal(token_parse(token, &x), 0);
	for (size_t i = 0; i < sizeof(token) - 1; i++) {
		for (const char *c = "12480fgz"; *c; c++) {
			char other[sizeof(token)];

			memcpy(other, token, sizeof(token));
			other[i] = *c;
			assert_int_equal(token_parse(other, &y), 0);
			assert_int_equal(!memcmp(x.key, y.key, sizeof(x.key)), *c == '0');
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(spellings_are_equivalent),
		cmocka_unit_test(invalid_tokens_are_refused),
		cmocka_unit_test(new_tokens_differ),
		cmocka_unit_test(each_letter_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
