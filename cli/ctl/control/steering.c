/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The subcommands of mosixctl that control a node (drain, block, expel, bring, stay, speed,
 * balance), all nodes (upgrade) or several jobs (lock, freeze, park, priority), and their
 * opposites.
 */
#include "cli/ctl/control/steering.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/process/program_paths.h"
#include "cli/base/human.h"
#include "cli/base/queue_options.h"
#include "cli/ctl/control/commands.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/progress.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/job_choice.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/number.h"
#include "policy/queue/wish.h"

/* ------------------------------------------------------------------ interruption */

static char interrupt_text[256];
static size_t interrupt_text_len;
/* With --json: the latest progress as text, ready for the signal handler to print. */
static char *volatile progress_json;

static void on_interrupt(int sig)
{
	const char *json = progress_json;

	if (json && write(STDOUT_FILENO, json, strlen(json)) < 0)
		_exit(128 + sig);
	/* If the message cannot be written, just exit. */
	if (write(STDERR_FILENO, interrupt_text, interrupt_text_len) < 0)
		_exit(128 + sig);
	signal(sig, SIG_DFL);
	raise(sig);
}

void ctl_set_interrupt_message(const char *what, const char *undo)
{
	int n = snprintf(interrupt_text, sizeof(interrupt_text),
			 "%smosixctl: stopped waiting; %s%s%s%s\n",
			 isatty(STDERR_FILENO) ? "\n" : "", what, undo ? " ('mosixctl " : "",
			 undo ? undo : "", undo ? "' ends it)" : "");

	interrupt_text_len = n > 0 && (size_t)n < sizeof(interrupt_text) ? (size_t)n : 0;
	signal(SIGINT, on_interrupt);
	signal(SIGTERM, on_interrupt);
}

/* ------------------------------------------------------------------ nodes */

static json_t *stays_json(Mosix__JobStays *const *list, size_t count)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < count; i++) {
		json_t *o = json_object();

		json_object_set_new(o, "job", ctl_json_str(jobid_str(list[i]->job).s));
		json_object_set_new(o, "held", json_boolean(list[i]->held));
		json_object_set_new(o, "text", ctl_json_str(list[i]->text));
		json_array_append_new(rows, o);
	}
	return rows;
}

static json_t *control_json(const struct ctl *ctl, const Mosix__Reply *m)
{
	json_t *o = json_object();

	json_object_set_new(o, "node", ctl->argc ? ctl_json_str(ctl->argv[0]) : json_null());
	json_object_set_new(o, "text", ctl_json_str(m->text));
	json_object_set_new(o, "done", json_integer(m->done));
	json_object_set_new(o, "left", json_integer(m->left));
	json_object_set_new(o, "waited", json_boolean(!m->more));
	if (m->has_left)
		json_object_set_new(o, "stays", stays_json(m->stays, m->n_stays));
	if (m->has_ending_count) {
		json_object_set_new(o, "ending", stays_json(m->ending, m->n_ending));
		json_object_set_new(o, "waiting", json_integer(m->waiting_count));
		json_object_set_new(o, "queued", json_integer(m->waiting_jobs));
	}
	return o;
}

static void print_stays(FILE *f, const Mosix__Reply *m)
{
	for (size_t i = 0; i < m->n_stays; i++) {
		_cleanup_free_ char *text = human_safe(m->stays[i]->text);

		fprintf(f, "job %s stays%s: %s\n", jobid_str(m->stays[i]->job).s,
			m->stays[i]->held ? "" : " for now", text ? text : "");
	}
}

/* Prints the node's own jobs that would end if it were switched off now. */
static void print_ending(const Mosix__Reply *m)
{
	for (size_t i = 0; i < m->n_ending; i++) {
		_cleanup_free_ char *text = human_safe(m->ending[i]->text);

		fprintf(stderr, "job %s ends when the node is switched off: %s\n",
			jobid_str(m->ending[i]->job).s, text ? text : "");
	}
	if (m->ending_count > m->n_ending)
		fprintf(stderr, "… and %zu more\n", m->ending_count - m->n_ending);
}

static void control_print(const struct ctl *ctl, const Mosix__Reply *m, const char *name)
{
	_cleanup_free_ char *text = human_safe(m->text);
	bool failed = m->left && !m->more;

	if (failed)
		fprintf(stderr, "mosixctl: %s\n", text ? text : "");
	print_ending(m);
	if (ctl->quiet)
		return;
	if (text && *text && !failed)
		printf("%s\n", text);
	else if (m->has_left && (m->more || m->left))
		printf("%u moved, %u to go\n", m->done, m->left);
	else if (m->has_left)
		printf("%s: done, %s moved\n", name, human_count(m->done, "job").s);
	print_stays(failed ? stderr : stdout, m);
	if (m->waiting_count)
		printf("%s of the node will pause while it is down and continue when it is back\n",
		       human_count(m->waiting_count, "detached job").s);
	if (m->waiting_jobs)
		printf("%s of the node cannot start while it is down; only detached ones stay in "
		       "its queue\n",
		       human_count(m->waiting_jobs, "waiting job").s);
}

struct waiting {
	struct ctl *ctl;
	struct progress progress;
	char *last_printed; /* the list of staying jobs, as last printed */
};

/* Prints the jobs that cannot leave, above the progress line, whenever that list changes. */
static void print_changed_stays(struct waiting *w, const Mosix__Reply *m)
{
	_cleanup_free_ char *text = NULL;
	size_t len;
	FILE *f = open_memstream(&text, &len);

	if (!f)
		return;
	print_stays(f, m);
	if (fclose(f) != 0 || (w->last_printed && !strcmp(w->last_printed, text)))
		return;
	progress_wipe(&w->progress);
	fputs(text, stderr);
	if (m->n_stays && (!w->last_printed || !w->last_printed[0]))
		fputs("Jobs leave as soon as they can, even if you interrupt this command.\n",
		      stderr);
	free(w->last_printed);
	w->last_printed = steal_ptr(text);
}

static void update_progress_json(const struct waiting *w, const Mosix__Reply *m)
{
	char *line = ctl_json_text(control_json(w->ctl, m)), *before = progress_json;

	/* Swap before freeing, so that the signal handler always sees a valid string. */
	progress_json = line;
	free(before);
}

static bool show_waiting(const Mosix__Reply *m, void *data)
{
	struct waiting *w = data;

	if (w->ctl->no_wait)
		return false;
	if (!w->ctl->quiet && m->has_left)
		print_changed_stays(w, m);
	if (w->ctl->json)
		update_progress_json(w, m);
	return progress_show(m, &w->progress);
}

/* Returns how many jobs wait in the queue of @node, or 0 if it does not say. */
static uint32_t count_waiting_jobs(char *node)
{
	_cleanup_(msg_freep) Mosix__Reply *ps = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);
	struct err e;

	q.has_all = q.all = true;
	q.node = node;
	return client_ask_once(&q, &ps, &e) < 0 ? 0 : ps->waiting_jobs;
}

/* Sends a request about a node, waits until it has been carried out, and prints the result. */
static int send_control(struct ctl *ctl, Mosix__Request *q, const char *name)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	struct waiting w = {.ctl = ctl};
	char *old_json;
	int r;

	progress_init(&w.progress, ctl, name);
	r = ctl_ask(ctl, q, show_waiting, &w, &m);
	progress_wipe(&w.progress);
	free(w.last_printed);
	/* The final result is printed below, so the signal handler must not print the progress. */
	old_json = progress_json;
	progress_json = NULL;
	free(old_json);
	if (r)
		return r;
	if (m->has_ending_count)
		m->waiting_jobs = count_waiting_jobs(q->node);
	if (ctl->json)
		r = ctl_json_print(control_json(ctl, m));
	else
		control_print(ctl, m, name);
	/* Fail if jobs could not leave, or would end when the node is switched off. */
	return r ? r : !m->more && (m->left || m->ending_count) ? CTL_FAILED : CTL_OK;
}

static int control_node(struct ctl *ctl, Mosix__RequestOp op, const char *name)
{
	Mosix__Request q = client_request(op);

	if (ctl->argc > 1)
		return ctl_usage("%s takes at most one node", name);
	q.node = ctl->argc ? ctl->argv[0] : NULL;
	q.has_all = q.all = ctl->all;
	return send_control(ctl, &q, name);
}

int ctl_drain(struct ctl *ctl)
{
	char undo[96];

	snprintf(undo, sizeof(undo), "undrain%s%.64s", ctl->argc ? " " : "",
		 ctl->argc ? ctl->argv[0] : "");
	ctl_set_interrupt_message("the drain goes on", undo);
	return control_node(ctl, MOSIX__REQUEST_OP__OP_DRAIN, "drain");
}

int ctl_undrain(struct ctl *ctl)
{
	return control_node(ctl, MOSIX__REQUEST_OP__OP_UNDRAIN, "undrain");
}

int ctl_block(struct ctl *ctl)
{
	return control_node(ctl, MOSIX__REQUEST_OP__OP_BLOCK, "block");
}

int ctl_unblock(struct ctl *ctl)
{
	return control_node(ctl, MOSIX__REQUEST_OP__OP_UNBLOCK, "unblock");
}

int ctl_expel(struct ctl *ctl)
{
	ctl_set_interrupt_message("the guests keep leaving", NULL);
	return control_node(ctl, MOSIX__REQUEST_OP__OP_EXPEL, "expel");
}

int ctl_bring(struct ctl *ctl)
{
	ctl_set_interrupt_message("the jobs keep coming home", NULL);
	return control_node(ctl, MOSIX__REQUEST_OP__OP_BRING, "bring");
}

int ctl_stay(struct ctl *ctl)
{
	return control_node(ctl, MOSIX__REQUEST_OP__OP_STAY, "stay");
}

int ctl_unstay(struct ctl *ctl)
{
	return control_node(ctl, MOSIX__REQUEST_OP__OP_UNSTAY, "unstay");
}

int ctl_speed(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_SPEED);
	const char *value;
	int64_t v;

	if (ctl->argc < 1 || ctl->argc > 2)
		return ctl_usage("speed needs a value, optionally preceded by a node");
	value = ctl->argv[--ctl->argc];
	v = number_parse(value, 0, 10000000);
	if (v < 0)
		return ctl_usage("'%s' is not a valid speed: use a number up to 10000000, where "
				 "10000 is the standard CPU",
				 value);
	q.node = ctl->argc ? ctl->argv[0] : NULL;
	q.has_value = true;
	q.value = (uint32_t)v;
	return send_control(ctl, &q, "speed");
}

int ctl_balance(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_BALANCE);

	if (ctl->argc < 1 || ctl->argc > 2)
		return ctl_usage("balance needs 'on' or 'off', optionally followed by a node");
	q.has_on = true;
	q.on = !strcmp(ctl->argv[0], "on");
	if (!q.on && strcmp(ctl->argv[0], "off") != 0)
		return ctl_usage("balance must be 'on' or 'off', not '%s'", ctl->argv[0]);
	ctl->argv++;
	ctl->argc--;
	q.node = ctl->argc ? ctl->argv[0] : NULL;
	return send_control(ctl, &q, "balance");
}

int ctl_upgrade(struct ctl *ctl)
{
	char script[PATH_MAX];
	const char *argv[6] = {script};
	size_t n = 1;

	if (ctl->argc > 1 || (ctl->argc && strcmp(ctl->argv[0], "end") != 0))
		return ctl_usage("upgrade takes no argument but 'end'");
	if (ctl->json)
		argv[n++] = "--json";
	if (ctl->quiet)
		argv[n++] = "--quiet";
	if (ctl->no_wait)
		argv[n++] = "--no-wait";
	if (ctl->argc)
		argv[n] = "end";
	snprintf(script, sizeof(script), "%s/mosix-upgrade", libexec_dir());
	execv(script, (char *const *)argv);
	return ctl_error("cannot run %s: %s", script, strerror(errno));
}

/* ------------------------------------------------------------------ jobs */

/* Applies @q to one job, and adds the outcome to @rows or prints a failure. Returns 0 or -errno. */
static int control_job(struct ctl *ctl, Mosix__Request q, const struct job_choice *jobs,
		       size_t index, json_t *rows)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	const char *text = job_choice_at(jobs, index);
	struct err e = {0};
	json_t *row;
	int r = 0;

	(void)ctl_parse_job(text, &q);
	q.has_only_waiting = q.only_waiting = ctl->waiting;
	if (!job_choice_was_signalled(jobs, index))
		r = client_ask(ctl->chan, &q, NULL, NULL, &m, &e);
	if (r == -ESRCH && jobs->matches)
		return 0; /* it has ended since it was listed */
	if (r < 0 && !ctl->json)
		ctl_fail(CTL_FAILED, &e);
	if (!ctl->json)
		return r;
	row = json_object();
	json_object_set_new(row, "job", ctl_json_str(text));
	json_object_set_new(row, "ok", json_boolean(r == 0));
	json_object_set_new(row, "text", ctl_json_str(m && !r ? m->text : e.text));
	json_array_append_new(rows, row);
	return r;
}

int ctl_control_jobs(struct ctl *ctl, Mosix__Request q, const char *name)
{
	/* Waiting jobs then come first, so that they do not start in the room of the others. */
	const bool stops = q.op == MOSIX__REQUEST_OP__OP_KILL ||
			   q.op == MOSIX__REQUEST_OP__OP_FREEZE ||
			   q.op == MOSIX__REQUEST_OP__OP_PARK;
	_cleanup_(job_choice_done) struct job_choice jobs = {0};
	int status = job_choice_init(&jobs, ctl, name);
	json_t *rows;

	if (!status)
		status = ctl_connect(ctl);
	if (status)
		return status;
	if (!jobs.count)
		return ctl_error("no job of this node matches");
	if (stops && jobs.arguments && jobs.count > 1)
		job_choice_signal_waiting(&jobs, ctl, q.has_signal ? q.signal : SIGSTOP);
	rows = ctl->json ? json_array() : NULL;
	for (size_t i = 0; i < jobs.count; i++) {
		const size_t index = stops && jobs.matches ? jobs.count - 1 - i : i;
		int r = 0;

		if (!stops || !job_choice_is_own(&jobs, index))
			r = control_job(ctl, q, &jobs, index, rows);
		if (r < 0)
			status = CTL_FAILED;
		if (r == -ECONNRESET && jobs.matches)
			break;
	}
	/* Our own job comes last, because this process stops with it. */
	for (size_t i = 0; stops && i < jobs.count; i++)
		if (job_choice_is_own(&jobs, i) && control_job(ctl, q, &jobs, i, rows) < 0)
			status = CTL_FAILED;
	if (ctl->json && ctl_json_print(json_pack("{s:o}", "jobs", rows)))
		return CTL_FAILED;
	return status;
}

int ctl_lock(struct ctl *ctl)
{
	return ctl_control_jobs(ctl, client_request(MOSIX__REQUEST_OP__OP_LOCK), "lock");
}

int ctl_unlock(struct ctl *ctl)
{
	return ctl_control_jobs(ctl, client_request(MOSIX__REQUEST_OP__OP_UNLOCK), "unlock");
}

int ctl_freeze(struct ctl *ctl)
{
	return ctl_control_jobs(ctl, client_request(MOSIX__REQUEST_OP__OP_FREEZE), "freeze");
}

int ctl_continue(struct ctl *ctl)
{
	return ctl_control_jobs(ctl, client_request(MOSIX__REQUEST_OP__OP_CONTINUE), "continue");
}

int ctl_park(struct ctl *ctl)
{
	return ctl_control_jobs(ctl, client_request(MOSIX__REQUEST_OP__OP_PARK), "park");
}

int ctl_priority(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_UPDATE);

	if (!ctl->argc || !queue_priority_parse(ctl->argv[0], &q.priority))
		return ctl_usage("priority needs a number from %d to %d, followed by jobs",
				 -PRIORITY_MAX, PRIORITY_MAX);
	q.has_priority = true;
	ctl->argv++;
	ctl->argc--;
	return ctl_control_jobs(ctl, q, "priority");
}

int ctl_update(struct ctl *ctl)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_UPDATE);
	const int64_t tasks = ctl->at_once ? number_parse(ctl->at_once, 0, UINT32_MAX) : 0;

	q.has_time_limit = ctl->time_limit != NULL;
	q.has_memory = ctl->memory != NULL;
	q.has_task_limit = ctl->at_once != NULL;
	q.has_checkpoint_every = ctl->interval != NULL;
	q.task_limit = (uint32_t)tasks;
	q.has_roll_back = q.roll_back = ctl->roll_back;
	q.has_overwrite = q.overwrite = ctl->overwrite;
	if (!ctl->time_limit && !ctl->memory && !ctl->at_once && !ctl->interval &&
	    !ctl->roll_back && !ctl->overwrite)
		return ctl_usage("update needs an option that says what to change");
	/* Users of Slurm would mean minutes, and end a running job by that. */
	if (ctl->time_limit && number_parse(ctl->time_limit, 0, UINT32_MAX) >= 0)
		return ctl_usage("give the time limit a unit, like 90s or 90m, or write none");
	if (ctl->time_limit && strcmp(ctl->time_limit, "none") != 0 &&
	    !(q.time_limit = queue_time_seconds(ctl->time_limit)))
		return ctl_usage(QUEUE_BAD_TIME, ctl->time_limit);
	if (ctl->memory && !(q.memory = queue_memory_bytes(ctl->memory)))
		return ctl_usage(QUEUE_BAD_MEMORY, ctl->memory);
	if (ctl->interval && !(q.checkpoint_every = queue_time_seconds(ctl->interval)))
		return ctl_usage(QUEUE_BAD_TIME, ctl->interval);
	if (tasks < 0)
		return ctl_usage("--at-once needs a number of tasks, or 0 for no limit");
	return ctl_control_jobs(ctl, q, "update");
}
