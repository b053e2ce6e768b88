/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * In /proc, a relayed file (job/guest/relayed_files.h) has the name of the pipe that it has
 * replaced, below this directory. Whatever collects a job's files leaves /proc out.
 */
#ifndef MOSIX_CKPT_PROCESS_RELAYED_NAME_H
#define MOSIX_CKPT_PROCESS_RELAYED_NAME_H

#define RELAYED_DIR "/proc/"
#define RELAYED_PREFIX RELAYED_DIR "pipe:["

#endif
