/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Says in words how a process has ended, for the log. */
#ifndef MOSIX_COMMON_SYSTEM_WAIT_STATUS_H
#define MOSIX_COMMON_SYSTEM_WAIT_STATUS_H

struct wait_status_text {
	char s[64];
};

/*
 * Returns "exited with status 3", "was killed by SIGKILL" or the like for a @status of waitpid().
 * Any other number, such as a negative errno, gives "has ended".
 */
struct wait_status_text wait_status_text(int status);

#endif
