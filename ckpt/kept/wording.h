/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Words that several messages of a restore share. */
#ifndef MOSIX_CKPT_KEPT_WORDING_H
#define MOSIX_CKPT_KEPT_WORDING_H

#define KEPT_MISMATCH "may not match the job's memory"
#define KEPT_PUTS_BACK "the restore puts back"
#define KEPT_IF_OF_OTHERS "; remove what another program had made, such as a lock"

#endif
