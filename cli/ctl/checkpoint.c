/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl checkpoint: asks mosixd to save a running job to a file, and prints the result. */
#include <limits.h>

#include "cli/ctl/ctl.h"
#include "cli/human.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"

static int saved_json(const char *path, const Mosix__Reply *m)
{
	json_t *o = json_object();

	json_object_set_new(o, "file", ctl_json_str(path));
	ctl_json_put_uint(o, "downtime_usec", m->downtime_usec);
	ctl_json_put_uint(o, "total_usec", m->total_usec);
	ctl_json_put_uint(o, "bytes", m->bytes);
	return ctl_json_print(o);
}

int ctl_checkpoint(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_CHECKPOINT);
	char path[PATH_MAX];
	struct err e;
	int r;

	if (ctl->argc != 2 || !*ctl->argv[1])
		return ctl_usage("checkpoint needs a job (or process number) and a file");
	r = path_absolute(ctl->argv[1], path, sizeof(path));
	if (r < 0) {
		err_sys(&e, r, "cannot write %s", ctl->argv[1]);
		return ctl_fail(CTL_FAILED, &e);
	}
	q.path = path;
	r = ctl_parse_job(ctl->argv[0], &q);
	if (!r)
		r = ctl_ask_cancellable(ctl, &q, &m);
	if (r)
		return r;
	if (m->warning)
		ctl_warn("%s", m->warning);
	if (ctl->json)
		return saved_json(path, m);
	if (!ctl->quiet)
		printf("saved %s to %s, downtime %s, total %s, %s\n", ctl->argv[0], ctl->argv[1],
		       human_usec(m->downtime_usec).s, human_usec(m->total_usec).s,
		       human_bytes(m->bytes).s);
	return CTL_OK;
}
