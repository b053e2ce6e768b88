/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares each process that the daemon lists with the installed files (old_processes.h). */
#include "daemon/check/old_processes.h"

#include <string.h>

#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/old_code.h"

static void add_if_old(json_t *rows, char *line)
{
	const pid_t pid = (pid_t)number_after(strsep(&line, " "), "", 10);
	const char *job = strsep(&line, " "), *program = strsep(&line, " ");
	const char *reason = strsep(&line, "\n");
	const char *name = "mosix-run";
	enum old_code old;

	if (!reason)
		return;
	if (program[0] == '/') {
		name = strrchr(program, '/') + 1;
		old = old_code_find(pid, program);
	} else {
		old = old_code_is_deleted(pid) ? OLD_PROGRAM : OLD_NOTHING;
	}
	if (old == OLD_NOTHING)
		return;
	json_array_append_new(rows, json_pack("{s:s, s:s, s:b, s:s}", "name", name, "job",
					      strcmp(job, "-") ? job : "", "library",
					      old == OLD_LIBRARY, "postponed", reason));
}

json_t *old_processes_json(int fd)
{
	_cleanup_file_ FILE *f = fdopen(fd, "r");
	_cleanup_free_ char *line = NULL;
	json_t *rows = json_array();
	size_t size = 0;

	while (f && getline(&line, &size, f) > 0)
		add_if_old(rows, line);
	return rows;
}
