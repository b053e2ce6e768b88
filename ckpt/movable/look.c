/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns findings into reasons; see look.h. A message of resources.c may hold these placeholders:
 *
 *	{process}  "Process 12 (name)"            {file}    the name of the holding
 *	{in}       ", in process 12 (name)"       {use}     "open (descriptor 7)" and the like
 *	{pid}      "12"                           {fd}      "7"
 *	{detail}   what the test has passed       {held}    "a UDP socket (descriptor 7)"
 */
#include "ckpt/movable/look.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "common/files/descriptor_title.h"
#include "common/files/mount_point.h"
#include "common/number.h"
#include "common/safe_text.h"

#define NAME_SHOWN 200
#define NAME_SHOWN_ALONE 400 /* in a message that has little else */

struct finding {
	const struct look *look;
	pid_t pid;
	struct holding *holding;
	const char *detail;
};

bool look_wants(const struct look *l, enum resource kind)
{
	return resource_verdicts(kind, l->job->purpose) & l->verdict &&
	       !(l->job->keeps_numbers && resource_is_about_numbers(kind));
}

bool look_wants_any(const struct look *l, enum resource first, enum resource last)
{
	for (enum resource kind = first; kind <= last; kind++)
		if (look_wants(l, kind))
			return true;
	return false;
}

bool look_is_done(const struct look *l)
{
	return l->result->count >= (l->verdict & (REFUSES | DISCOURAGES) ? MOVABLE_REASONS_MAX : 1);
}

bool look_is_of_home(const struct look *l, const char *name)
{
	const struct engine_mount *best = NULL;

	for (size_t i = 0; i < l->job->mount_count; i++) {
		const struct engine_mount *m = &l->job->mounts[i];

		if (path_is_within(name, m->mountpoint) &&
		    (!best || strlen(m->mountpoint) >= strlen(best->mountpoint)))
			best = m;
	}
	return !best || best->of_home;
}

const char *look_name(struct holding *h)
{
	const char *name = holding_name(h);

	return name ? name : "a file";
}

/* The line "NSpid:\t812\t12" has one pid for each namespace, ours first. */
unsigned int look_pid_depth(const char *status, unsigned int at, pid_t *ret_pid)
{
	const char *p = strstr(status, "\nNSpid:");
	unsigned int depth = 0;
	uint64_t pid;

	p = p ? p + strlen("\nNSpid:") : "";
	for (p += strspn(p, " \t"); number_take(&p, 10, &pid); p += strspn(p, " \t"))
		if (++depth <= at)
			*ret_pid = (pid_t)pid;
	return depth;
}

/* ------------------------------------------------------------------ placeholders */

static bool put_process(const struct finding *f, struct err *ret)
{
	_cleanup_free_ char *status = NULL;
	pid_t inner = f->pid;
	char name[32] = "";

	if (proc_read(f->pid, "status", &status) < 0)
		return false;
	(void)look_pid_depth(status, f->look->pid_depth, &inner);
	(void)sscanf(status, "Name:%*c%31[^\n]", name);
	for (char *c = name; *c; c++)
		if (*c < ' ' || *c >= 0x7f)
			*c = '?';
	err_set(ret, 0, "Process %d (%s)", (int)inner, name);
	return true;
}

static bool put_in(const struct finding *f, struct err *ret)
{
	_cleanup_free_ char *name = NULL;
	pid_t inner;

	if (proc_ns_pid(f->pid, &inner) == 0 && proc_read(f->pid, "comm", &name) == 0)
		err_set(ret, 0, ", in process %d (%.*s)", (int)inner, (int)strcspn(name, "\n"),
			name);
	return true;
}

static bool put_pid(const struct finding *f, struct err *ret)
{
	pid_t inner;

	return proc_ns_pid(f->pid, &inner) == 0 && err_set(ret, true, "%d", (int)inner);
}

static bool put_file(const struct finding *f, struct err *ret)
{
	return err_set(ret, true, "%.*s",
		       f->look->verdict == REFUSES ? NAME_SHOWN_ALONE : NAME_SHOWN,
		       look_name(f->holding));
}

static bool put_use(const struct finding *f, struct err *ret)
{
	static const char *const links[HELD_LINKS] = {[HELD_CWD] = "working directory",
						      [HELD_ROOT] = "root directory",
						      [HELD_PROGRAM] = "program"};
	const struct holding *h = f->holding;

	if (h->kind == HOLDS_LINK)
		return err_set(ret, true, "as its %s", links[h->number]);
	if (h->kind == HOLDS_MAPPING)
		return err_set(ret, true, "mapped into its memory");
	return err_set(ret, true, "open (descriptor %d)", h->number);
}

static bool put_fd(const struct finding *f, struct err *ret)
{
	return err_set(ret, true, "%d", f->holding->number);
}

static bool put_held(const struct finding *f, struct err *ret)
{
	struct holding *h = f->holding;

	if (h->kind != HOLDS_MAPPING)
		return err_set(ret, true, "%s", descriptor_title(h->pid, h->number).s);
	if (holding_is(h, "/dev/zero"))
		return err_set(ret, true, "an anonymous mapping at %#" PRIx64, h->mapping->start);
	return err_set(ret, true, "a mapping of %.*s", NAME_SHOWN, look_name(h));
}

static bool put_detail(const struct finding *f, struct err *ret)
{
	return err_set(ret, true, "%s", f->detail);
}

/* Gets the text for the start of @message. Returns how much it stands for, or 0 for a failure. */
static size_t expand_next(const struct finding *f, const char *message, struct err *ret)
{
	static const struct {
		const char *name;
		bool (*put)(const struct finding *f, struct err *ret);
	} placeholders[] = {{"{process}", put_process}, {"{in}", put_in},    {"{pid}", put_pid},
			    {"{file}", put_file},       {"{use}", put_use},  {"{fd}", put_fd},
			    {"{detail}", put_detail},   {"{held}", put_held}};
	const size_t plain = 1 + strcspn(message + 1, "{");

	for (size_t i = 0; i < ARRAY_SIZE(placeholders); i++) {
		const size_t len = strlen(placeholders[i].name);

		if (strncmp(message, placeholders[i].name, len) == 0)
			return placeholders[i].put(f, ret) ? len : 0;
	}
	err_set(ret, 0, "%.*s", (int)plain, message);
	return plain;
}

/* ------------------------------------------------------------------ reasons */

static void add_reason(struct look *l, enum resource kind, const struct finding *f)
{
	const char *message = resource_message(kind, l->job->purpose, l->verdict);
	struct movable *m = l->result;
	char text[ERR_MAX] = "";

	if (!look_wants(l, kind) || look_is_done(l))
		return;
	while (*message) {
		struct err part = {0};
		const size_t used = expand_next(f, message, &part);

		if (!used)
			return;
		memcpy(text + strlen(text), part.text,
		       strnlen(part.text, sizeof(text) - 1 - strlen(text)));
		message += used;
	}
	text_make_safe(text);
	for (size_t i = 0; i < m->count; i++)
		if (strcmp(m->reasons[i], text) == 0)
			return;
	m->reasons[m->count] = strdup(text);
	if (!m->reasons[m->count])
		l->has_lost_reason = true;
	else if (m->count++ == 0)
		m->first = kind;
}

void look_report(struct look *l, enum resource kind, struct holding *h, const char *detail)
{
	add_reason(l, kind, &(struct finding){l, h ? h->pid : 0, h, detail});
}

void look_report_process(struct look *l, enum resource kind, pid_t pid, const char *detail)
{
	add_reason(l, kind, &(struct finding){l, pid, NULL, detail});
}

void look_clear(struct movable *m)
{
	while (m->count)
		free(m->reasons[--m->count]);
	m->first = RESOURCE_NONE;
}
