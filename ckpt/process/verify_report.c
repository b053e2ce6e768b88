/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Appends to the lists of a VerifyResult; see verify_report.h. */
#include "ckpt/process/verify_report.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "common/err.h"
#include "common/net/message.h"

#define FINDINGS_MAX 200u /* of each kind */
#define LIST_BYTES_MAX (1u << 20)
#define ENTRY_BYTES 64u

static void add_of_files(struct findings *f, bool is_obstacle, const char *text)
{
	verify_report_add((struct verify_report *)f, "files", is_obstacle, "%s", text);
}

int verify_report_init(struct verify_report *ret)
{
	Mosix__VerifyResult empty = MOSIX__VERIFY_RESULT__INIT;

	empty.has_memory = true;
	*ret = (struct verify_report){.findings = {add_of_files}, .result = msg_copy(&empty.base)};
	return ret->result ? 0 : -ENOMEM;
}

void verify_report_add(struct verify_report *r, const char *check, bool is_obstacle,
		       const char *fmt, ...)
{
	Mosix__Finding f = MOSIX__FINDING__INIT;
	char text[ERR_MAX];
	va_list ap;

	if (r->counts[is_obstacle] > FINDINGS_MAX)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	for (size_t i = 0; i < r->result->n_findings; i++)
		if (strcmp(r->result->findings[i]->text, text) == 0)
			return;
	f.check = (char *)check;
	f.text = r->counts[is_obstacle]++ < FINDINGS_MAX ? text : (char *)"more are not shown";
	f.has_is_obstacle = f.is_obstacle = is_obstacle;
	r->has_failed |= !MSG_APPEND(r->result, findings, &f);
}

static bool take_room(struct verify_report *r, const char *name)
{
	r->list_bytes += strlen(name) + ENTRY_BYTES;
	if (r->list_bytes > LIST_BYTES_MAX)
		verify_report_add(r, "files", false, "it holds more than can be listed");
	return r->list_bytes <= LIST_BYTES_MAX;
}

void verify_report_process(struct verify_report *r, const char *name)
{
	Mosix__VerifyResult *m = r->result;
	char *copy = NULL;

	if (!take_room(r, name))
		return;
	if (ARRAY_RESERVE(m->processes, ARRAY_NO_CAPACITY, m->n_processes + 1) == 0)
		copy = strdup(name);
	if (copy)
		m->processes[m->n_processes++] = copy;
	r->has_failed |= !copy;
}

void verify_report_file(struct verify_report *r, const Mosix__SavedFile *file)
{
	Mosix__SavedFile whole = *file;

	for (size_t i = 0; i < r->result->n_files; i++) {
		if (strcmp(r->result->files[i]->name, file->name) == 0) {
			r->result->files[i]->is_written |= file->is_written;
			return;
		}
	}
	whole.has_size = whole.has_is_written = whole.has_is_kept = true;
	if (take_room(r, file->name))
		r->has_failed |= !MSG_APPEND(r->result, files, &whole);
}
