/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-speed: measures the CPU and writes a number. Started by mosixd, once. */
#include "daemon/sample/speed_test.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DAEMON_FD 3

int main(void)
{
	int fd = fcntl(DAEMON_FD, F_GETFD) >= 0 ? DAEMON_FD : STDOUT_FILENO;

	/* Whoever has work goes first. */
	if (nice(19) < 0)
		return EXIT_FAILURE;
	return dprintf(fd, "%u\n", speed_measure()) > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
