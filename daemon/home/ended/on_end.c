/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the job of an --on-end command; see on_end.h. */
#include "daemon/home/ended/on_end.h"

#include <errno.h>
#include <stdio.h>

#include "common/job_id.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/record.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start.h"
#include "daemon/home/start/start_order.h"

static struct job *create_job(struct mosixd *d, Mosix__JobStart *m, struct err *e)
{
	const struct balance_decision none = {.reason = BALANCE_NOTHING};
	struct job *j;

	if (!m->spec) {
		err_sys(e, -ENOMEM, "cannot describe the job");
		return NULL;
	}
	m->spec->has_job = m->spec->has_home = true;
	m->spec->home = d->config.self;
	if (copies_check_room(d, d->config.self, m->spec, 0, e) < 0 ||
	    jobs_check_room(d, m->spec->uid, e) < 0 || job_spec_complete(d, m->spec, e) < 0 ||
	    job_set_number(d, m->spec, e) < 0 ||
	    job_create(d, NULL, m, nodes_find(d, d->config.self), &none, &j, e) < 0)
		return NULL;
	return j;
}

struct job *on_end_add_job(struct mosixd *d, ProtobufCBinaryData packed, struct err *e)
{
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	const ProtobufCBinaryData *text;
	struct job *j;
	int r;

	m.spec = msg_unpack(&mosix__job_spec__descriptor, packed.data, packed.len);
	j = create_job(d, &m, e);
	msg_free(m.spec);
	if (!j)
		return NULL;
	text = &j->spec->argv[j->spec->n_argv - 1];
	snprintf(j->command, sizeof(j->command), "(end of %s) %.*s",
		 jobid_str(j->spec->ended_job).s, (int)text->len, (char *)text->data);
	r = job_write_record(j);
	if (r < 0) {
		err_sys(e, r, "cannot write the job's record (see /run/mosix)");
		job_store_remove(d, j->id);
		job_drop(j);
		return NULL;
	}
	job_arm_start_timeout(j);
	return j;
}
