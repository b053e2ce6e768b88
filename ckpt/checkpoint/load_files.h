/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restores the files that a checkpoint keeps (ckpt/kept/list.h), for "mosix-store load". That comes
 * between the last image and the frame DONE, so after the whole stream has proved intact.
 *
 * The worker then answers twice: when it has all images, and when the restore has ended. Unless
 * both answers are OK, mosix-store takes its changes back.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_LOAD_FILES_H
#define MOSIX_CKPT_CHECKPOINT_LOAD_FILES_H

#include "ckpt/checkpoint/series.h"
#include "ckpt/checkpoint/store.h"

/*
 * Ends the stream of @file, whose frame DONE has the body @done. Returns 0, or a negative errno
 * with a message in the store.
 */
int load_files(struct store *s, const struct series *series, struct checkpoint_file *file,
	       Kept__List *list, const uint8_t done[16]);

#endif
