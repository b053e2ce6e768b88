/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the fields of jobs; see fields.h. */
#include "cli/slurm/fields.h"

#include <limits.h>
#include <pwd.h>
#include <signal.h>
#include <strings.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "cli/base/human.h"
#include "cli/slurm/command.h"
#include "cli/slurm/values.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/number.h"

#define WIDTH_MAX 4096

enum { EXIT_CODE = 1, ELAPSED_RAW, MAX_RSS, TOTAL_CPU };

static const struct field fields[] = {
	{"JobID", "JOBID", -18, 'i'},
	{"JobIDRaw", "JOBID", -12, 'A'},
	{"JobName", "NAME", 10, 'j'},
	{"Name", "NAME", 10, 'j'},
	{"ArrayJobID", "ARRAY_JOB_ID", 12, 'F'},
	{"ArrayTaskID", "ARRAY_TASK_ID", 12, 'K'},
	{"State", "STATE", 10, 'T'},
	{"StateCompact", "ST", 2, 't'},
	{"User", "USER", 9, 'u'},
	{"UserName", "USER", 9, 'u'},
	{"UID", "UID", 6, 'U'},
	{"Partition", "PARTITION", 10, 'P'},
	{"Cluster", "PARTITION", 10, 'P'},
	{"Account", "ACCOUNT", 10, 'a'},
	{"Comment", "COMMENT", 14, 'k'},
	{"QOS", "QOS", 10, 'q'},
	{"AllocCPUS", "CPUS", 10, 'C'},
	{"NCPUS", "CPUS", 10, 'C'},
	{"NumCPUs", "CPUS", 10, 'C'},
	{"ReqCPUS", "CPUS", 8, 'C'},
	{"NNodes", "NODES", 8, 'D'},
	{"NumNodes", "NODES", 8, 'D'},
	{"NodeList", "NODELIST", 15, 'N'},
	{"Reason", "REASON", 22, 'r'},
	{"ReasonList", "NODELIST(REASON)", 22, 'R'},
	{"ReqMem", "MIN_MEMORY", 10, 'm'},
	{"Gres", "TRES_PER_NODE", 14, 'b'},
	{"Submit", "SUBMIT_TIME", 19, 'V'},
	{"Start", "START_TIME", 19, 'S'},
	{"End", "END_TIME", 19, 'e'},
	{"Elapsed", "TIME", 10, 'M'},
	{"Timelimit", "TIME_LIMIT", 10, 'l'},
	{"TimeUsed", "TIME", 10, 'M'},
	{"TimeLeft", "TIME_LEFT", 10, 'L'},
	{"WorkDir", "WORK_DIR", 20, 'Z'},
	{"ExitCode", "EXIT_CODE", 8, EXIT_CODE},
	{"ElapsedRaw", "TIME", 10, ELAPSED_RAW},
	{"MaxRSS", "MAX_RSS", 10, MAX_RSS},
	{"TotalCPU", "CPU", 10, TOTAL_CPU},
};

const struct field *field_by_name(const char *name)
{
	const struct field *found = NULL;

	for (const struct field *f = fields; *name && f < fields + ARRAY_SIZE(fields); f++)
		if (!strcasecmp(f->name, name) ||
		    (!found && !strncasecmp(f->name, name, strlen(name))))
			found = f;
	return found;
}

const struct field *field_by_letter(char letter)
{
	for (const struct field *f = fields; f < fields + ARRAY_SIZE(fields); f++)
		if (f->letter == letter)
			return f;
	return NULL;
}

static const char *__attribute__((format(printf, 1, 2))) briefly(const char *fmt, ...)
{
	static char text[PATH_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	return text;
}

static const char *duration(uint64_t seconds, bool for_sacct)
{
	const unsigned int s = (unsigned int)MIN(seconds, UINT_MAX);

	if (s >= 86400)
		return briefly("%u-%02u:%02u:%02u", s / 86400, s / 3600 % 24, s / 60 % 60, s % 60);
	if (for_sacct || s >= 3600)
		return briefly("%0*u:%02u:%02u", for_sacct ? 2 : 1, s / 3600, s / 60 % 60, s % 60);
	return briefly("%u:%02u", s / 60, s % 60);
}

static const char *moment(uint64_t seconds, bool for_sacct)
{
	const time_t t = (time_t)seconds;
	static char text[32];
	struct tm tm;

	if (!seconds || !localtime_r(&t, &tm) || !strftime(text, sizeof(text), "%FT%T", &tm))
		return for_sacct ? "Unknown" : "N/A";
	return text;
}

static const char *time_text(char letter, const struct slurm_job *j, bool for_sacct)
{
	const uint64_t start = j->row->node || j->state == STATE_SUSPENDED ? j->row->started : 0;
	const uint64_t end = j->row->has_ended ? j->row->ended : (uint64_t)time(NULL);
	const uint64_t elapsed = start && end > start ? end - start : 0;
	const uint32_t limit = MAX(j->row->time_limit, j->about->time_limit);

	switch (letter) {
	case 'V':
		return moment((uint64_t)job_submitted(j), for_sacct);
	case 'S':
		return moment(start, for_sacct);
	case 'e':
		if (j->row->has_ended || for_sacct)
			return moment(j->row->ended, for_sacct);
		return moment(start && limit ? start + limit : 0, false);
	case 'M':
		return duration(elapsed, for_sacct);
	case ELAPSED_RAW:
		return briefly("%llu", (unsigned long long)elapsed);
	case TOTAL_CPU:
		return duration(j->row->cpu_usec / 1000000, true);
	default:
		if (!limit) /* mosixd does not keep the limit of an ended job */
			return j->row->has_ended ? "" : "UNLIMITED";
		return duration(letter == 'L' ? limit - MIN(limit, elapsed) : limit, for_sacct);
	}
}

static const char *node_list(const struct slurm_job *j, bool for_sacct)
{
	const uint32_t *node = job_nodes_of(j);
	const char *text;

	if (!*node)
		return for_sacct ? "None assigned" : "";
	text = cluster_node_name(*node);
	while (*++node)
		text = text_of("%s,%s", text, cluster_node_name(*node));
	return text;
}

static const char *reason(const struct slurm_job *j)
{
	const Mosix__QueueOptions *q = j->row->queue;

	if (j->state != STATE_PENDING || !q)
		return "None";
	if (j->row->frozen)
		return "JobHeldUser";
	if (q->n_after)
		return "Dependency";
	return q->array && q->array->limit ? "JobArrayTaskLimit" : "Resources";
}

static const char *exit_code(const struct slurm_job *j)
{
	const int status = j->row->has_ended && j->row->node ? (int)j->row->status : 0;

	/* mosixd gives its own status to a job that it has killed during its start. */
	if (j->state == STATE_TIMEOUT ||
	    (j->state == STATE_CANCELLED && status && !j->row->cpu_usec))
		return briefly("0:%d", SIGTERM);
	return WIFSIGNALED(status) ? briefly("0:%d", WTERMSIG(status))
				   : briefly("%d:0", WEXITSTATUS(status));
}

static const char *user_name(uint32_t uid)
{
	static uint32_t known;
	static const char *name;

	if (!name || uid != known) {
		const struct passwd *user = getpwuid(uid);

		known = uid;
		name = user ? text_of("%s", user->pw_name) : text_of("%u", uid);
	}
	return name;
}

const char *field_text(const struct field *f, const struct slurm_job *j, bool for_sacct)
{
	static const Mosix__QueueOptions unknown;
	const Mosix__QueueOptions *q = j->about->queue ? j->about->queue : &unknown;

	switch (f->letter) {
	case 'i':
		if (j->indexes)
			return text_of("%llu_[%s]", id_of_job(j->array), j->indexes);
		return j->array ? briefly("%llu_%u", id_of_job(j->array), j->index)
				: briefly("%llu", id_of_job(j->job));
	case 'A':
		return briefly("%llu", id_of_job(j->job));
	case 'F':
		return briefly("%llu", id_of_job(j->array ? j->array : j->job));
	case 'K':
		if (j->indexes)
			return j->indexes;
		return j->array ? briefly("%u", j->index) : "N/A";
	case 'j':
		return j->about->name ? j->about->name : "";
	case 'T':
	case 't': /* sacct knows no COMPLETING */
		return state_name(for_sacct && j->state == STATE_COMPLETING ? STATE_RUNNING
									    : j->state,
				  f->letter == 't');
	case 'u':
		return user_name(j->row->uid);
	case 'U':
		return briefly("%u", j->row->uid);
	case 'P':
		return PARTITION;
	case 'a':
	case 'k':
	case 'q':
		return for_sacct ? "" : "(null)";
	case 'C':
		return briefly("%u", q->cpus * MAX(1, q->nodes));
	case 'D':
		return briefly("%u", MAX(1, q->nodes));
	case 'N':
		return node_list(j, for_sacct);
	case 'r':
		return reason(j);
	case 'R':
		return j->state == STATE_PENDING ? briefly("(%s)", reason(j)) : node_list(j, false);
	case 'm':
		return j->about->has_ended
			       ? ""
			       : briefly("%uM", (uint32_t)(j->about->memory_hint >> 20));
	case 'b':
		return q->gpus ? briefly("gres/gpu:%u", q->gpus) : "N/A";
	case 'Z':
		return j->about->cwd.len
			       ? briefly("%.*s", (int)j->about->cwd.len, j->about->cwd.data)
			       : "";
	case EXIT_CODE:
		return exit_code(j);
	case MAX_RSS:
		return j->row->max_rss ? briefly("%lluK", (unsigned long long)j->row->max_rss >> 10)
				       : "";
	default:
		return time_text(f->letter, j, for_sacct);
	}
}

void cell_print(const char *text, int width, bool marks_cut)
{
	_cleanup_free_ char *safe = human_safe(text);
	const int room = abs(width);
	int columns;
	bool is_cut;

	if (!safe)
		fail("out of memory");
	is_cut = room && human_width(safe) > (size_t)room;
	if (is_cut)
		safe[human_cut(safe, (size_t)(room - marks_cut))] = '\0';
	columns = MAX(0, room - (is_cut && marks_cut) - (int)human_width(safe));
	printf("%*s%s%s%*s", width > 0 ? columns : 0, "", safe, is_cut && marks_cut ? "+" : "",
	       width > 0 ? 0 : columns, "");
}

void format_print(const char *format, format_fn *text, const void *data)
{
	for (const char *p = format; *p; p++) {
		const bool aligns_right = *p == '%' && p[1] == '.';
		const char *cell;
		uint64_t width = 0;

		if (*p != '%' || p[1] == '%') {
			putchar(*p);
			p += *p == '%';
			continue;
		}
		p += 1 + aligns_right;
		(void)number_take(&p, 10, &width);
		cell = isalpha((unsigned char)*p) ? text(*p, data) : NULL;
		if (!cell)
			fail("MOSIX does not have the field %%%.1s; see mosix-slurm(1)", p);
		cell_print(cell, (int)MIN(width, WIDTH_MAX) * (aligns_right ? 1 : -1), false);
	}
	putchar('\n');
}
