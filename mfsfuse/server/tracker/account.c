/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes one line for each verdict and each kind of copy; see account.h. */
#include "mfsfuse/server/tracker/account.h"

#include "common/err.h"
#include "common/files/name_list.h"
#include "mfsfuse/server/tracker/copies.h"

static const struct {
	const char *before, *after;
} texts[VERDICTS] = {
	[VERDICT_CUT] = {"the job has appended to ",
			 " since the checkpoint; the restore moves that part to .NAME.later-N"},
	[VERDICT_SET_ASIDE] = {"the job has created ",
			       " since the checkpoint; the restore renames that to .NAME.later-N"},
	[VERDICT_REMOVED] = {"the job has removed ",
			     " since the checkpoint, and the restore cannot undo that; check that "
			     "its results are complete"},
	[VERDICT_GONE] =
		{"the job's ",
		 " is gone since the checkpoint, and does not come back; check the job's results"},
	[VERDICT_TAKEN] = {"another file has taken the place of the job's ",
			   "; check the job's results"},
	[VERDICT_CREATED] = {"the job has created ",
			     " since the checkpoint; --roll-back sets such files aside"},
	[VERDICT_SHARED] = {"another program may have written to ",
			    " since the checkpoint, so nothing is undone there; look for repeated "
			    "output"},
	[VERDICT_HELD] = {"another program has ",
			  " open for writing, so nothing is cut; look for repeated output, or end "
			  "that program and restore again"},
	[VERDICT_CHANGED] = {"cannot undo the changes to ",
			     " since the checkpoint; check the job's results"},
	[VERDICT_SHORTER] = {"output from before the checkpoint is missing in ",
			     "; the job will not write it again"},
	[VERDICT_UNKNOWN] = {"cannot tell what the job has written to ",
			     " since the checkpoint, so nothing is cut; look for repeated output, "
			     "or move a file that the job had open away and restore again"},
	[VERDICT_UNSEEN] =
		{"home went down before it had noted who wrote last to ",
		 ", so nothing is cut; look for repeated output, or restore with --roll-back"},
	[VERDICT_DENIED] = {"no permission to undo what the job has written to ",
			    " since the checkpoint; look for repeated output"},
	[VERDICT_IN_USE] = {"the saved job still runs, so nothing is undone in ",
			    "; end it before a restore"},
	[VERDICT_RACED] = {"another program wrote to ",
			   " at the moment of the cut; check that its output is there"},
};

static bool has_verdict(const struct step *s, int verdict)
{
	return (int)s->verdict == verdict;
}

static bool is_kept(const struct step *s, int keep)
{
	return (int)s->keep == keep && s->verdict != VERDICT_CUT;
}

/* Returns NULL if no step matches. */
static const char *find_names(const struct plan *p, bool (*matches)(const struct step *s, int what),
			      int what, struct name_list *names)
{
	const char *last = "";

	*names = (struct name_list){0};
	for (const struct step *s = p->steps; s < p->steps + p->count; s++) {
		if (matches(s, what) && strcmp(last, s->path) != 0) {
			name_list_add(names, s->path);
			last = s->path;
		}
	}
	return names->len ? name_list_end(names) : NULL;
}

static void add_line(struct packer *out, const char *before, const char *names, const char *after)
{
	struct err line;

	if (!names)
		return;
	err_set(&line, 0, "%s%s%s", before, names, after);
	pack_raw(out, line.text, strlen(line.text) + 1);
}

void account_write(const struct plan *p, struct packer *out)
{
	static const char gap[] = "home has not seen all that the job has written since the "
				  "checkpoint; look for half-written files and repeated output";
	struct name_list names;
	struct err where;

	for (int v = 0; v < VERDICTS; v++)
		if (texts[v].before)
			add_line(out, texts[v].before, find_names(p, has_verdict, v, &names),
				 texts[v].after);
	add_line(out, "the job may write over the end of ",
		 find_names(p, is_kept, KEEP_TAIL, &names),
		 "; the restore copies that part to .NAME.later-N");
	err_set(&where, 0, "; the restore copies that to %s",
		*p->copies_dir ? p->copies_dir : COPIES_PREFIX "N beside the checkpoint");
	add_line(out, "the job may write over ", find_names(p, is_kept, KEEP_WHOLE, &names),
		 where.text);
	if (p->is_blind || p->has_gap)
		pack_raw(out, gap, sizeof(gap));
}
