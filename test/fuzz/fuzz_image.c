/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the fix-ups of criu images. A fixed image must be valid and need no further fix. */
#include "test/fuzz/fuzz.h"

#include <errno.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/state/register_code.h"
#include "ckpt/state/saved_registers.h"

static void check_fix(int (*fix)(const uint8_t *, size_t, uint8_t **, size_t *),
		      const uint8_t *data, size_t size)
{
	uint8_t *out = NULL, *again = NULL;
	size_t len = 0, again_len = 0;
	int r = fix(data, size, &out, &len);

	fuzz_check((r > 0) == (out != NULL));
	if (r <= 0) {
		fuzz_check(r == 0 || r == -EBADMSG || r == -ENOMEM);
		return;
	}
	fuzz_check(len >= IMAGE_HEADER);
	fuzz_check(fix(out, len, &again, &again_len) == 0 && !again);
	free(out);
}

static bool is_known(const void *arg, const char *name)
{
	return *name;
}

static struct image_names names = {.is_known = is_known};

static int fix_files(const uint8_t *data, size_t size, uint8_t **ret, size_t *ret_len)
{
	return image_fix_files(data, size, &names, ret, ret_len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct code_piece piece = {.bytes = data, .len = size, .to = size};
	struct register_code code = {0};
	struct saved_thread thread = {0};

	(void)saved_registers_parse(data, size, &thread);
	fuzz_check(!(thread.absent_sets & 0x3));
	register_code_search(&piece, &code);
	for (size_t i = 0; i < code.count; i++)
		fuzz_check(code.trampolines[i].begin < code.trampolines[i].end &&
			   code.trampolines[i].end < size);
	check_fix(image_fix_core, data, size);
	names.checks_programs = false;
	check_fix(fix_files, data, size);
	names.checks_programs = true;
	check_fix(fix_files, data, size);
	return 0;
}
