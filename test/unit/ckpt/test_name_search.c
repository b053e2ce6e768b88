/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the search for names in the memory of a child. */
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ckpt/memory/name_search.h"
#include "common/array.h"
#include "test/unit/harness.h"

#define BYTES (1u << 20)

/* The literals of this program lie in read-only memory, which is not searched. */
static void finds_words(void **state)
{
	static const char text[] = "/tmp/tmp.Qz81xKgarbage xx.glued9 Zq.7-ab Zq.8-abc result-12";
	struct sought_name names[] = {
		{.name = "tmp.Qz81xK"}, {.name = "Zq.7-ab"},    {.name = "Zq.7-ab"},
		{.name = "two chunks"}, {.name = "the-end"},    {.name = "x.glued9"},
		{.name = "Zq.8-ab"},    {.name = "tmp.Qz81xL"}, {.name = "result-1"},
	};
	const size_t present = 5;
	/* The untouched pages on both sides keep the piece apart from its neighbours. */
	char *all = mmap(NULL, 3 * BYTES, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	/* cppcheck-suppress nullPointerArithmeticOutOfMemory */
	char *piece = all + BYTES;
	pid_t child;

	assert_int_equal(mprotect(piece, BYTES, PROT_READ | PROT_WRITE), 0);
	memset(piece, ' ', BYTES);
	for (size_t i = 0; i < sizeof(text); i++)
		((volatile char *)piece)[i] = text[i]; /* leaves no parts in vector registers */
	memcpy(piece + BYTES / 2 - 1, "two chunks", sizeof("two chunks"));
	memcpy(piece + BYTES - sizeof("the-end"), "the-end", sizeof("the-end"));
	child = fork();
	while (child == 0)
		pause();
	assert_true(child > 0);
	assert_int_equal(name_search(&child, 1, names, ARRAY_SIZE(names)), 0);
	kill(child, SIGKILL);
	waitpid(child, NULL, 0);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		assert_int_equal(names[i].is_found, i < present);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(finds_words)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
