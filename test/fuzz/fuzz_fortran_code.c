/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the search for gfortran's INQUIRE in a program. It must find no name that is not there. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "ckpt/movable/fortran_code.h"
#include "common/cleanup.h"
#include "common/fd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char name[] = "_gfortran_st_inquire";
	_cleanup_fd_ int fd = memfd_from("fuzz", data, size);

	fuzz_check(fd >= 0);
	fuzz_check(!fortran_code_inquires(fd) || memmem(data, size, name, strlen(name)));
	return 0;
}
