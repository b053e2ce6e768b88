/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses a copy's view of files, and builds its filter twice; see copy_filter.h. */
#include "job/guest/tether/copy_filter.h"

#include "common/fail_point.h"
#include "common/mfs/job_marks.h"

/* Keeps the aliases, which a restore has set. */
static void choose_view(struct job_copy *copy)
{
	const struct stat_view plain = job_copy_plain_view(copy);
	struct stat_view *v = &copy->view;

	v->token = plain.token == TOKEN_OF_HOME && v->alias_count ? TOKEN_OF_ALIASES : plain.token;
	v->home = plain.home;
	v->mfs_device = plain.mfs_device;
}

static void build_untrapped(struct copy_filter *f, const struct job_copy *trapped)
{
	struct job_copy copy = *trapped;

	copy.traps = (struct traps){.holds_polls = copy.traps.holds_polls};
	f->untrapped = (struct sock_fprog){tether_filter_build(&copy, f->untrapped_program),
					   f->untrapped_program};
}

const struct sock_fprog *copy_filter_make(struct copy_filter *f, struct job_copy *copy)
{
	choose_view(copy);
	if (traps_exist(&copy->traps))
		build_untrapped(f, copy);
	f->whole = (struct sock_fprog){tether_filter_build(copy, f->program), f->program};
	if (!f->whole.len)
		return NULL;
	if (!job_copy_is_at_home(copy) && TEST_NUMBER("tether/holds-maps", 1))
		job_mark_set(copy->job, JOB_MARK_HELD_MAPS, NULL);
	if (!job_copy_is_at_home(copy) && !copy->spec->user_placed)
		job_mark_set(copy->job, JOB_MARK_OWN_PIPES, NULL);
	if (stat_view_is_translated(&copy->view))
		job_mark_set(copy->job, JOB_MARK_HOME_NUMBERS, NULL);
	return &f->whole;
}

bool copy_filter_has_traps(const struct copy_filter *f)
{
	return f->untrapped.len;
}

bool copy_filter_is_trapped(const struct copy_filter *f, const struct seccomp_data *call)
{
	return copy_filter_has_traps(f) && !tether_filter_holds(&f->untrapped, call);
}
