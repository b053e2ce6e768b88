/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses signals; see signal_name.h. */
#include "cli/base/signal_name.h"

#include <signal.h>
#include <string.h>
#include <strings.h>

#include "common/number.h"

/* Returns the N of "" or "@sign N" after RTMIN or RTMAX, or a negative number. */
static int real_time_offset(const char *text, char sign)
{
	if (!*text)
		return 0;
	return *text == sign ? (int)number_parse(text + 1, 0, SIGRTMAX - SIGRTMIN) : -1;
}

int signal_parse(const char *text)
{
	const int64_t n = number_parse(text, 1, SIGRTMAX);

	if (n > 0)
		return (int)n;
	if (!strncasecmp(text, "SIG", 3))
		text += 3;
	if (!strncasecmp(text, "RTMIN", 5) && real_time_offset(text + 5, '+') >= 0)
		return SIGRTMIN + real_time_offset(text + 5, '+');
	if (!strncasecmp(text, "RTMAX", 5) && real_time_offset(text + 5, '-') >= 0)
		return SIGRTMAX - real_time_offset(text + 5, '-');
	for (int s = 1; s < SIGRTMIN; s++)
		if (sigabbrev_np(s) && !strcasecmp(sigabbrev_np(s), text))
			return s;
	return 0;
}
