/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-anchor, the process of mosix-jobs.service. It only waits, because systemd removes
 * the cgroup of a service without a process. See daemon/base/jobs_cgroup.h.
 */
#include <unistd.h>

#include "common/rights/confine.h"
#include "common/version.h"

int main(int argc, char **argv)
{
	version_exit_if_asked(argc, argv);
	(void)confine_as_helper(0, CALLS_OF_HELPER); /* an earlier unit grants no capabilities */
	for (;;)
		pause();
}
