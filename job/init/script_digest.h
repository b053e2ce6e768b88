/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether a script has changed while its job waited. mosix-run takes a digest at the
 * submission and mosix-init another just before the start, both with the rights of the job's user.
 */
#ifndef MOSIX_JOB_INIT_SCRIPT_DIGEST_H
#define MOSIX_JOB_INIT_SCRIPT_DIGEST_H

#include <stdint.h>

#define SCRIPTS_MAX 4 /* of one job */
/* Of a larger file, only the size and the time count, because reading it would delay each start. */
#define SCRIPT_BYTES_MAX (16 << 20)

/* Returns 0, -EINVAL if @path is no regular file, or another negative errno. */
int script_digest(const char *path, uint64_t *ret);

#endif
