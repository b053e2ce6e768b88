/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Opens the top of a local disk while writes wait. The way there may lead through a file system
 * whose server is down.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_MOUNT_POINTS_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_MOUNT_POINTS_H

/*
 * Returns an O_PATH descriptor or a negative errno, and follows no link. Returns -ETIMEDOUT after
 * half a second, and from then on at once until the server answers.
 */
int mount_point_open_soon(const char *path);

#endif
