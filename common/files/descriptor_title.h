/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names a descriptor of a process so that its user recognises it. */
#ifndef MOSIX_COMMON_FILES_DESCRIPTOR_TITLE_H
#define MOSIX_COMMON_FILES_DESCRIPTOR_TITLE_H

#include <sys/types.h>

struct descriptor_title {
	char s[256];
};

/*
 * Returns "a UDP socket (descriptor 4)", "the file /tmp/log (descriptor 3)" and the like. The text
 * is not safe for a terminal. It never waits for a file server.
 */
struct descriptor_title descriptor_title(pid_t pid, int fd);

#endif
