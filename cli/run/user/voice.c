/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints a message in raw as well as cooked terminal mode; see voice.h. */
#include "cli/run/user/voice.h"

#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/base/human.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/net/message.h"

#define PATIENCE_MS 5000 /* enough for a restart of mosixd */
#define RETRY_MS 200

const struct voice voice_of_child = {.is_of_child = true};

/* A text waits for its answer, because the parent job may end as soon as we do. */
static bool send_note(const Mosix__FamilyNote *m)
{
	struct chan *home = NULL;
	struct chan_frame answer;
	struct err e;
	int r = client_connect(&home, &e);

	if (r >= 0)
		r = msg_send(home, MOSIX__MSG_TYPE__MSG_FAMILY_NOTE, &m->base, -1);
	if (r >= 0)
		r = m->text ? chan_recv(home, &answer, PATIENCE_MS) : chan_flush(home, RETRY_MS);
	chan_free(home);
	return r >= 0;
}

void voice_report_obstacle(const char *program, const char *obstacle)
{
	Mosix__FamilyNote m = MOSIX__FAMILY_NOTE__INIT;

	m.program = (char *)program;
	m.obstacle = (char *)obstacle;
	(void)send_note(&m);
}

static void tell_parent_job(const char *text)
{
	const int64_t until_ms = clock_ms() + PATIENCE_MS;
	Mosix__FamilyNote m = MOSIX__FAMILY_NOTE__INIT;
	struct err line;

	err_set(&line, 0, "%s", text);
	m.text = line.text;
	while (!send_note(&m) && clock_ms() < until_ms)
		poll(NULL, 0, RETRY_MS);
}

void voice_say(const struct voice *v, const char *fmt, ...)
{
	_cleanup_free_ char *safe = NULL;
	va_list ap;

	va_start(ap, fmt);
	safe = human_vsafe(fmt, ap);
	va_end(ap);
	if (safe && v->is_of_child)
		tell_parent_job(safe);
	else if (safe)
		dprintf(STDERR_FILENO, "%s: %s%s", v->prefix ? v->prefix : "mosix-run", safe,
			v->term && v->term->raw ? "\r\n" : "\n");
}
