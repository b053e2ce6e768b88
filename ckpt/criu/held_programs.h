/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu saves the program of a process as whichever descriptor of that file it has met last. If that
 * has O_PATH, the kernel refuses it in the restore.
 */
#ifndef MOSIX_CKPT_CRIU_HELD_PROGRAMS_H
#define MOSIX_CKPT_CRIU_HELD_PROGRAMS_H

/* Gives such programs entries of their own in the images. Returns 0 or a negative errno. */
int held_programs_separate(int images);

#endif
