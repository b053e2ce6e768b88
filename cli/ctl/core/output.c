/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints mosixctl's tables and JSON; see output.h. */
#include "cli/ctl/core/output.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/ctl/core/ctl.h"
#include "common/cleanup.h"
#include "common/job_id.h"

size_t ctl_width(void)
{
	struct winsize w;

	if (!isatty(STDOUT_FILENO) || ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) < 0)
		return 0;
	return w.ws_col;
}

int ctl_table_print(const struct table *t)
{
	if (t && table_print(t, stdout, ctl_width()) >= 0)
		return CTL_OK;
	fputs("mosixctl: out of memory\n", stderr);
	return CTL_FAILED;
}

json_t *ctl_json_str(const char *text)
{
	_cleanup_free_ char *safe = NULL;
	json_t *s = json_string(text ? text : "");

	if (s)
		return s;
	safe = human_safe(text);
	return safe ? json_string(safe) : NULL;
}

json_t *ctl_json_jobs(const uint64_t *jobs, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, json_string(jobid_str(jobs[i]).s));
	return list;
}

void ctl_json_put_uint(json_t *o, const char *key, uint64_t value)
{
	json_object_set_new(o, key, json_integer((json_int_t)value));
}

/* Copies @json and escapes DEL and the C1 controls, which JSON allows but terminals obey. */
static void escape_controls(const unsigned char *json, FILE *out)
{
	for (; *json; json++) {
		if (json[0] == 0xc2 && json[1] >= 0x80 && json[1] < 0xa0)
			fprintf(out, "\\u%04X", *++json);
		else if (*json == 0x7f)
			fputs("\\u007F", out);
		else
			putc(*json, out);
	}
}

char *ctl_json_text(json_t *o)
{
	_cleanup_free_ char *json = o ? json_dumps(o, JSON_INDENT(2) | JSON_ENCODE_ANY) : NULL,
			    *text = NULL;
	size_t len;
	FILE *f = json ? open_memstream(&text, &len) : NULL;
	bool failed;

	json_decref(o);
	if (!f)
		return NULL;
	escape_controls((const unsigned char *)json, f);
	putc('\n', f);
	failed = ferror(f);
	return fclose(f) || failed ? NULL : steal_ptr(text);
}

int ctl_json_print(json_t *o)
{
	_cleanup_free_ char *text = ctl_json_text(o);

	if (!text) {
		fputs("mosixctl: out of memory\n", stderr);
		return CTL_FAILED;
	}
	/* main() reports errors on standard output. */
	return fputs(text, stdout) < 0 ? CTL_FAILED : CTL_OK;
}
