/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-mfs-inotify MOUNTPOINT [SEALED]: gives programs on this node inotify events for changes
 * that other nodes make (see replay.h). mosix-mfs starts it with a socket as standard input; it
 * exits when that socket closes.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <linux/securebits.h>

#include "common/clock.h"
#include "common/version.h"
#include "mfsfuse/client/inotify/scan_and_replay.h"

#define SCAN_MS 1000
/* Scanning takes at most 1/SCAN_SHARE of one CPU's time. */
#define SCAN_SHARE 50

/* Replays the next change from mosix-mfs. Returns false if none is waiting. */
static bool replay_next_change(const char *mountpoint, const char *sealed)
{
	struct change c;
	ssize_t n = recv(0, &c, sizeof(c), MSG_DONTWAIT);

	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		exit(EXIT_SUCCESS);
	if (n != sizeof(c))
		return false;
	inotify_replay(sealed && c.is_sealed ? sealed : mountpoint, &c);
	return true;
}

/*
 * Scans, and returns the time of the next scan. Only CPU time delays that: a scan may also have
 * waited for seconds, for a busy CPU or for mosix-mfs.
 */
static int64_t scan(const char *mountpoint, const char *sealed)
{
	const int64_t before = clock_read_nsec(CLOCK_PROCESS_CPUTIME_ID);

	if (inotify_scan(mountpoint, sealed, 0) < 0)
		exit(EXIT_SUCCESS);
	return clock_ms() + SCAN_MS +
	       (clock_read_nsec(CLOCK_PROCESS_CPUTIME_ID) - before) * SCAN_SHARE / 1000000;
}

int main(int argc, char **argv)
{
	struct pollfd p = {.fd = 0, .events = POLLIN};
	int64_t next = 0;

	version_exit_if_asked(argc, argv);
	if (argc != 2 && argc != 3)
		return EXIT_FAILURE;
	/* Keep the capabilities when switching to the replay user. */
	prctl(PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP);
	for (;;) {
		const int64_t left = next - clock_ms();

		if (left <= 0)
			next = scan(argv[1], argv[2]);
		else if (poll(&p, 1, (int)left) > 0)
			while (replay_next_change(argv[1], argv[2]))
				;
	}
}
