/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl check: requests a report from all nodes in parallel, has judge.c evaluate the reports,
 * and prints the problems and hints that it finds. mosixctl init and join run the same check at
 * their end.
 */
#include "cli/ctl/check/check.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/ctl/check/judge.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/node_fields.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/net/message.h"

#define WAIT_MS 40000

/* The request to one node. Each uses its own connection to the local daemon, which forwards it. */
struct node_request {
	struct checked_node node;
	struct chan *chan;
	struct err e;
};

struct round {
	Mosix__Reply *nodes;
	struct node_request *list;
	struct checked_node *checked;
	size_t count;
};

static void round_done(struct round *r)
{
	for (size_t i = 0; i < r->count; i++) {
		chan_free(r->list[i].chan);
		json_decref(r->list[i].node.report);
	}
	free(r->list);
	free(r->checked);
	msg_free(r->nodes);
}

/* Returns the wall-clock time, for comparison with the clocks of other nodes. */
static int64_t wall_ms(void)
{
	return clock_read_nsec(CLOCK_REALTIME) / 1000000;
}

/* ------------------------------------------------------------------ asking */

static void hang_up(struct node_request *a, int r)
{
	if (r < 0)
		err_sys(&a->e, r, "it did not answer");
	if (a->e.text[0])
		a->node.error = a->e.text;
	a->chan = chan_free(a->chan);
}

static void request_report(struct node_request *a)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_CHECK);
	char number[16];
	int r;

	snprintf(number, sizeof(number), "%u", a->node.number);
	q.node = number;
	a->node.asked_ms = wall_ms();
	r = client_connect(&a->chan, &a->e);
	if (r >= 0)
		r = msg_send(a->chan, MOSIX__MSG_TYPE__MSG_REQUEST, &q.base, -1);
	if (r < 0)
		hang_up(a, r);
}

static void take_report(struct node_request *a, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__Reply *m =
		msg_unpack(&mosix__reply__descriptor, f->body, f->len);

	a->node.answered_ms = wall_ms();
	if (m && client_error(m, &a->e) == 0)
		a->node.report = json_loads(m->text ? m->text : "", 0, NULL);
	if (!a->node.report && !a->e.text[0])
		err_set(&a->e, -EPROTO, "it sent an invalid report");
	hang_up(a, 0);
}

static void read_reply(struct node_request *a)
{
	struct chan_frame f;
	int r = chan_process(a->chan);

	if (r >= 0)
		r = chan_next(a->chan, &f);
	if (r > 0)
		take_report(a, &f);
	else if (r < 0)
		hang_up(a, r);
}

static void wait_for_all(struct round *r)
{
	_cleanup_free_ struct pollfd *p = calloc(r->count + 1, sizeof(*p));
	int64_t end = clock_ms() + WAIT_MS, left;

	while (p && (left = end - clock_ms()) > 0) {
		size_t waiting = 0;

		for (size_t i = 0; i < r->count; i++) {
			p[i] = client_pollfd(r->list[i].chan);
			waiting += r->list[i].chan != NULL;
		}
		if (!waiting || poll(p, r->count, (int)left) <= 0)
			break;
		for (size_t i = 0; i < r->count; i++)
			if (p[i].revents)
				read_reply(&r->list[i]);
	}
	for (size_t i = 0; i < r->count; i++)
		if (r->list[i].chan)
			hang_up(&r->list[i], -ETIMEDOUT);
}

static int ask_all(struct ctl *ctl, struct round *r)
{
	int status = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &r->nodes);
	size_t count = status ? 0 : r->nodes->n_nodes;

	if (status)
		return status;
	r->list = calloc(count + 1, sizeof(*r->list));
	r->checked = calloc(count + 1, sizeof(*r->checked));
	if (!r->list || !r->checked)
		return ctl_error("out of memory");
	r->count = count;
	for (size_t i = 0; i < count; i++) {
		const Mosix__NodeRow *row = r->nodes->nodes[i];
		struct checked_node *n = &r->list[i].node;

		n->number = row->node;
		n->self = row->self;
		n->is_refused = row->is_refused;
		n->name = row->name && *row->name ? row->name : row->address;
		n->state = row->state ? row->state : "";
		n->version = node_version_of(row);
		n->criu_problem = row->info ? row->info->criu_problem : NULL;
		n->criu_cause = row->info ? row->info->criu_cause : CAUSE_OTHER;
		if (row->up)
			request_report(&r->list[i]);
	}
	wait_for_all(r);
	for (size_t i = 0; i < count; i++)
		r->checked[i] = r->list[i].node;
	return 0;
}

/* ------------------------------------------------------------------ printing */

static json_t *findings_json(const struct findings *f, bool hints)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < f->count; i++) {
		const struct finding *x = &f->list[i];
		json_t *o;

		if (x->hint != hints)
			continue;
		o = json_object();
		json_object_set_new(o, "check", json_string(x->check));
		json_object_set_new(o, "text", ctl_json_str(x->text));
		json_object_set_new(o, "remedy", ctl_json_str(x->remedy));
		json_array_append_new(rows, o);
	}
	return rows;
}

static void print_findings(const struct findings *f, bool hints)
{
	for (size_t i = 0; i < f->count; i++) {
		const struct finding *x = &f->list[i];
		_cleanup_free_ char *text = human_safe(x->text), *remedy = human_safe(x->remedy);

		if (x->hint == hints)
			printf("%-8s %s: %s\n         -> %s\n", hints ? "hint" : "PROBLEM",
			       x->check, text ? text : "", remedy ? remedy : "");
	}
}

static bool has_passed(const struct findings *f, const char *check)
{
	for (size_t i = 0; i < f->count; i++)
		if (!strcmp(f->list[i].check, check))
			return false;
	return true;
}

static void print_all(const struct findings *f, size_t nodes, unsigned int problems)
{
	const char *before = "ok       ";

	for (const char *const *c = check_names; *c; c++) {
		if (!has_passed(f, *c))
			continue;
		printf("%s%s", before, *c);
		before = ", ";
	}
	putchar('\n');
	print_findings(f, false);
	print_findings(f, true);
	printf("%zu node%s, %u problem%s\n", nodes, nodes == 1 ? "" : "s", problems,
	       problems == 1 ? "" : "s");
}

static unsigned int count_problems(const struct findings *f)
{
	unsigned int n = 0;

	for (size_t i = 0; i < f->count; i++)
		n += !f->list[i].hint;
	return n;
}

static int print_result(const struct ctl *ctl, const struct findings *f, size_t nodes)
{
	unsigned int problems = count_problems(f);
	json_t *o;
	int r;

	if (!ctl->json) {
		if (!ctl->quiet || problems)
			print_all(f, nodes, problems);
		return problems ? CTL_FAILED : CTL_OK;
	}
	o = json_object();
	json_object_set_new(o, "ok", json_boolean(!problems));
	ctl_json_put_uint(o, "nodes", nodes);
	json_object_set_new(o, "problems", findings_json(f, false));
	json_object_set_new(o, "hints", findings_json(f, true));
	r = ctl_json_print(o);
	return r ? r : problems ? CTL_FAILED : CTL_OK;
}

/* Collects and judges the reports of all nodes. Returns 0, or an exit status after printing why. */
static int collect_findings(struct ctl *ctl, struct findings *ret, size_t *ret_nodes)
{
	_cleanup_(round_done) struct round r = {0};
	int status = ask_all(ctl, &r);

	if (status)
		return status;
	check_judge(r.checked, r.count, ret);
	*ret_nodes = r.count;
	if (!ret->out_of_memory)
		return 0;
	findings_done(ret);
	return ctl_error("out of memory");
}

int ctl_check(struct ctl *ctl)
{
	struct findings f;
	size_t nodes;
	int status;

	if (ctl->argc)
		return ctl_usage("check takes no argument");
	if (geteuid() != 0)
		return ctl_error("only root can check the cluster");
	status = collect_findings(ctl, &f, &nodes);
	if (status)
		return status;
	status = print_result(ctl, &f, nodes);
	findings_done(&f);
	return status;
}

int ctl_check_problems(struct ctl *ctl, json_t **ret)
{
	struct findings f;
	size_t nodes;
	int status = collect_findings(ctl, &f, &nodes);

	if (status)
		return status;
	if (!ctl->json)
		print_findings(&f, false);
	*ret = findings_json(&f, false);
	findings_done(&f);
	return 0;
}
