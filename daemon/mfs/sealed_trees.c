/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a job's user and groups with the writers of the system trees; see sealed_trees.h. */
#include "daemon/mfs/sealed_trees.h"

#include "common/net/message.h"
#include "daemon/base/mosixd.h"

void sealed_trees_take_survey(struct mosixd *d, const Mosix__TreeSurvey *m)
{
	msg_free(d->tree_survey);
	d->tree_survey = m ? msg_copy(&m->base) : NULL;
}

static bool is_user_of(const Mosix__TreeWriter *w, const Mosix__JobSpec *spec)
{
	for (size_t i = 0; w->is_group && i < spec->n_groups; i++)
		if (spec->groups[i] == w->id)
			return true;
	return w->id == (w->is_group ? spec->gid : spec->uid);
}

uint32_t sealed_trees_of(const struct mosixd *d, const Mosix__JobSpec *spec)
{
	const Mosix__TreeSurvey *m = d->tree_survey;
	uint32_t trees = m && spec->uid && d->config.conf.sealed_trees ? m->trees : 0;

	for (size_t i = 0; trees && i < m->n_writers; i++)
		if (is_user_of(m->writers[i], spec))
			trees &= ~m->writers[i]->trees;
	return trees;
}

void sealed_trees_update(const struct mosixd *d, Mosix__JobSpec *spec)
{
	spec->sealed_trees =
		d->tree_survey && !d->tree_survey->is_behind ? sealed_trees_of(d, spec) : 0;
	spec->has_sealed_trees = spec->sealed_trees != 0;
}
