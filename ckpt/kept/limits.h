/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How many bytes of files a checkpoint holds (mosix-run --keep-files). */
#ifndef MOSIX_CKPT_KEPT_LIMITS_H
#define MOSIX_CKPT_KEPT_LIMITS_H

#define KEEP_FILES_DEFAULT (512ull << 20)
#define KEEP_FILES_MAX (32ull << 30)
#define KEEP_FILES_PARKED (32ull << 20)

#endif
