/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the directory of the helper programs. See program_paths.h. */
#include "ckpt/process/program_paths.h"

#include <stdlib.h>

const char *libexec_dir(void)
{
	const char *dir = secure_getenv("MOSIX_LIBEXECDIR");

	return dir ? dir : MOSIX_LIBEXECDIR;
}
