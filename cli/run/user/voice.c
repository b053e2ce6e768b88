/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints a message in raw as well as cooked terminal mode; see voice.h. */
#include "cli/run/user/voice.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "common/cleanup.h"

void voice_say(const struct voice *v, const char *fmt, ...)
{
	_cleanup_free_ char *safe = NULL;
	va_list ap;

	va_start(ap, fmt);
	safe = human_vsafe(fmt, ap);
	va_end(ap);
	if (safe)
		dprintf(STDERR_FILENO, "%s: %s%s", v->prefix ? v->prefix : "mosix-run", safe,
			v->term && v->term->raw ? "\r\n" : "\n");
}
