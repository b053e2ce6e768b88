/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks the vDSOs in a job's images. If one differs from the node's, criu writes a jump at each of
 * its symbols while the process is still root, wherever the symbol points. A job can change its
 * vDSO.
 */
#ifndef MOSIX_CKPT_CRIU_SAVED_VDSO_H
#define MOSIX_CKPT_CRIU_SAVED_VDSO_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/* True if each symbol that a lookup can find in this ELF file lies within it. */
bool saved_vdso_is_sound(const uint8_t *data, size_t size);
/* Returns 0 if that holds for all processes, or a negative errno. */
int saved_vdso_check(int images, struct err *e);

#endif
