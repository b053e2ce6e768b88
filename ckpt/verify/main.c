/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-verify reads a checkpoint, and takes those steps of a restore that change nothing. mosixd
 * starts it as "mosix-verify running|ended", which says what has become of the saved job.
 * Descriptor 3 is a file that holds a VerifyRequest, and gets a VerifyResult.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/checkpoint/child_files.h"
#include "ckpt/checkpoint/contents.h"
#include "ckpt/checkpoint/preview.h"
#include "ckpt/checkpoint/taken_names.h"
#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/gone_mounts.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/files/former_init.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/kept/outcome.h"
#include "ckpt/kept/plan.h"
#include "ckpt/kept/wording.h"
#include "ckpt/verify/locked_files.h"
#include "ckpt/verify/named_files.h"
#include "ckpt/verify/records.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/rights/confine.h"
#include "common/system/saved_mounts.h"
#include "common/version.h"
#include "common/witness/request.h"

#define REQUEST_FD 3
#define IMAGES_BYTES (128u << 20)

static const Mosix__VerifyRequest *request;
static struct verify_report report;
static bool original_runs;
static int root, scratch;

/* One checkpoint file: that of a job, or of a member of a family. */
struct member {
	struct checkpoint_file file;
	struct records records;
	Kept__List *kept;
	const Mosix__JobSpec *root; /* only for a child */
	Worker__Restore *view;      /* only the mounts */
};

static void member_done(struct member *m)
{
	checkpoint_file_done(&m->file);
	fd_close(m->records.images);
	msg_free(m->records.extra);
	msg_free(m->kept);
	msg_free(m->view);
}

/* Gets a directory for the images and a way to the write tracker, and gives up root. */
static int become_caller(void)
{
	const Mosix__JobSpec *user = request->caller;
	int r = scratch = images_open(IMAGES_BYTES);

	if (r >= 0 && fchownat(scratch, ".", user->uid, (gid_t)-1, 0) < 0)
		r = -errno;
	if (r >= 0 && !request->only_contents)
		r = preview_prepare(user->uid, NULL);
	if (r < 0)
		return r;
	return confine_as_agent(user->uid, user->gid, user->groups, user->n_groups,
				user->uid ? 0 : UINT64_MAX, CALLS_OF_AGENT);
}

static void add_obstacle(const char *check, const struct err *e)
{
	verify_report_add(&report, check, true, "%s", e->text);
}

/* ------------------------------------------------------------------ the checkpoint */

/* The members of a family use the directory in turn. */
static int make_images(void)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *entry;
	int r = fd_opendir(scratch, ".", &dir);

	while (r == 0 && (entry = readdir(dir)))
		(void)unlinkat(scratch, entry->d_name, 0);
	if (r == 0 && (r = fcntl(scratch, F_DUPFD_CLOEXEC, 0)) < 0)
		r = -errno;
	return r;
}

static void check_base(const struct series *series, const struct checkpoint_file *file)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file base = CHECKPOINT_FILE_NULL;
	struct records records = {.images = -1};
	struct err e;

	if (checkpoint_file_open_base(&base, series->dir, file, series->keys, &e) < 0)
		verify_report_add(&report, "base", true, "%s; put the base back beside it", e.text);
	else if (records_read(&records, &base, &e) < 0)
		add_obstacle("base", &e);
	report.result->memory += records.memory_bytes;
}

static int list_process(ProtobufCMessage *entry, void *arg)
{
	const Image__TaskCore *task = ((Image__Core *)entry)->tc;

	if (task && task->comm)
		verify_report_process(&report, task->comm);
	return 0;
}

static int list_core(void *images, const char *name)
{
	if (strncmp(name, "core-", strlen("core-")) != 0 || strcmp(name, "core-1.img") == 0)
		return 0;
	return image_edit(*(int *)images, name, IMAGE_MAGIC_CORE, &image__core__descriptor,
			  list_process, NULL);
}

/* ------------------------------------------------------------------ today's files */

/* At home, the source of each mount is its mount point. Of two equal ones, the later counts. */
static void add_mounts(Worker__Restore *view, const ProtobufCBinaryData *points, size_t count,
		       bool of_home)
{
	for (size_t i = 0; i < count; i++) {
		Worker__Mount mount = WORKER__MOUNT__INIT;
		char path[PATH_MAX];

		snprintf(path, sizeof(path), "%.*s", (int)points[i].len, (char *)points[i].data);
		mount.key = mount.mountpoint = mount.source = path;
		mount.has_of_home = mount.of_home = of_home;
		report.has_failed |= !MSG_APPEND(view, mounts, &mount);
	}
}

static void find_mounts(Worker__Restore *view, Mosix__JobSpec *saved)
{
	const size_t missing = saved_mounts_find_missing(saved);
	char *resolver = saved->network ? saved->network->resolver_path : NULL;

	add_mounts(view, saved->mfs_mounts, saved->n_mfs_mounts, true);
	for (size_t i = 0; i < view->n_mounts; i++)
		if (faccessat(AT_FDCWD, view->mounts[i]->source, F_OK, AT_EACCESS) < 0 &&
		    errno == ENOENT)
			verify_report_add(&report, "mounts", true,
					  "the job had the cluster's files at %s; mount them there",
					  view->mounts[i]->source);
	if (missing < saved->n_home_mounts)
		add_mounts(view, saved->home_mounts + missing, saved->n_home_mounts - missing,
			   true);
	add_mounts(view, saved->same_trees, saved->n_same_trees, false);
	if (resolver)
		add_mounts(view, &(ProtobufCBinaryData){strlen(resolver), (uint8_t *)resolver}, 1,
			   false);
}

static void report_plan(const Kept__File *f)
{
	if (f->action == KEPT_PUT_BACK)
		verify_report_add(&report, "files", false, "%s is gone, and would be put back%s",
				  f->path, kept_may_be_of_others(f) ? KEPT_IF_OF_OTHERS : "");
	else if (f->action == KEPT_ROLL_BACK)
		verify_report_add(&report, "files", false, "%s would be rolled back", f->path);
	else if (f->remark)
		verify_report_add(&report, "files", f->action == KEPT_REFUSE, "%s", f->remark);
}

static bool is_sole_author(void *head, const struct packer *files)
{
	return preview_is_sole_author(head, NULL, files);
}

static int check_kept(const struct series *series, struct member *m, bool keeps_output)
{
	_cleanup_(contents_freep) struct contents *contents = contents_new(series, &m->file);
	const struct kept_restore restore = {.list = m->kept,
					     .tree = root,
					     .rolls_back = request->roll_back,
					     .original_runs = original_runs,
					     .keeps_output = keeps_output,
					     .is_sole_author = is_sole_author,
					     .arg = m->file.head.fields};
	const Worker__FileNumbers *numbers = m->records.extra->numbers;
	const int r = contents ? kept_plan(&restore) : -ENOMEM;
	struct err e;

	for (size_t i = 0; r == 0 && i < m->kept->n_files; i++)
		report_plan(m->kept->files[i]);
	/* The first warning may be about a locked file, which gets a report of its own. */
	for (size_t i = numbers && numbers->has_warned; r == 0 && i < m->kept->n_warnings; i++)
		verify_report_add(&report, "files", false, "%s", m->kept->warnings[i]);
	if (r == 0 && contents_check(contents, m->kept, &e) < 0)
		add_obstacle("seal", &e);
	return r;
}

static void report_later_write(const char *text, bool is_obstacle)
{
	verify_report_add(&report, "files", is_obstacle, "%s", text);
}

/* Names the files as the restored job would. It would write at their ends. */
static void preview_later_writes(const struct member *m)
{
	struct witness_request ask = {.flags = request->roll_back ? WITNESS_ROLL_BACK : 0};
	struct packer further = {0};

	for (size_t i = 0; m->kept && i < m->kept->n_files; i++) {
		const Kept__File *f = m->kept->files[i];
		struct witness_file file = {.offset = f->size, .path = f->path};

		if (f->action == KEPT_USE && f->uses & KEPT_OVERWRITES)
			file.use = f->uses & KEPT_READS ? WITNESS_UPDATES : WITNESS_WRITES;
		else if (f->action == KEPT_USE && f->uses & KEPT_APPENDS)
			file.use = WITNESS_APPENDS;
		if (file.use)
			witness_add_file(&ask, &file);
		kept_name_for_witness(f, &further);
	}
	preview_ask(m->file.head.fields, &ask, &further, report_later_write);
	free(further.data);
}

static int check_names(const struct member *m, const struct job_tree *tree)
{
	const struct taken_names_job names = {.is_pipe_open = preview_is_pipe_open,
					      .images = m->records.images,
					      .kept = m->kept,
					      .tree = *tree,
					      .home_root = "/",
					      .original_runs = original_runs};
	int r;

	r = former_init_use(m->records.images, tree);
	if (r == 0)
		r = taken_names_find(&names, &report.findings);
	if (r == 0 && !original_runs)
		preview_later_writes(m);
	return r;
}

static int check_files(const struct series *series, struct member *m, struct named_files files)
{
	const Worker__Restore empty = WORKER__RESTORE__INIT;
	const Mosix__JobSpec *user = request->caller;
	struct job_tree tree = {.root = "/",
				.user = {user->uid, user->gid, user->groups, user->n_groups}};
	struct err e;
	int r;

	m->view = msg_copy(&empty.base);
	if (!m->view)
		return -ENOMEM;
	find_mounts(m->view, m->file.head.fields->spec);
	tree.mounts = m->view->mounts;
	tree.mount_count = m->view->n_mounts;
	files.tree = &tree;
	files.keeps_output = m->root && child_keeps_output(m->file.head.fields->spec, m->root);
	if (gone_mounts_remove(files.images, &tree, &e) < 0)
		add_obstacle("mounts", &e);
	r = m->kept ? check_kept(series, m, files.keeps_output) : 0;
	if (r == 0)
		r = check_names(m, &tree);
	locked_files_report(&files, m->kept, m->file.head.fields->spec->renumber_files,
			    m->file.head.fields->spec->home_numbers);
	return r < 0 ? r : named_files_check(&files);
}

/* ------------------------------------------------------------------ the request */

static int examine_images(const struct series *series, struct member *m)
{
	const struct named_files files = {.images = m->records.images,
					  .extra = m->records.extra,
					  .kept = m->kept,
					  .report = &report};
	int r;

	if (!request->only_contents)
		return check_files(series, m, files);
	r = images_each(files.images, list_core, &m->records.images);
	return r < 0 ? r : named_files_list(&files);
}

static int read_member(const struct series *series, const char *name, struct member *m,
		       struct err *e)
{
	int r = m->records.images = make_images();

	if (r < 0) {
		err_sys(e, r, "cannot make a directory for the images");
		return r;
	}
	r = checkpoint_file_open(&m->file, series->dir, name, series->keys, e);
	if (r == 0 && *m->file.base_name)
		check_base(series, &m->file);
	if (r == 0)
		r = records_read(&m->records, &m->file, e);
	report.result->memory += m->records.memory_bytes;
	return r < 0 ? r : checkpoint_file_read_list(&m->file, &m->kept, e);
}

static void examine_member(const struct series *series, const char *name, struct member *m)
{
	struct err e;
	int r;

	if (read_member(series, name, m, &e) < 0) {
		add_obstacle("seal", &e);
		return;
	}
	r = examine_images(series, m);
	if (r < 0)
		verify_report_add(&report, "files", true, "cannot check the files of %s: %s", name,
				  strerror(-r));
}

static void examine_all(const struct series *series)
{
	struct member first = {.file = CHECKPOINT_FILE_NULL};

	examine_member(series, series->name, &first);
	if (*first.file.base_name)
		report.result->base_name = strdup(first.file.base_name);
	/* A file has a seal only if its head is authentic. */
	for (size_t i = 0; first.file.seal && i < first.file.head.fields->n_children; i++) {
		struct member child = {.file = CHECKPOINT_FILE_NULL,
				       .root = first.file.head.fields->spec};

		examine_member(series, first.file.head.fields->children[i], &child);
		member_done(&child);
	}
	member_done(&first);
	if (!request->only_contents && report.result->memory > images_memory_budget())
		verify_report_add(&report, "memory", false,
				  "the restore needs up to %" PRIu64
				  " MiB, more than this node has "
				  "free; choose another with --node",
				  report.result->memory >> 20);
}

int main(int argc, char **argv)
{
	struct checkpoint_keys keys;
	struct series series;
	struct err e;
	int r;

	version_exit_if_asked(argc, argv);
	request = argc == 2 ? msg_read_file(&mosix__verify_request__descriptor, REQUEST_FD) : NULL;
	if (!request || !request->path || !request->caller || request->key.len != KEY_SIZE ||
	    request->cluster_key.len != KEY_SIZE) {
		fputs("mosix-verify is started by mosixd.\n", stderr);
		return 2;
	}
	keys = (struct checkpoint_keys){request->key.data, request->cluster_key.data};
	original_runs = strcmp(argv[1], "running") == 0;
	root = open("/", O_PATH | O_CLOEXEC);
	if (root < 0 || verify_report_init(&report) < 0)
		return 1;
	FAIL_POINT("verify/started");
	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "0");
	r = become_caller();
	FAIL_POINT("verify/confined");
	if (r < 0)
		verify_report_add(&report, "seal", true,
				  "cannot make a directory for the images: %s", strerror(-r));
	else if (series_open(&series, root, request->path, keys, &e) < 0)
		add_obstacle("seal", &e);
	else
		examine_all(&series);
	/* Skip the exit handlers: a leak checker could no longer trace this process. */
	_exit(report.has_failed || msg_write_file(REQUEST_FD, &report.result->base) < 0);
}
