/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints mosixctl's warnings and errors, as text and as JSON. */
#ifndef MOSIX_CLI_CTL_CORE_ERRORS_H
#define MOSIX_CLI_CTL_CORE_ERRORS_H

#include "common/err.h"

/*
 * Sets the context for error messages: the running subcommand (or NULL), and whether errors are
 * also printed as JSON.
 */
void ctl_set_error_context(const char *subcommand, bool json);
/* Prints "mosixctl: <sentence>" on standard error, made safe for a terminal. */
void ctl_warn(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Prints @e with ctl_warn(), also as JSON if that was requested, and returns @status. */
int ctl_fail(int status, const struct err *e);
/* Like ctl_fail() with CTL_FAILED, for a message that the command words itself. */
int ctl_error(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
int ctl_usage(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
