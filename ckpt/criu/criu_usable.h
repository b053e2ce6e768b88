/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides from the versions of criu and of the kernel whether jobs can move on this node. */
#ifndef MOSIX_CKPT_CRIU_CRIU_USABLE_H
#define MOSIX_CKPT_CRIU_CRIU_USABLE_H

#include <stdint.h>

#include "common/err.h"

/* Where criu may be installed. The first that can be executed is used. */
#define CRIU_PATH_COUNT 4
extern const char *const criu_paths[CRIU_PATH_COUNT];

/* Starts criu and asks for its version (40201 = 4.2.1). Returns -ENOENT if it is not installed. */
int criu_version(uint32_t *ret);

/*
 * Returns 0, or -ENOTSUP with CAUSE_UNTESTED_CRIU. Our libraries in criu rely on the order
 * of its calls, and another order could damage a job silently. The third number does not count.
 */
int criu_check_tested(uint32_t version, struct err *e);

/*
 * Returns 0 if the versions work together, or -ENOTSUP with a message that says what to install.
 * @kernel is the release from uname ("6.18.44-fc"). @version is 0 if criu is missing.
 */
int criu_usable(const char *kernel, uint32_t version, struct err *e);

#endif
