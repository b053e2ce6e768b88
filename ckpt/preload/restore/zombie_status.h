/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the status of a child that has ended, but for which its parent has not waited yet. criu
 * restores such a zombie with seven bits of its exit code, so 128 would turn into success, and with
 * SIGABRT in place of SIGRTMAX. It also leaves the zombie to root, so that kill() would fail.
 *
 * The worker therefore puts this mark and the status before the zombie's name in the image, and a
 * library in criu takes them off again. No name of a process is as long as the mark.
 *
 * WCOREDUMP is lost: only a real dump sets it, and that would be one of root's criu.
 */
#ifndef MOSIX_CKPT_PRELOAD_RESTORE_ZOMBIE_STATUS_H
#define MOSIX_CKPT_PRELOAD_RESTORE_ZOMBIE_STATUS_H

#define ZOMBIE_MARK "zombie with status " /* a decimal number, a space and the name follow */

#endif
