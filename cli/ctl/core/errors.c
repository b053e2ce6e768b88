/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints mosixctl's warnings and errors; see errors.h. */
#include "cli/ctl/core/errors.h"

#include <stdarg.h>

#include "cli/base/human.h"
#include "cli/ctl/core/ctl.h"
#include "cli/ctl/core/output.h"
#include "common/cleanup.h"

static struct {
	const char *subcommand;
	bool json;
} errors;

void ctl_set_error_context(const char *subcommand, bool json)
{
	errors.subcommand = subcommand;
	errors.json = json;
}

void ctl_warn(const char *fmt, ...)
{
	_cleanup_free_ char *safe = NULL;
	va_list ap;

	va_start(ap, fmt);
	safe = human_vsafe(fmt, ap);
	va_end(ap);
	fprintf(stderr, "mosixctl: %s\n", safe ? safe : "out of memory");
}

static int print_error(int status, const char *text, const char *hint)
{
	json_t *o;

	ctl_warn("%s%s", text, hint);
	if (!errors.json)
		return status;
	o = json_object();
	json_object_set_new(o, "error", ctl_json_str(text));
	json_object_set_new(o, "exit_status", json_integer(status));
	(void)ctl_json_print(o);
	return status;
}

int ctl_usage(const char *fmt, ...)
{
	char hint[64];
	struct err e;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(e.text, sizeof(e.text), fmt, ap);
	va_end(ap);
	snprintf(hint, sizeof(hint), " (see 'mosixctl help%s%s')", errors.subcommand ? " " : "",
		 errors.subcommand ? errors.subcommand : "");
	return print_error(CTL_USAGE, e.text, hint);
}

int ctl_fail(int status, const struct err *e)
{
	return print_error(status, e->text, "");
}

int ctl_error(const char *fmt, ...)
{
	struct err e;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(e.text, sizeof(e.text), fmt, ap);
	va_end(ap);
	return ctl_fail(CTL_FAILED, &e);
}
