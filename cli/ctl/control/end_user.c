/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl end-user: asks each node to end all jobs of one user, until none is left. */
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/ctl/control/commands.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/job_choice.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/net/message.h"

#define PAUSE_MS 100
#define STALL_MS 60000 /* without a job that ends */

/* Ends the jobs whose home is @node, and adds their number to *@count. Returns 0 or -errno. */
static int end_at(struct ctl *ctl, Mosix__Request q, uint32_t node, uint32_t *count, struct err *e)
{
	int64_t deadline_ms = 0;
	uint32_t left = 0;
	char number[16];

	snprintf(number, sizeof(number), "%u", node);
	q.node = number;
	for (;;) {
		_cleanup_(msg_freep) Mosix__Reply *m = NULL;
		const int r = client_ask(ctl->chan, &q, NULL, NULL, &m, e);

		if (r < 0 || !m->left)
			return r;
		if (!deadline_ms)
			*count += m->left;
		if (m->left != left)
			deadline_ms = clock_ms() + STALL_MS;
		left = m->left;
		if (clock_ms() >= deadline_ms)
			return err_set(e, -ETIMEDOUT,
				       "%s killed, but not over; see 'ps --all' there",
				       human_count(left, "job").s);
		(void)poll(NULL, 0, PAUSE_MS);
	}
}

static void note_failure(const struct ctl *ctl, json_t *failed, const Mosix__Reply *nodes,
			 uint32_t node, const struct err *e)
{
	char number[16];
	const char *name = client_node_name(nodes, node, number, sizeof(number));

	if (!ctl->json)
		ctl_error("jobs of %s may be left: %s", name, e->text);
	json_array_append_new(failed, json_pack("{s:I, s:o, s:o}", "node", (json_int_t)node, "name",
						ctl_json_str(name), "text", ctl_json_str(e->text)));
}

int ctl_end_user(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_END_USER);
	const int64_t uid = ctl->argc == 1 ? job_choice_find_uid(ctl->argv[0]) : -1;
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	uint32_t count = 0;
	json_t *failed;
	struct err e;
	int r;

	if (ctl->argc != 1)
		return ctl_usage("end-user needs one user");
	if (uid < 0)
		return ctl_usage("there is no user '%s'; give the UID of a removed one",
				 ctl->argv[0]);
	if (geteuid() != 0)
		return ctl_error("only root may do this; use 'kill --user' for your own jobs");
	r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	q.has_value = true;
	q.value = (uint32_t)uid;
	failed = json_array();
	for (size_t i = 0; i < nodes->n_nodes; i++)
		if (end_at(ctl, q, nodes->nodes[i]->node, &count, &e) < 0)
			note_failure(ctl, failed, nodes, nodes->nodes[i]->node, &e);
	r = json_array_size(failed) ? CTL_FAILED : CTL_OK;
	if (ctl->json &&
	    ctl_json_print(json_pack("{s:I, s:O}", "jobs", (json_int_t)count, "missing", failed)))
		r = CTL_FAILED;
	if (!ctl->json && !ctl->quiet)
		printf("%s killed\n", human_count(count, "job").s);
	json_decref(failed);
	return r;
}
