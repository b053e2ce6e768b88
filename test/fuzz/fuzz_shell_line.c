/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reading of a line of mosix-batch. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "cli/batch/shell_line.h"
#include "common/cleanup.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = strndup(size ? (const char *)data : "", size);
	struct shell_line line;

	fuzz_check(text);
	shell_line_read(text, &line);
	fuzz_check(strnlen(line.program, SHELL_WORD_MAX) < SHELL_WORD_MAX);
	fuzz_check(strnlen(line.output, SHELL_WORD_MAX) < SHELL_WORD_MAX);
	fuzz_check(strlen(line.program) + strlen(line.output) <= strlen(text));
	fuzz_check(strnlen(line.sets, SHELL_WORD_MAX) < SHELL_WORD_MAX);
	(void)shell_line_needs(&line, text, line.sets);
	return 0;
}
