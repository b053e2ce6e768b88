/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes one line for each verdict; see account.h. */
#include "mfsfuse/server/tracker/account.h"

#include "common/files/name_list.h"

static const struct {
	const char *before, *after;
} texts[VERDICTS] = {
	[VERDICT_CUT] = {"the job has appended to ",
			 " since the checkpoint; the restore moves that part to .NAME.later-N"},
	[VERDICT_SET_ASIDE] = {"the job has created ",
			       " since the checkpoint; the restore renames that to .NAME.later-N"},
	[VERDICT_LEFT] = {"the job has written to ", " since the checkpoint, and that stays"},
	[VERDICT_REMOVED] = {"the job has removed ", " since the checkpoint"},
	[VERDICT_GONE] = {"the job's ", " is gone since the checkpoint"},
	[VERDICT_TAKEN] = {"another file has taken the place of the job's ", ""},
	[VERDICT_SHARED] = {"another program may have written to ", " since the checkpoint"},
	[VERDICT_HELD] = {"another program has ", " open for writing"},
	[VERDICT_CHANGED] = {"cannot undo the changes to ", " since the checkpoint"},
	[VERDICT_SHORTER] = {"output from before the checkpoint is missing in ", ""},
	[VERDICT_UNKNOWN] = {"cannot tell what the job has written to ", " since the checkpoint"},
	[VERDICT_UNSEEN] = {"home went down before it had noted who wrote last to ",
			    ", which only --roll-back --overwrite undoes"},
	[VERDICT_DENIED] = {"no permission to undo what the job has written to ",
			    " since the checkpoint"},
	[VERDICT_IN_USE] = {"the saved job still runs, and has written to ", ""},
	[VERDICT_RACED] = {"another program wrote to ",
			   " at the moment of the cut, and may have lost that"},
};

#define MAY_DESTROY "the job may write over "
#define NOT_SEEN "home has not seen all that the job has written since the checkpoint"
#define WAY_ON "; --overwrite goes on with the files as they are"

static bool has_verdict(const struct step *s, int verdict)
{
	return (int)s->verdict == verdict;
}

static bool is_kept(const struct step *s, int keep)
{
	return (int)s->keep == keep;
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

static void add_line(struct packer *out, const char *before, const char *names, const char *after,
		     bool is_doubt)
{
	struct err line;

	if (!names)
		return;
	err_set(&line, 0, "%s%s%s%s", before, names, after,
		is_doubt ? "; check the job's results" : "");
	pack_raw(out, line.text, strlen(line.text) + 1);
}

int account_refuse(const struct plan *p, struct err *e)
{
	const struct step *s = plan_find_doubt(p);
	struct name_list names;

	if (p->overwrites || plan_may_undo(p))
		return 0;
	if (!s)
		return err_set(e, -WITNESS_REFUSED,
			       NOT_SEEN "; --roll-back --overwrite undoes what it has seen" WAY_ON);
	if (s->verdict <= VERDICT_LEFT)
		return err_set(e, -WITNESS_REFUSED, MAY_DESTROY "%s" WAY_ON,
			       find_names(p, is_kept, KEEP_IMPOSSIBLE, &names));
	return err_set(e, -WITNESS_REFUSED, "%s%s%s" WAY_ON, texts[s->verdict].before,
		       find_names(p, has_verdict, (int)s->verdict, &names),
		       texts[s->verdict].after);
}

void account_write(const struct plan *p, struct packer *out)
{
	static const char gap[] = NOT_SEEN "; look for half-written files and repeated output";
	struct name_list names;

	for (int v = 0; v < VERDICTS; v++)
		if (texts[v].before)
			add_line(out, texts[v].before, find_names(p, has_verdict, v, &names),
				 texts[v].after, v > VERDICT_LEFT && p->overwrites);
	if (!p->overwrites)
		add_line(out, MAY_DESTROY "the end of ", find_names(p, is_kept, KEEP_TAIL, &names),
			 "; the restore copies that part to .NAME.later-N", false);
	add_line(out, MAY_DESTROY, find_names(p, is_kept, KEEP_IMPOSSIBLE, &names), "", false);
	if (p->overwrites && (p->is_blind || p->has_gap))
		pack_raw(out, gap, sizeof(gap));
}
