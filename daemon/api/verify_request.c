/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the head of a checkpoint, and has mosix-verify check the rest; see verify_request.h. */
#include "daemon/api/verify_request.h"

#include <errno.h>
#include <sys/mman.h>
#include <utlist.h>

#include "ckpt/process/verify_report.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/spawn.h"
#include "daemon/home/checkpoints.h"
#include "daemon/home/saved/checkpoint_key.h"
#include "daemon/network/network.h"

#define RUNS_MAX 32u
#define RUNS_PER_USER 4u

/* It lasts as long as its process, which a file system that hangs may keep from dying. */
struct verify_run {
	struct verify_run *next;
	struct mosixd *d;
	struct requester who;
	struct verify_report report;
	struct process process;
	struct ev_io ended;
	int file;
};

static struct verify_run *runs;

static void run_free(struct verify_run *run)
{
	LL_DELETE(runs, run);
	ev_io_stop(run->d->loop, &run->ended);
	process_close(&run->process);
	fd_close(run->file);
	msg_free(run->report.result);
	free(run);
}

/* Answers with the contents in @m, and the findings of the report. */
static void answer(struct verify_run *run, Mosix__VerifyResult m)
{
	Mosix__Reply reply = MOSIX__REPLY__INIT;

	m.findings = run->report.result->findings;
	m.n_findings = run->report.result->n_findings;
	reply.verified = &m;
	if (run->report.has_failed)
		request_fail(run->d, &run->who, ENOMEM, "out of memory");
	else
		request_answer(run->d, &run->who, &reply);
}

static void on_ended(struct ev_loop *loop, struct ev_io *w, int revents)
{
	_cleanup_(msg_freep) Mosix__VerifyResult *m = NULL;
	struct verify_run *run = w->data;

	if (process_reap(&run->process) == 0)
		m = msg_read_file(&mosix__verify_result__descriptor, run->file);
	for (size_t i = 0; m && i < m->n_findings; i++)
		run->report.has_failed |= !MSG_APPEND(run->report.result, findings, m->findings[i]);
	if (m)
		answer(run, *m);
	else
		request_fail(run->d, &run->who, EIO, "mosix-verify has failed or was killed");
	run_free(run);
}

static int start_process(struct verify_run *run, const Mosix__VerifyRequest *m, bool original_runs)
{
	const char *const argv[] = {LIBEXECDIR "/mosix-verify", original_runs ? "running" : "ended",
				    NULL};
	int r;

	run->file = memfd_create("mosix-verify", MFD_CLOEXEC);
	r = run->file < 0 ? -errno : msg_write_file(run->file, &m->base);
	if (r == 0)
		r = spawn_process(run->d, &run->process,
				  &(struct spawn){.argv = argv, .fd = run->file});
	if (r < 0)
		return r;
	ev_io_init(&run->ended, on_ended, run->process.pidfd, EV_READ);
	run->ended.data = run;
	ev_io_start(run->d->loop, &run->ended);
	return 0;
}

/* Returns 0 if mosix-verify runs, 1 if the report is complete, or a negative errno. */
static int begin(struct verify_run *run, Mosix__VerifyRequest m)
{
	_cleanup_(checkpoint_head_done) struct checkpoint_head head = {0};
	_cleanup_(user_keys_wipe) struct user_keys keys = {0};
	const Mosix__JobSpec *saved;
	struct err e;
	int r = checkpoint_head_parse(&head, &m.head, m.path, &e);

	if (r == 0)
		r = user_keys_for_head(&keys, run->d, m.caller->uid, &head, m.path, &e);
	if (r < 0) {
		verify_report_add(&run->report, "seal", true, "%s", e.text);
		return 1;
	}
	saved = head.fields->spec;
	if (!m.only_contents)
		checkpoint_examine(run->d, m.caller, head.fields, r == CHECKPOINT_OF_OTHER_HOME,
				   &run->report);
	if (!m.only_contents && saved->network &&
	    network_check_saved(run->d, saved->network, &e) < 0)
		verify_report_add(&run->report, "network", true, "%s", e.text);
	m.has_key = m.has_cluster_key = true;
	m.key = (ProtobufCBinaryData){KEY_SIZE, keys.home};
	m.cluster_key = (ProtobufCBinaryData){KEY_SIZE, keys.cluster};
	/* The caller's unknown fields might mean something to a newer mosix-verify. */
	m.base.n_unknown_fields = 0;
	return start_process(run, &m, checkpoint_find_twin(run->d, saved) != NULL);
}

static bool has_room(uint32_t uid)
{
	unsigned int all = 0, own = 0;

	for (const struct verify_run *run = runs; run; run = run->next) {
		all++;
		own += run->who.uid == uid;
	}
	return all < RUNS_MAX && own < RUNS_PER_USER;
}

static int begin_for(struct verify_run *run, const struct client *c, Mosix__VerifyRequest m)
{
	Mosix__JobSpec caller = MOSIX__JOB_SPEC__INIT;
	const int r = verify_report_init(&run->report);

	caller.has_uid = caller.has_gid = true;
	caller.uid = c->uid;
	caller.gid = c->gid;
	caller.groups = c->groups;
	caller.n_groups = c->group_count;
	m.caller = &caller;
	return r < 0 ? r : begin(run, m);
}

void verify_request(const struct client *c, const Mosix__VerifyRequest *m)
{
	const struct requester who = {.client_serial = c->serial, .uid = c->uid};
	struct verify_run *run;
	int r;

	if (!m || !m->path || checkpoint_path_is_bad(m->path)) {
		request_fail(c->d, &who, EINVAL, "the file name is not valid");
		return;
	}
	run = has_room(c->uid) ? malloc(sizeof(*run)) : NULL;
	if (!run) {
		request_fail(c->d, &who, EAGAIN,
			     "too many checkpoints are being read; try again when one is done");
		return;
	}
	*run = (struct verify_run){.d = c->d, .who = who, .process = PROCESS_NULL, .file = -1};
	LL_PREPEND(runs, run);
	r = begin_for(run, c, *m);
	if (r == 0)
		return;
	if (r < 0)
		request_fail(c->d, &who, -r, "cannot start mosix-verify: %s", strerror(-r));
	else
		answer(run, *run->report.result);
	run_free(run);
}

void verify_client_gone(uint64_t client)
{
	for (const struct verify_run *run = runs; run; run = run->next)
		if (run->who.client_serial == client)
			process_kill(&run->process);
}
