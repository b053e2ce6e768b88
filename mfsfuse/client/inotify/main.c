/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs-inotify MOUNTPOINT: lets programs on this node hear of changes that other nodes make to
 * files which they watch. Started by mosix-mfs, with a socket as standard input; ends with it.
 */
#include <errno.h>
#include <linux/securebits.h>
#include <poll.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include "common/clock.h"
#include "mfsfuse/client/inotify/helper.h"

#define SCAN_MS 1000
/* Looking at processes takes one part in so many of a processor's time. */
#define SCAN_SHARE 50

/* False: there is none now. */
static bool take_change(const char *mountpoint)
{
	struct change c;
	ssize_t n = recv(0, &c, sizeof(c), MSG_DONTWAIT);

	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		exit(EXIT_SUCCESS);
	if (n != sizeof(c))
		return false;
	inotify_replay(mountpoint, &c);
	return true;
}

int main(int argc, char **argv)
{
	struct pollfd p = {.fd = 0, .events = POLLIN};
	int64_t begin, end, next = 0;

	if (argc != 2)
		return EXIT_FAILURE;
	/* The user that is put on keeps the capabilities. */
	prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP);
	for (;;) {
		begin = clock_ms();
		if (begin >= next) {
			if (inotify_scan(argv[1], 0) < 0)
				return EXIT_SUCCESS;
			end = clock_ms();
			next = end + SCAN_MS + (end - begin) * SCAN_SHARE;
			begin = end;
		}
		if (poll(&p, 1, (int)(next - begin)) > 0)
			while (take_change(argv[1]))
				;
	}
}
