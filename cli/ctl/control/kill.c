/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl kill: parses the signal and asks mosixd to send it to jobs. */
#include <signal.h>
#include <string.h>

#include "cli/base/signal_name.h"
#include "cli/ctl/control/commands.h"
#include "cli/ctl/control/steering.h"
#include "cli/ctl/core/errors.h"

int ctl_kill(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_KILL);
	int sig = SIGTERM, i = 0;

	if (ctl->argc && ctl->argv[0][0] == '-') {
		const char *name = ctl->argv[i++] + 1;

		if (!strcmp(name, "s") && ctl->argc > 1)
			name = ctl->argv[i++];
		sig = signal_parse(name);
		if (!sig)
			return ctl_usage("there is no signal '%s'", name);
	}
	ctl->argv += i;
	ctl->argc -= i;
	q.has_signal = true;
	q.signal = (uint32_t)sig;
	return ctl_control_jobs(ctl, q, "kill");
}
