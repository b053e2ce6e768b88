/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares each kept file with what has its name now, then chooses an action; see plan.h. */
#include "ckpt/kept/plan.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "ckpt/kept/wording.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/file_birth.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/files/system_trees.h"
#include "common/pack.h"
#include "common/rights/file_user.h"
#include "common/witness/request.h"

#define REPLACED "%.300s was replaced by another file after the checkpoint"
#define CHANGED "%.300s has changed since the checkpoint"

bool kept_is_trusted_owner(const Kept__File *f, uid_t owner)
{
	return owner == f->uid || owner == file_user_uid() || owner == 0;
}

int kept_pulse(const struct kept_restore *restore)
{
	return restore->pulse ? restore->pulse(restore->arg) : 0;
}

/* ------------------------------------------------------------------ states */

/* Returns 1 if the file begins with the saved bytes, 0 if not, or a negative errno. */
static int compare_bytes(const struct kept_restore *restore, const Kept__File *f, int fd)
{
	_cleanup_free_ uint8_t *data = malloc(KEPT_PIECE);

	if (!data)
		return -ENOMEM;
	for (size_t i = 0; i < f->n_pieces; i++) {
		const ssize_t n = fd_read_up_to(fd, data, kept_piece_bytes(f, i));
		const int r = n < 0 ? (int)n : kept_pulse(restore);

		if (r < 0)
			return r;
		if (!kept_has_sum(f, i, kept_sum_of(restore->list, data, (size_t)n)))
			return 0;
	}
	return 1;
}

/* True for the saved file itself, and for one that an earlier restore has put in its place. */
static bool is_original(const Kept__File *f, int found, const struct stat *st)
{
	const int64_t birth = f->birth_ns ? file_birth(found) : 0;
	uint8_t inode[sizeof(uint64_t)];

	if (file_inode(st->st_ino) == f->inode && (!birth || birth == f->birth_ns))
		return kept_is_trusted_owner(f, st->st_uid);
	return st->st_uid == file_user_uid() &&
	       getxattr(fd_link(found).s, KEPT_ORIGIN, inode, sizeof(inode)) == sizeof(inode) &&
	       le_get64(inode) == f->inode;
}

/* A program that reads or maps what it writes, as a database does, would notice a longer file. */
static enum kept_state state_of_longer(const Kept__File *f)
{
	const bool reads_back = f->uses & KEPT_OVERWRITES && f->uses & KEPT_READS;

	return reads_back || kept_is_program(f) ? KEPT_CHANGED : KEPT_GROWN;
}

/* Without the saved bytes, any sign of a change counts. Users can set the modification time. */
static enum kept_state state_by_attributes(const struct kept_restore *restore, const Kept__File *f,
					   const struct stat *st, bool original)
{
	const bool hides_writes = f->uses & KEPT_MAPS && f->uses & KEPT_OVERWRITES;
	const bool looks_unchanged = kept_looks_unchanged(f, st);

	if (!original && !(looks_unchanged && restore->overwrites))
		return KEPT_REPLACED;
	if (original && f->ctime_ns && kept_time_ns(st->st_ctim) != f->ctime_ns)
		return KEPT_CHANGED;
	if (looks_unchanged)
		return hides_writes ? KEPT_CHANGED : KEPT_SAME;
	if ((uint64_t)st->st_size > f->size && f->uses & KEPT_WRITES)
		return state_of_longer(f);
	return KEPT_CHANGED;
}

int kept_compare(const struct kept_restore *restore, const Kept__File *f, int found,
		 const struct stat *st)
{
	const bool original = is_original(f, found, st);
	_cleanup_fd_ int fd = -1;
	int equal;

	if (!original && st->st_uid != f->uid)
		return KEPT_REPLACED;
	fd = f->has_sums ? fd_reopen(found, O_RDONLY) : -EACCES;
	if (fd == -EACCES || fd == -EPERM)
		return (int)state_by_attributes(restore, f, st, original);
	equal = fd < 0 ? fd : compare_bytes(restore, f, fd);
	if (equal < 0)
		return equal;
	if (equal && (uint64_t)st->st_size == f->size)
		return KEPT_SAME;
	/* Only a roll-back undoes the job's rename of a longer file to this name. */
	if (equal && (original || (f->size && (f->uses & KEPT_HELD || !restore->is_sole_author))))
		return (int)state_of_longer(f);
	return original ? KEPT_CHANGED : KEPT_REPLACED;
}

static bool has_target(const Kept__File *f, int found)
{
	char target[PATH_MAX + 1] = "";

	return readlinkat(found, "", target, PATH_MAX) > 0 && strcmp(target, f->target) == 0;
}

/* Returns an enum kept_state or a negative errno. */
static int find_state(const struct kept_restore *restore, int root, const Kept__File *f,
		      struct stat *st)
{
	_cleanup_fd_ int found = -1;

	if (f->uses & KEPT_FOREIGN)
		return KEPT_UNREACHABLE;
	found = kept_look_up(root, f->path, st);
	if (found == -ENOENT || found == -ENOTDIR || found == -ELOOP)
		return KEPT_GONE;
	if (found < 0)
		return found == -EACCES || found == -EPERM ? KEPT_UNREACHABLE : found;
	if ((st->st_mode ^ f->mode) & S_IFMT)
		return KEPT_REPLACED;
	if (S_ISREG(f->mode))
		return kept_compare(restore, f, found, st);
	if (S_ISLNK(f->mode) && !has_target(f, found))
		return KEPT_REPLACED;
	return kept_is_trusted_owner(f, st->st_uid) ? KEPT_SAME : KEPT_REPLACED;
}

/* ------------------------------------------------------------------ databases */

const char *const kept_journal_suffixes[] = {"-journal", "-wal", "-shm", ".wal", NULL};

static bool exists(const struct kept_restore *restore, const char *path)
{
	struct stat st;
	_cleanup_fd_ int fd = kept_look_up(restore->tree, path, &st);

	return fd >= 0 && S_ISREG(st.st_mode);
}

/* True if @f has the name of a journal. The path of its database goes to @ret. */
static bool find_database(const Kept__File *f, char ret[PATH_MAX])
{
	for (const char *const *suffix = kept_journal_suffixes; *suffix; suffix++) {
		const char *end = strrchr(f->path, **suffix);

		if (end && strcmp(end, *suffix) == 0) {
			snprintf(ret, PATH_MAX, "%.*s", (int)(end - f->path), f->path);
			return true;
		}
	}
	return false;
}

/* True for a journal, and for a database that has one now. Neither is of use without the other. */
static bool is_part_of_database(const struct kept_restore *restore, const Kept__File *f)
{
	char path[PATH_MAX];

	for (const char *const *suffix = kept_journal_suffixes; *suffix; suffix++)
		if (snprintf(path, sizeof(path), "%s%s", f->path, *suffix) < PATH_MAX &&
		    exists(restore, path))
			return true;
	return find_database(f, path) && exists(restore, path);
}

/* A database precedes its journal in the list, so it has its action already. */
static int check_journal(const struct kept_restore *restore, const Kept__File *f, struct err *why)
{
	const Kept__File *database;
	char path[PATH_MAX];

	if (!find_database(f, path) || !exists(restore, path))
		return 0;
	database = kept_list_find(restore->list, path);
	if (database && (database->state == KEPT_SAME || database->action == KEPT_ROLL_BACK))
		return 0;
	return err_set(why, -ESTALE, "it could damage the newer database %s%s", basename(path),
		       database && database->has_sums && !restore->rolls_back
			       ? "; --roll-back would restore both"
			       : "");
}

/* Fails if a newer journal would stay beside @f, which is gone. */
static int check_database(const struct kept_restore *restore, const Kept__File *f, struct err *why)
{
	if (!S_ISREG(f->mode) || (restore->rolls_back && !restore->original_runs))
		return 0;
	for (const char *const *suffix = kept_journal_suffixes; *suffix; suffix++) {
		char path[PATH_MAX + NAME_MAX];
		const Kept__File *saved;
		_cleanup_fd_ int fd = -1;
		struct stat st;

		snprintf(path, sizeof(path), "%s%s", f->path, *suffix);
		saved = kept_list_find(restore->list, path);
		fd = kept_look_up(restore->tree, path, &st);
		if (fd >= 0 && S_ISREG(st.st_mode) && st.st_uid == f->uid &&
		    (!saved || kept_compare(restore, saved, fd, &st) != KEPT_SAME))
			return err_set(
				why, -ESTALE, "the journal %s could damage it; move that away%s",
				basename(path), restore->rolls_back ? "" : " or use --roll-back");
	}
	return 0;
}

/* A closed journal that has changed goes aside when its database comes back, and is then gone. */
static bool goes_aside(const struct kept_restore *restore, const Kept__File *f,
		       const struct stat *now)
{
	const Kept__File *database;
	char path[PATH_MAX];

	if (f->state == KEPT_SAME || f->uses & KEPT_HELD || !S_ISREG(f->mode) ||
	    !S_ISREG(now->st_mode) || !find_database(f, path))
		return false;
	database = kept_list_find(restore->list, path);
	return database && S_ISREG(database->mode) && database->uid == now->st_uid &&
	       (database->action == KEPT_ROLL_BACK || database->action == KEPT_PUT_BACK);
}

/* ------------------------------------------------------------------ actions */

const Kept__File *kept_find_other_name(const Kept__List *list, const Kept__File *f)
{
	for (size_t i = 0; f->state == KEPT_GONE && i < list->n_files; i++)
		if (list->files[i]->action == KEPT_USE && kept_is_same_file(list->files[i], f))
			return list->files[i];
	return NULL;
}

static int check_writable(const struct kept_restore *restore, const char *path, struct err *why)
{
	struct stat st;
	_cleanup_fd_ int dir = kept_look_up(restore->tree, path, &st);
	int r = dir;

	if (r >= 0 && syscall(SYS_faccessat2, dir, "", W_OK | X_OK, AT_EMPTY_PATH | AT_EACCESS) < 0)
		r = -errno;
	return r < 0 ? err_sys(why, r, "cannot write in %s", path) : 0;
}

/* Checks that the user can make @f again, with the directories that are gone. */
static int check_creation(const struct kept_restore *restore, const Kept__File *f, struct err *why)
{
	const Kept__File *nearest = NULL, *dir = f;

	if (S_ISREG(f->mode) && !f->has_sums && !kept_find_other_name(restore->list, f))
		return err_set(why, -ENODATA, "the checkpoint does not hold it (see --keep-files)");
	if (file_user_uid() && f->uid != file_user_uid())
		return err_set(why, -EPERM, "it belongs to user %u", f->uid);
	if (check_journal(restore, f, why) < 0)
		return -ESTALE;
	while (dir->path[1]) {
		dir = kept_list_parent(restore->list, dir);
		if (!dir || dir->state == KEPT_UNREACHABLE)
			return err_set(why, -EACCES, "its directory cannot be reached");
		if (dir->state == KEPT_REPLACED)
			return err_set(why, -EPERM,
				       "%s is now a link, a file or another user's directory",
				       dir->path);
		if (dir->state == KEPT_GONE && file_user_uid() && dir->uid != file_user_uid())
			return err_set(why, -EPERM, "the directory %s of user %u is missing",
				       dir->path, dir->uid);
		if (dir->state == KEPT_SAME && !nearest)
			nearest = dir;
	}
	return check_writable(restore, nearest ? nearest->path : "/", why);
}

static bool can_use_copy(const Kept__File *f)
{
	return kept_has_contents(f) && f->uses & KEPT_READS && !(f->uses & KEPT_WRITES);
}

/* Not even a job of root undoes an upgrade. */
static bool is_of_system(const Kept__File *f)
{
	return !f->uid && !(f->uses & KEPT_SCRATCH) &&
	       (kept_is_program(f) || system_trees_around(f->path));
}

/* The job would meet a file that differs from what it remembers. @remark says how. */
static enum kept_action mismatch(const struct kept_restore *restore, Kept__File *f,
				 enum kept_action action, bool can_roll_back, struct err *remark)
{
	const char *advice = can_roll_back ? "--roll-back gives the job its saved bytes, and " : "";
	const struct err cause = *remark;

	if (restore->overwrites || restore->was_parked) {
		f->has_differs = f->differs = true;
		err_set(remark, 0, "%s; it " KEPT_MISMATCH, cause.text);
		return action;
	}
	if (restore->original_runs)
		advice = "end the original job first, or else ";
	err_set(remark, 0, "%s; %s--overwrite goes on with the files as they are", cause.text,
		advice);
	return KEPT_REFUSE;
}

static enum kept_action give_up(const struct kept_restore *restore, Kept__File *f,
				struct err *remark)
{
	return f->uses & KEPT_HELD ? KEPT_REFUSE : mismatch(restore, f, KEPT_SKIP, false, remark);
}

static enum kept_action action_for_gone(const struct kept_restore *restore, Kept__File *f,
					struct err *remark)
{
	if (can_use_copy(f) && is_of_system(f))
		return KEPT_COPY;
	if (check_creation(restore, f, remark) == 0 && check_database(restore, f, remark) == 0)
		return KEPT_PUT_BACK;
	if (can_use_copy(f))
		return KEPT_COPY;
	err_wrap(remark, 0, "%s is gone and cannot be put back", f->path);
	return f->uses & KEPT_WATCHED ? KEPT_REFUSE : give_up(restore, f, remark);
}

/* The holder follows an open file whose name another has taken. */
static enum kept_action action_after_boot(const struct kept_restore *restore, const Kept__File *f,
					  struct err *remark)
{
	if (f->state != KEPT_GONE) {
		if (f->state != KEPT_REPLACED || !f->has_sums || f->uses & KEPT_HELD)
			return KEPT_SKIP;
		err_set(remark, 0,
			"another file has taken the name of its %s since its home's reboot; move "
			"that away",
			f->path);
		return KEPT_REFUSE;
	}
	if (check_creation(restore, f, remark) == 0)
		return KEPT_PUT_BACK;
	if (can_use_copy(f))
		return KEPT_COPY;
	err_wrap(remark, 0, "%s is gone since its home's reboot%s, and cannot be put back", f->path,
		 f->uses & KEPT_HELD ? "" : " (any file of that name lets the job go on)");
	return KEPT_REFUSE;
}

/* SQLite's index of a write-ahead log changes with every reader, and holds no data. */
static bool holds_data(const struct kept_restore *restore, const Kept__File *f)
{
	const char *end = strrchr(f->path, '-');

	return !end || strcmp(end, "-shm") != 0 || !is_part_of_database(restore, f);
}

/* The write tracker does not see who has changed these. */
static bool has_saved_rights(const Kept__File *f, const struct stat *now)
{
	return now->st_mode == f->mode && now->st_uid == f->uid && now->st_gid == f->gid;
}

static enum kept_action action_for_different(const struct kept_restore *restore, Kept__File *f,
					     const struct stat *now, struct err *remark)
{
	const bool is_written = S_ISREG(f->mode) && f->uses & (KEPT_WRITES | KEPT_OWN);
	const bool is_replaced = f->state == KEPT_REPLACED;
	bool can_roll_back;

	if (restore->is_sole_author && S_ISREG(f->mode) && f->uses & (KEPT_WRITES | KEPT_SCRATCH) &&
	    has_saved_rights(f, now) && check_creation(restore, f, NULL) == 0)
		return KEPT_ROLL_BACK;
	can_roll_back = is_written && check_creation(restore, f, remark) == 0;
	if (can_roll_back && (!S_ISREG(now->st_mode) || now->st_uid != f->uid)) {
		err_set(remark, 0, "the name leads to a file of another kind or user");
		can_roll_back = false;
	}
	if (can_roll_back && (restore->rolls_back || kept_is_own_semaphore(f))) {
		if (!restore->original_runs)
			return KEPT_ROLL_BACK;
		err_set(remark, 0,
			"cannot roll back %s while the original job runs; end that first", f->path);
		return KEPT_REFUSE;
	}
	if (can_use_copy(f) && (is_replaced || kept_is_program(f) || restore->rolls_back))
		return KEPT_COPY;
	if (restore->rolls_back && is_written) {
		err_wrap(remark, 0, CHANGED ", and cannot be rolled back", f->path);
		return give_up(restore, f, remark);
	}
	if (is_replaced) {
		const char *advice = "";

		if (can_roll_back)
			advice = "; to get the saved one, move it away or use --roll-back";
		else if (!f->has_sums && now->st_uid == f->uid && kept_looks_unchanged(f, now))
			advice = "; if that has the same contents, use --overwrite";
		err_set(remark, 0, REPLACED "%s", f->path, advice);
		return give_up(restore, f, remark);
	}
	*remark = (struct err){0};
	/* Every JVM changes this file, which holds only counters for its monitoring. */
	if ((strstr(f->path, "/hsperfdata_") && f->uses & KEPT_MAPS &&
	     (uint64_t)now->st_size == f->size) ||
	    !holds_data(restore, f))
		return KEPT_USE;
	err_set(remark, 0, CHANGED, f->path);
	/* criu compares the size and build ID of a program that is skipped. */
	return mismatch(restore, f, kept_is_program(f) ? KEPT_SKIP : KEPT_USE,
			can_roll_back || can_use_copy(f), remark);
}

/* True if another user has taken a name that the job does not hold, but may use again. */
static bool is_planted(const Kept__List *list, const Kept__File *f, const struct stat *now)
{
	const Kept__File *dir = kept_list_parent(list, f);

	return f->state == KEPT_REPLACED && !kept_is_trusted_owner(f, now->st_uid) &&
	       !(f->uses & KEPT_HELD) &&
	       (f->uses & (KEPT_SCRATCH | KEPT_WATCHED) ||
		(!f->uses && dir && dir->mode & S_IWOTH));
}

static enum kept_action choose_action(const struct kept_restore *restore, Kept__File *f,
				      const struct stat *now, struct err *remark)
{
	if (f->uses & KEPT_FOREIGN && f->uses & KEPT_OVERWRITES && restore->rolls_back)
		err_set(remark, 0,
			"%.300s is no file of home and is not rolled back, so it " KEPT_MISMATCH,
			f->path);
	if (is_planted(restore->list, f, now)) {
		err_set(remark, 0, "the job's %s now belongs to user %u; have it removed", f->path,
			now->st_uid);
		return KEPT_REFUSE;
	}
	if (restore->original_runs && kept_is_own_semaphore(f)) {
		err_set(remark, 0,
			"cannot restore its semaphores while the original job runs; end that "
			"first");
		return KEPT_REFUSE;
	}
	if (!f->uses || f->state == KEPT_UNREACHABLE ||
	    (f->uses & KEPT_OUTPUT && !restore->keeps_output))
		return KEPT_SKIP;
	if (f->state == KEPT_SAME || f->state == KEPT_GROWN)
		return KEPT_USE;
	if (restore->was_parked && restore->has_booted && kept_is_volatile(f->path) &&
	    (f->state == KEPT_GONE || !kept_is_program(f)) &&
	    !(f->uses & (KEPT_OF_NODE | KEPT_INIT)))
		return action_after_boot(restore, f, remark);
	if (restore->was_parked && !kept_is_program(f))
		return KEPT_SKIP;
	/* The user must never get mosix-init as a named file; see ckpt/files/former_init.h. */
	if (restore->was_parked || f->uses & (KEPT_OF_NODE | KEPT_INIT))
		return can_use_copy(f) ? KEPT_COPY : KEPT_SKIP;
	if (f->state == KEPT_GONE)
		return action_for_gone(restore, f, remark);
	return action_for_different(restore, f, now, remark);
}

static int plan_file(const struct kept_restore *restore, int root, Kept__File *f)
{
	struct err remark = {0};
	struct stat now = {0};
	/* The holder looks after the other files of a parked job. */
	const int state = restore->was_parked && !restore->has_booted && !kept_is_program(f)
				  ? KEPT_UNREACHABLE
				  : find_state(restore, root, f, &now);

	if (state < 0) {
		f->state = KEPT_UNREACHABLE;
		err_sys(&remark, state, "cannot compare %s with the checkpoint", f->path);
		f->action = give_up(restore, f, &remark);
	} else {
		f->state = (uint32_t)state;
		if (goes_aside(restore, f, &now))
			f->state = KEPT_GONE;
		f->action = choose_action(restore, f, &now, &remark);
	}
	f->new_inode = file_inode(now.st_ino);
	if (f->action == KEPT_COPY && !(f->uses & KEPT_INIT))
		err_set(&remark, 0, "%s %s, so the job uses its copy from the checkpoint", f->path,
			f->state == KEPT_GONE ? "is gone" : "has changed");
	for (Kept__File *dir = f; f->action == KEPT_PUT_BACK && dir && dir->state == KEPT_GONE;
	     dir = kept_list_parent(restore->list, dir))
		dir->action = KEPT_PUT_BACK;
	free(f->remark);
	f->remark = *remark.text ? strdup(remark.text) : NULL;
	return *remark.text && !f->remark ? -ENOMEM : kept_pulse(restore);
}

static int plan_files(const struct kept_restore *restore)
{
	_cleanup_fd_ int node = open("/", O_PATH | O_CLOEXEC);
	int r = node < 0 ? -errno : 0;

	for (size_t i = 0; r == 0 && i < restore->list->n_files; i++) {
		Kept__File *f = restore->list->files[i];

		r = plan_file(restore, f->uses & KEPT_OF_NODE ? node : restore->tree, f);
	}
	/* The other name of a file may have come later in the list. */
	for (size_t i = 0; r == 0 && i < restore->list->n_files; i++) {
		Kept__File *f = restore->list->files[i];

		if (f->action == KEPT_REFUSE && kept_find_other_name(restore->list, f))
			r = plan_file(restore, restore->tree, f);
	}
	return r;
}

/* True if the file that now has the name of @f comes back under the name that it had. */
static bool is_saved_inode(const Kept__List *list, const Kept__File *f)
{
	for (size_t i = 0; f->state != KEPT_CHANGED && i < list->n_files; i++) {
		const Kept__File *other = list->files[i];

		if (other->inode == f->new_inode && other->device == f->device &&
		    (other->action == KEPT_PUT_BACK || other->action == KEPT_ROLL_BACK))
			return true;
	}
	return f->state == KEPT_CHANGED;
}

/* True if the plan rolls back only what the user has asked for, or the job alone has changed. */
static bool is_plan_allowed(const struct kept_restore *restore)
{
	struct packer files = {0};
	bool is_allowed;

	for (size_t i = 0; i < restore->list->n_files; i++) {
		const Kept__File *f = restore->list->files[i];

		if (f->action != KEPT_ROLL_BACK || kept_is_own_semaphore(f) ||
		    (restore->rolls_back && f->uses & (KEPT_WRITES | KEPT_OWN)))
			continue;
		witness_pack_file(&files, &(struct witness_file){WITNESS_TO_CHECK,
								 is_saved_inode(restore->list, f),
								 f->path});
	}
	is_allowed = !files.failed && (!files.len || restore->is_sole_author(restore->arg, &files));
	free(files.data);
	return is_allowed;
}

int kept_plan(const struct kept_restore *restore)
{
	struct kept_restore cautious = *restore;

	if (restore->is_sole_author && !restore->original_runs && !restore->was_parked &&
	    (restore->rolls_back || !restore->overwrites)) {
		const int r = plan_files(restore);

		if (r < 0 || is_plan_allowed(restore))
			return r;
	}
	cautious.is_sole_author = NULL;
	return plan_files(&cautious);
}

bool kept_plan_remakes(const Kept__List *list, const char *path)
{
	const Kept__File *f = list ? kept_list_find(list, path) : NULL;

	return f && (f->action == KEPT_PUT_BACK || f->action == KEPT_ROLL_BACK);
}
