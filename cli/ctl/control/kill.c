/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl kill: parses the signal and asks mosixd to send it to jobs. */
#include <signal.h>
#include <string.h>

#include "cli/ctl/control/commands.h"
#include "cli/ctl/control/steering.h"
#include "cli/ctl/core/errors.h"
#include "common/number.h"

/* Parses "TERM", "SIGTERM", "15" or "RTMIN+2". Returns 0 if @text is not a signal. */
static int signal_number(const char *text)
{
	int64_t n = number_parse_lax(text, 1, SIGRTMAX);

	if (n > 0)
		return (int)n;
	if (!strncmp(text, "SIG", 3))
		text += 3;
	if (!strcmp(text, "RTMIN") || !strcmp(text, "RTMIN-0"))
		return SIGRTMIN;
	if (!strncmp(text, "RTMIN", 5)) {
		n = number_parse_lax(text + 5, 0, SIGRTMAX - SIGRTMIN);
		return n < 0 ? 0 : (int)(SIGRTMIN + n);
	}
	for (int s = 1; s < SIGRTMIN; s++) {
		const char *name = sigabbrev_np(s);

		if (name && !strcmp(name, text))
			return s;
	}
	return 0;
}

int ctl_kill(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_KILL);
	int sig = SIGTERM, i = 0;

	if (ctl->argc && ctl->argv[0][0] == '-') {
		const char *name = ctl->argv[i++] + 1;

		if (!strcmp(name, "s") && ctl->argc > 1)
			name = ctl->argv[i++];
		sig = signal_number(name);
		if (!sig)
			return ctl_usage("there is no signal '%s'", name);
	}
	ctl->argv += i;
	ctl->argc -= i;
	q.has_signal = true;
	q.signal = (uint32_t)sig;
	return ctl_control_jobs(ctl, q, "kill");
}
