/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the search for a function in a job's memory. It must find no name that is not there. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "ckpt/process/elf_symbol.h"
#include "common/cleanup.h"
#include "common/fd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char name[] = "times";
	_cleanup_fd_ int memory = memfd_from("fuzz", data, size);

	fuzz_check(memory >= 0);
	fuzz_check(!elf_symbol(memory, 0, name) || memmem(data, size, name, sizeof(name)));
	return 0;
}
