/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The directory in which mosix-mfs leaves notices for the users of jobs. A notice is a symbolic
 * link, which appears whole: its name is HOME.SEQ and its target is the text. It waits there until
 * mosixd runs and can reach the job's home. A job has one warning and one hint at a time.
 */
#ifndef MOSIX_COMMON_MFS_NOTICES_H
#define MOSIX_COMMON_MFS_NOTICES_H

#define MFS_NOTICES_DIR "/run/mosix/mfs-notices"
#define MFS_NOTICE_HINT "+" /* ends the name of a hint */
#define MFS_NOTICE_MAX 512  /* bytes, with the final zero */

#endif
