/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes log lines to standard error; see log.h. */
#include "common/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/safe_text.h"

#define LINE_SIZE 1024

int log_level = LOG_INFO;

void log_line(int level, const char *fmt, ...)
{
	int saved = errno;
	char line[LINE_SIZE];
	size_t head, len;
	va_list ap;

	head = (size_t)snprintf(line, sizeof(line), "<%d>", level);
	errno = saved; /* for %m */
	va_start(ap, fmt);
	vsnprintf(line + head, sizeof(line) - head - 1, fmt, ap);
	va_end(ap);
	len = strlen(text_make_safe(line));
	line[len++] = '\n';
	/* Ignore write errors: a broken log must not make the caller fail. */
	if (write(STDERR_FILENO, line, len) < 0)
		errno = saved;
	errno = saved;
}
