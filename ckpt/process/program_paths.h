/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Locates the helper programs and preload libraries that the guest and the worker need for a move.
 */
#ifndef MOSIX_CKPT_PROCESS_PROGRAM_PATHS_H
#define MOSIX_CKPT_PROCESS_PROGRAM_PATHS_H

/* Returns their directory: $MOSIX_LIBEXECDIR if that is set, or else the one set at build time. */
const char *libexec_dir(void);

#endif
