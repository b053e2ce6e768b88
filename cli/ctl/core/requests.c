/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Helpers for mosixctl's subcommands: sending requests to mosixd, parsing job numbers and seconds,
 * and printing tables and JSON. ctl.h declares them.
 */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/base/waiting_jobs.h"
#include "cli/ctl/core/ctl.h"
#include "common/cleanup.h"
#include "common/config/quantity.h"
#include "common/job_id.h"
#include "common/number.h"

static bool is_hung_up(const struct chan *c)
{
	struct pollfd p = {.fd = chan_fd(c), .events = POLLRDHUP};

	return poll(&p, 1, 0) > 0;
}

int ctl_connect(struct ctl *ctl)
{
	struct err e = {0};
	int r;

	/* mosixd closes idle connections, and a command may pause long between two requests. */
	if (ctl->chan && !is_hung_up(ctl->chan))
		return 0;
	ctl->chan = chan_free(ctl->chan);
	r = client_connect(&ctl->chan, &e);
	if (r >= 0)
		return 0;
	return ctl_fail(r == -ENOENT || r == -ECONNREFUSED ? CTL_NO_DAEMON : CTL_FAILED, &e);
}

int ctl_ask(struct ctl *ctl, const Mosix__Request *q, client_progress_fn *progress, void *data,
	    Mosix__Reply **ret)
{
	struct err e = {0};
	int r;

	r = ctl_connect(ctl);
	if (r)
		return r;
	r = client_ask(ctl->chan, q, progress, data, ret, &e);
	return r < 0 ? ctl_fail(CTL_FAILED, &e) : 0;
}

int ctl_ask_op(struct ctl *ctl, Mosix__RequestOp op, Mosix__Reply **ret)
{
	Mosix__Request q = client_request(op);

	/* Root may name any user's job. */
	q.has_all = true;
	q.all = geteuid() == 0;
	return ctl_ask(ctl, &q, NULL, NULL, ret);
}

int64_t ctl_max_waiting(const struct ctl *ctl)
{
	return ctl->queued ? number_parse(ctl->queued, 0, INT64_MAX) : INT64_MAX;
}

int ctl_ask_jobs(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret)
{
	const int r = ctl_connect(ctl);
	struct err e = {0};

	if (r)
		return r;
	if (waiting_jobs_ask(ctl->chan, q, (size_t)ctl_max_waiting(ctl), ret, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	return 0;
}

int ctl_parse_job(const char *text, Mosix__Request *q)
{
	int64_t pid;

	if (strchr(text, '.')) {
		if (jobid_parse(text, &q->job) < 0)
			return ctl_usage("'%s' is not a job number; write HOME.NUMBER, like 1.17",
					 text);
		q->has_job = true;
		return 0;
	}
	pid = number_parse_lax(text, 1, INT32_MAX);
	if (pid < 0)
		return ctl_usage("'%s' is neither a process number nor a job like 1.17", text);
	q->has_pid = true;
	q->pid = (int32_t)pid;
	return 0;
}

const Mosix__JobRow *ctl_find_job(const Mosix__Reply *ps, const Mosix__Request *q)
{
	for (size_t i = 0; ps && i < ps->n_jobs; i++) {
		const Mosix__JobRow *row = ps->jobs[i];

		if (q->has_job ? row->job == q->job : row->pid == q->pid)
			return row;
	}
	return NULL;
}

size_t ctl_width(void)
{
	struct winsize w;

	if (!isatty(STDOUT_FILENO) || ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) < 0)
		return 0;
	return w.ws_col;
}

int ctl_parse_seconds(const char *text, int *ret_ms)
{
	double v;

	if (!text)
		return 0;
	if (!quantity_parse(text, QUANTITY_SECONDS, 0.1, 86400, &v))
		return ctl_usage("'%s' is not a number of seconds from 0.1 to 86400", text);
	*ret_ms = (int)(v * 1000);
	return 0;
}

int ctl_table_print(const struct table *t)
{
	if (t && table_print(t, stdout, ctl_width()) >= 0)
		return CTL_OK;
	fputs("mosixctl: out of memory\n", stderr);
	return CTL_FAILED;
}

json_t *ctl_json_str(const char *text)
{
	_cleanup_free_ char *safe = NULL;
	json_t *s = json_string(text ? text : "");

	if (s)
		return s;
	safe = human_safe(text);
	return safe ? json_string(safe) : NULL;
}

json_t *ctl_json_jobs(const uint64_t *jobs, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, json_string(jobid_str(jobs[i]).s));
	return list;
}

void ctl_json_put_uint(json_t *o, const char *key, uint64_t value)
{
	json_object_set_new(o, key, json_integer((json_int_t)value));
}

/* Copies @json and escapes DEL and the C1 controls, which JSON allows but terminals obey. */
static void escape_controls(const unsigned char *json, FILE *out)
{
	for (; *json; json++) {
		if (json[0] == 0xc2 && json[1] >= 0x80 && json[1] < 0xa0)
			fprintf(out, "\\u%04X", *++json);
		else if (*json == 0x7f)
			fputs("\\u007F", out);
		else
			putc(*json, out);
	}
}

char *ctl_json_text(json_t *o)
{
	_cleanup_free_ char *json = o ? json_dumps(o, JSON_INDENT(2) | JSON_ENCODE_ANY) : NULL,
			    *text = NULL;
	size_t len;
	FILE *f = json ? open_memstream(&text, &len) : NULL;
	bool failed;

	json_decref(o);
	if (!f)
		return NULL;
	escape_controls((const unsigned char *)json, f);
	putc('\n', f);
	failed = ferror(f);
	return fclose(f) || failed ? NULL : steal_ptr(text);
}

int ctl_json_print(json_t *o)
{
	_cleanup_free_ char *text = ctl_json_text(o);

	if (!text) {
		fputs("mosixctl: out of memory\n", stderr);
		return CTL_FAILED;
	}
	/* main() reports errors on standard output. */
	return fputs(text, stdout) < 0 ? CTL_FAILED : CTL_OK;
}
