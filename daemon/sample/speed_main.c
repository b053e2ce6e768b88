/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-speed: measures the CPU and writes its speed to descriptor 3, or else to standard
 * output. mosixd runs it once (cpu_speed.c).
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/version.h"
#include "daemon/sample/speed_benchmark.h"

#define DAEMON_FD 3

int main(int argc, char **argv)
{
	int fd = fcntl(DAEMON_FD, F_GETFD) >= 0 ? DAEMON_FD : STDOUT_FILENO;

	version_exit_if_asked(argc, argv);
	/* Yield to real work. */
	if (nice(19) < 0)
		return EXIT_FAILURE;
	return dprintf(fd, "%u\n", speed_measure()) > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
