/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the job's descriptors, and warns of missing ones; see descriptors.h. */
#include "cli/run/deputy/descriptors.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/checkpoint/head.h"

static bool may_stay_at_home(const struct run_opts *o, struct nodes *nodes)
{
	return !o->checkpoint_every && (o->spread || nodes_allow_home(nodes));
}

int descriptors_find(struct user_descriptors *ud, const struct run_opts *o,
		     const struct user_io *io, struct nodes *nodes, struct err *e)
{
	/* A restored job gets a pipe, so one that expects a restore must not begin to seek. */
	struct descriptor_rules rules = {.may_stay = true,
					 .reopen_input = !o->read_ahead,
					 .reopen_output = !o->pipe_output && !o->checkpoint_every,
					 .reopen_mixed = o->spread,
					 .claims = !o->automatic && !o->read_ahead && !o->no_tether,
					 .above_2 = !o->close_fds,
					 .automatic = o->automatic,
					 .has_queues = o->automatic && o->automatic->is_worker};
	int r;

	if (!o->inherits)
		return 0;
	if (o->restore_head)
		return user_descriptors_like(ud, o->restore_head->fields->spec, e);
	r = user_descriptors_find(ud, io, rules, e);
	if (o->automatic)
		return r < 0 || !ud->has_real ? r
					      : err_set(e, -ENOTSUP, "descriptor %d cannot travel",
							ud->first_real);
	if (r == 0 && ud->has_real && !may_stay_at_home(o, nodes)) {
		rules.may_stay = false;
		r = user_descriptors_find(ud, io, rules, e);
		if (r == 0 && ud->has_real)
			return err_set(e, -ENOTSUP,
				       "descriptor %d can neither leave this node nor be saved, "
				       "because it is a directory, has the wrong direction, or is "
				       "both input and output; redirect it",
				       ud->first_real);
	}
	/* On another node, the job could not map a file that we still have open for writing. */
	if ((fcntl(STDOUT_FILENO, F_GETFL) & O_ACCMODE) == O_RDWR)
		output_file_let_go(ud->output);
	return r;
}

int descriptors_put_off(struct user_descriptors *ud)
{
	/* This undoes output_file_let_go(). */
	const int r = output_file_prepare_write(ud->output);

	user_descriptors_done(ud);
	return r;
}

static void say_lost(struct user_descriptors *ud, const struct voice *voice, const char *why)
{
	if (*ud->lost)
		voice_say(voice,
			  "the job does not get descriptor %s, %s; --close-fds silences this",
			  ud->lost, why);
	*ud->lost = '\0';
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

static void add_streams(const struct user_descriptors *ud, struct inputs *inputs,
			struct outputs *outputs)
{
	for (size_t i = 0; i < ud->count; i++) {
		const Mosix__Descriptor *from = ud->list[i];

		if (from->kind != MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM)
			continue;
		if (link_is_input(from->source))
			inputs_add(inputs, from);
		else
			outputs_add(outputs, from);
	}
}

void descriptors_serve(struct user_descriptors *ud, const struct run_opts *o,
		       const struct voice *voice, struct inputs *inputs, struct outputs *outputs)
{
	if (o->restore)
		avoid_holes(ud);
	if (o->restore && *ud->lost && !o->close_fds)
		say_lost(ud, voice, "which it had when it was saved");
	else if (!o->restore)
		say_lost(ud, voice,
			 o->checkpoint_every ? "which a checkpoint cannot hold"
					     : "which cannot leave this node");
	add_streams(ud, inputs, outputs);
	outputs_begin(outputs);
	user_descriptors_let_go(ud);
	if (ud->has_real && !o->home && !o->spread && (o->verbose || isatty(STDERR_FILENO)))
		voice_say(voice,
			  "the job stays on this node, because descriptor %d cannot travel%s",
			  ud->first_real,
			  ud->first_real > STDERR_FILENO ? "; with --close-fds it can move" : "");
}
