/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses signals as people type them. */
#ifndef MOSIX_CLI_BASE_SIGNAL_NAME_H
#define MOSIX_CLI_BASE_SIGNAL_NAME_H

/* Takes "15", "TERM", "sigterm" or "RTMIN+2". Returns the signal, or 0 if @text names none. */
int signal_parse(const char *text);

#endif
