/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a command's own files off the numbers of the standard streams that its caller closed. */
#ifndef MOSIX_CLI_BASE_CLOSED_STREAMS_H
#define MOSIX_CLI_BASE_CLOSED_STREAMS_H

#include <fcntl.h>
#include <unistd.h>

/* Opens /dev/null in the place of each closed stream, with these access modes. */
static inline void closed_streams_fill(int input_mode, int output_mode)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)!open("/dev/null", fd == STDIN_FILENO ? input_mode : output_mode);
}

#endif
