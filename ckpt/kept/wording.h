/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Home knows a warning about a changed file by these words, and tells a recovered job's user. */
#ifndef MOSIX_CKPT_KEPT_WORDING_H
#define MOSIX_CKPT_KEPT_WORDING_H

#define KEPT_MISMATCH "may not match the job's memory"

#endif
