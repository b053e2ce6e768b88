/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Weighs the user's descriptors against the options: one that cannot travel binds the job to its
 * home, unless the user has asked for something that such a job cannot do. Then the job goes
 * without it, and the user is told.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/base/node_list.h"
#include "cli/run/family/relayed_output.h"
#include "common/checkpoint_head.h"
#include "common/cleanup.h"

static bool allows(const struct deputy *d, uint32_t node)
{
	for (size_t i = 0; i < d->allowed.count; i++)
		if (d->allowed.nodes[i] == node)
			return true;
	return !d->allowed.count;
}

static bool may_stay_at_home(struct deputy *d)
{
	const struct run_opts *o = d->opts;
	const Mosix__NodeRow *row;

	if (o->checkpoint_every)
		return false;
	if (o->spread || (!o->node && !o->on))
		return true;
	if (!d->node_table && client_ask_nodes(&d->node_table, NULL) < 0)
		return false;
	row = node_find(d->node_table, o->node ? o->node : "home");
	return row && row->self && allows(d, row->node);
}

int deputy_descriptors_find(struct deputy *d, struct err *e)
{
	const struct run_opts *o = d->opts;
	/* A restored job gets a pipe, so one that expects a restore must not begin to seek. */
	struct descriptor_rules rules = {.may_stay = true,
					 .reopen_input = !o->read_ahead,
					 .reopen_output = !o->pipe_output && !o->checkpoint_every,
					 .reopen_mixed = o->spread,
					 .above_2 = !o->close_fds,
					 .automatic = o->automatic,
					 .has_queues = o->automatic && o->automatic->is_worker};
	int r;

	if (!o->inherits)
		return 0;
	if (o->restore_head)
		return user_descriptors_like(&d->descriptors, o->restore_head->fields->spec, e);
	r = user_descriptors_find(&d->descriptors, &d->io, rules, e);
	if (o->automatic)
		return r < 0 || !d->descriptors.first_real
			       ? r
			       : err_set(e, -ENOTSUP, "descriptor %d cannot travel",
					 d->descriptors.first_real);
	if (r == 0 && d->descriptors.first_real && !may_stay_at_home(d)) {
		rules.may_stay = false;
		r = user_descriptors_find(&d->descriptors, &d->io, rules, e);
	}
	/* On another node, the job could not map a file that we still have open for writing. */
	if ((fcntl(STDOUT_FILENO, F_GETFL) & O_ACCMODE) == O_RDWR)
		output_file_let_go(d->descriptors.output);
	return r;
}

int deputy_descriptors_put_off(struct deputy *d)
{
	/* This undoes output_file_let_go(). */
	const int r = output_file_prepare_write(d->descriptors.output);

	user_descriptors_done(&d->descriptors);
	return r;
}

static void say_lost(struct deputy *d, const char *why)
{
	if (*d->descriptors.lost)
		deputy_say(d, "the job does not get descriptor %s, %s; --close-fds silences this",
			   d->descriptors.lost, why);
	*d->descriptors.lost = '\0';
}

/* The restore may have cut a file whose offset we share with the saved job's deputy. */
static void avoid_hole(int fd)
{
	struct stat st;

	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && lseek(fd, 0, SEEK_CUR) > st.st_size)
		lseek(fd, 0, SEEK_END);
}

static void avoid_holes(const struct user_descriptors *ud)
{
	avoid_hole(STDOUT_FILENO);
	avoid_hole(STDERR_FILENO);
	for (size_t i = 0; i < ud->count; i++)
		avoid_hole((int)ud->list[i]->number);
}

/* The guest finds the same streams by descriptor_spec_is_relayed(). */
static void find_relayed_files(const struct deputy *d)
{
	const struct run_automatic *a = d->opts->automatic;

	if (!a || (a->split && !a->split->exact_streams))
		return;
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++)
		if (d->outputs[s] && d->outputs[s]->way == UFD_PLAIN && d->outputs[s]->fd >= 0 &&
		    !(s == LINK_OUT && d->descriptors.output))
			relayed_output_add(s, d->outputs[s]->fd);
}

void deputy_descriptors_start(struct deputy *d, bool taken)
{
	struct user_descriptors *ud = &d->descriptors;

	if (d->opts->restore)
		avoid_holes(ud);
	if (d->opts->restore && *ud->lost && !d->opts->close_fds)
		say_lost(d, "which it had when it was saved");
	else if (!d->opts->restore)
		say_lost(d, d->opts->checkpoint_every ? "which a checkpoint cannot hold"
						      : "which cannot leave this node");
	for (size_t i = 0; taken && i < ud->count; i++)
		if (ud->list[i]->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM)
			deputy_stream_add(d, ud->list[i]);
	find_relayed_files(d);
	if (!taken) {
		user_descriptors_lose(ud);
		say_lost(d, "because mosixd is too old where the job runs");
		return;
	}
	user_descriptors_let_go(ud);
	if (ud->first_real && !d->opts->home && !d->opts->spread &&
	    (d->opts->verbose || isatty(STDERR_FILENO)))
		deputy_say(d,
			   "the job stays on this node, because descriptor %d cannot travel; with "
			   "--close-fds it can move",
			   ud->first_real);
}

void deputy_descriptors_note_offset(struct deputy *d, unsigned int stream, uint64_t offset)
{
	if (stream != LINK_OUT) {
		deputy_input_note_offset(d, stream, offset);
	} else if (offset <= INT64_MAX) {
		output_file_note_offset(d->descriptors.output, (off_t)offset);
	} else {
		d->output_error = -(int)MIN(-offset, INT_MAX);
		deputy_say(d, "cannot write to standard output: %s", strerror(-d->output_error));
	}
}

void deputy_descriptors_give_back(struct deputy *d)
{
	deputy_input_give_back(d);
	if (output_file_give_back(steal_ptr(d->descriptors.output)))
		return;
	d->output_error = -EBUSY;
	deputy_say(d, "another process wrote to standard output while the job ran, and the job may "
		      "have overwritten that; use >> or mosix-run --pipe-output");
}
