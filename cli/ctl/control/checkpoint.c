/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl checkpoint: asks mosixd to save a running job to a file, or to examine such a file. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/ctl/control/commands.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/progress.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/job_fields.h"
#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/pack.h"
#include "common/safe_text.h"

#define HEAD_BYTES_MAX (58u << 10) /* with a path, it must fit into a request */

static int saved_json(const char *path, const Mosix__Reply *m)
{
	json_t *o = json_object();

	json_object_set_new(o, "file", ctl_json_str(path));
	ctl_json_put_uint(o, "downtime_usec", m->downtime_usec);
	ctl_json_put_uint(o, "total_usec", m->total_usec);
	ctl_json_put_uint(o, "bytes", m->bytes);
	return ctl_json_print(o);
}

static int save_job(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_CHECKPOINT);
	char path[PATH_MAX];
	struct err e;
	int r;

	if (ctl->argc != 2 || !*ctl->argv[1])
		return ctl_usage("checkpoint needs a job (or process number) and a file");
	r = path_absolute(ctl->argv[1], path, sizeof(path));
	if (r < 0) {
		err_sys(&e, r, "cannot write %s", ctl->argv[1]);
		return ctl_fail(CTL_FAILED, &e);
	}
	q.path = path;
	r = ctl_parse_job(ctl->argv[0], &q);
	if (!r)
		r = ctl_ask_cancellable(ctl, &q, &m);
	if (r)
		return r;
	if (m->warning)
		ctl_warn("%s", m->warning);
	if (ctl->json)
		return saved_json(path, m);
	if (!ctl->quiet)
		printf("saved %s to %s, downtime %s, total %s, %s\n", ctl->argv[0], ctl->argv[1],
		       human_usec(m->downtime_usec).s, human_usec(m->total_usec).s,
		       human_bytes(m->bytes).s);
	return CTL_OK;
}

/* ------------------------------------------------------------------ --verify */

static bool has_obstacle(const Mosix__VerifyResult *m)
{
	for (size_t i = 0; i < m->n_findings; i++)
		if (m->findings[i]->is_obstacle)
			return true;
	return false;
}

static json_t *findings_json(const Mosix__VerifyResult *m, bool obstacles)
{
	json_t *list = json_array();

	for (size_t i = 0; i < m->n_findings; i++) {
		const Mosix__Finding *f = m->findings[i];

		if ((bool)f->is_obstacle == obstacles)
			json_array_append_new(list, json_pack("{s:o, s:o}", "check",
							      ctl_json_str(f->check), "text",
							      ctl_json_str(f->text)));
	}
	return list;
}

static void print_findings(const Mosix__VerifyResult *m, bool obstacles)
{
	for (size_t i = 0; i < m->n_findings; i++)
		if ((bool)m->findings[i]->is_obstacle == obstacles && m->findings[i]->text)
			printf("  %s: %s\n", obstacles ? "obstacle" : "note",
			       text_make_safe(m->findings[i]->text));
}

static int show_verdict(const struct ctl *ctl, const char *path, const Mosix__VerifyResult *m)
{
	if (ctl->json)
		return ctl_json_print(json_pack("{s:o, s:b, s:o, s:o}", "file", ctl_json_str(path),
						"restorable", !has_obstacle(m), "obstacles",
						findings_json(m, true), "notes",
						findings_json(m, false)));
	if (ctl->quiet && !has_obstacle(m))
		return CTL_OK;
	printf("%s would %srestore now\n", ctl->argv[0], has_obstacle(m) ? "not " : "");
	print_findings(m, true);
	print_findings(m, false);
	return CTL_OK;
}

/* ------------------------------------------------------------------ --info */

struct examined {
	char path[PATH_MAX], cwd[PATH_MAX], user[64], criu[32];
	uint64_t bytes;
	uint32_t format;
	struct checkpoint_head head;
};

static json_t *strings_json(char *const *strings, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, ctl_json_str(strings[i]));
	return list;
}

static int info_json(const struct examined *x, const Mosix__VerifyResult *m)
{
	const Mosix__CheckpointHead *head = x->head.fields;
	json_t *o = json_object(), *files = json_array();

	for (size_t i = 0; i < m->n_files; i++) {
		const Mosix__SavedFile *f = m->files[i];

		json_array_append_new(files,
				      json_pack("{s:o, s:I, s:b, s:b}", "name",
						ctl_json_str(f->name), "bytes", (json_int_t)f->size,
						"written", f->is_written, "kept", f->is_kept));
	}
	json_object_set_new(o, "file", ctl_json_str(x->path));
	ctl_json_put_uint(o, "bytes", x->bytes);
	ctl_json_put_uint(o, "format", x->format);
	ctl_json_put_uint(o, "saved", head->time);
	json_object_set_new(o, "criu", ctl_json_str(x->criu));
	json_object_set_new(o, "job", ctl_json_str(jobid_str(head->spec->job).s));
	ctl_json_put_uint(o, "home", head->spec->home);
	ctl_json_put_uint(o, "uid", head->spec->uid);
	json_object_set_new(o, "user", ctl_json_str(x->user));
	json_object_set_new(o, "command", ctl_json_str(head->command));
	json_object_set_new(o, "cwd", ctl_json_str(x->cwd));
	json_object_set_new(o, "children", strings_json(head->children, head->n_children));
	json_object_set_new(o, "base", m->base_name ? ctl_json_str(m->base_name) : json_null());
	ctl_json_put_uint(o, "memory_bytes", m->memory);
	json_object_set_new(o, "processes", strings_json(m->processes, m->n_processes));
	json_object_set_new(o, "files", files);
	json_object_set_new(o, "obstacles", findings_json(m, true));
	return ctl_json_print(o);
}

static int print_contents(const Mosix__VerifyResult *m)
{
	static const char *const columns[] = {">SIZE", "USE", "KEPT", "FILE", NULL};
	_cleanup_(table_freep) struct table *t = table_new(columns);

	printf("memory:    %s\nprocesses:", human_bytes(m->memory).s);
	for (size_t i = 0; i < m->n_processes; i++)
		printf(" %s", text_make_safe(m->processes[i]));
	puts("\n");
	for (size_t i = 0; t && i < m->n_files; i++) {
		const Mosix__SavedFile *f = m->files[i];

		table_add(t, "%s", human_bytes(f->size).s);
		table_add(t, "%s", f->is_written ? "write" : "read");
		table_add(t, "%s", f->is_kept ? "yes" : "no");
		table_add(t, "%s", f->name ? f->name : "");
	}
	return ctl_table_print(t);
}

static int show_info(const struct ctl *ctl, struct examined *x, const Mosix__VerifyResult *m)
{
	const Mosix__CheckpointHead *head = x->head.fields;
	const Mosix__JobSpec *s = head->spec;
	const uint32_t criu = head->node->criu_version;

	user_name(s->uid, x->user, sizeof(x->user));
	snprintf(x->cwd, sizeof(x->cwd), "%.*s", (int)s->cwd.len,
		 s->cwd.len ? (char *)s->cwd.data : "");
	snprintf(x->criu, sizeof(x->criu), "%u.%u.%u", criu / 10000, criu / 100 % 100, criu % 100);
	x->format = le_get32(x->head.bytes.data + offsetof(struct checkpoint_prefix, version));
	for (size_t i = 0; i < m->n_findings; i++)
		if (m->findings[i]->text)
			ctl_warn("%s", m->findings[i]->text);
	if (ctl->json)
		return info_json(x, m);
	printf("file:      %s, %s, format %u\n", text_make_safe(x->path), human_bytes(x->bytes).s,
	       x->format);
	printf("saved:     %s, by criu %s\n", human_date(head->time).s, x->criu);
	printf("job:       %s of %s\n", jobid_str(s->job).s, x->user);
	printf("command:   %s\n", text_make_safe(head->command));
	printf("directory: %s\n", text_make_safe(x->cwd));
	if (m->base_name)
		printf("base:      %s\n", text_make_safe(m->base_name));
	for (size_t i = 0; i < head->n_children; i++)
		printf("child:     %s\n", text_make_safe(head->children[i]));
	return m->n_processes ? print_contents(m) : CTL_OK;
}

/* ------------------------------------------------------------------ the command */

static int read_head(struct examined *x, const char *name, struct err *e)
{
	_cleanup_fd_ int fd = -1;
	struct stat st;

	if (realpath(name, x->path))
		fd = open(x->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0)
		return err_sys(e, -errno, "cannot open %s", name);
	x->bytes = (uint64_t)st.st_size;
	return checkpoint_head_read(&x->head, fd, name, e);
}

static int examine_file(struct ctl *ctl, struct examined *x)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_VERIFY);
	Mosix__VerifyRequest verify = MOSIX__VERIFY_REQUEST__INIT;
	struct err e;
	int r;

	if (read_head(x, ctl->argv[0], &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	verify.has_head = verify.has_only_contents = verify.has_roll_back = true;
	verify.path = x->path;
	verify.head = x->head.bytes;
	verify.only_contents = ctl->info;
	verify.roll_back = ctl->roll_back;
	q.verify = &verify;
	if (verify.head.len > HEAD_BYTES_MAX)
		return ctl_error("cannot examine %s: it lists too many mounts or children; it may "
				 "restore all the same",
				 ctl->argv[0]);
	r = ctl_ask(ctl, &q, NULL, NULL, &m);
	if (r)
		return r;
	if (!m->verified)
		return ctl_error("the answer of mosixd is incomplete");
	r = ctl->info ? show_info(ctl, x, m->verified) : show_verdict(ctl, x->path, m->verified);
	return has_obstacle(m->verified) ? CTL_FAILED : r;
}

int ctl_checkpoint(struct ctl *ctl)
{
	struct examined x = {0};
	int r;

	if (ctl->roll_back && !ctl->verify)
		return ctl_usage("--roll-back needs --verify");
	if (!ctl->verify && !ctl->info)
		return save_job(ctl);
	if (ctl->argc != 1 || (ctl->verify && ctl->info))
		return ctl_usage("give either --verify or --info, and one file");
	r = examine_file(ctl, &x);
	checkpoint_head_done(&x.head);
	return r;
}
