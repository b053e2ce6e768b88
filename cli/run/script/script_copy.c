/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores a script in a directory that is named after its contents; see script_copy.h. */
#include "cli/run/script/script_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "cli/run/command/find_program.h"
#include "cli/run/script/script_list.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/hash.h"

/* Returns the index of the script in o->argv, or -1. */
static int find_word(const struct run_opts *o)
{
	for (int i = 0; i < o->argc; i++) {
		if (*o->copy_script ? !strcmp(o->argv[i], o->copy_script)
				    : (i || strchr(o->argv[0], '/')) && script_is_text(o->argv[i]))
			return i;
	}
	return -1;
}

static int make_directory(uint64_t hash, char **ret, struct err *e)
{
	const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
	const bool has_state = state && *state == '/';
	_cleanup_free_ char *path = NULL;
	int r;

	if (!has_state && (!home || *home != '/'))
		return err_set(e, -ENOENT, "--copy-script needs a place for the copy; set HOME");
	if (asprintf(&path, "%s%s/mosix/scripts/%016" PRIx64, has_state ? state : home,
		     has_state ? "" : "/.local/state", hash) < 0) {
		path = NULL;
		return err_sys(e, -ENOMEM, "cannot copy the script");
	}
	r = mkdir_p(path, 0700);
	if (r < 0)
		return err_sys(e, r, "cannot make %s for the copy of the script", path);
	*ret = steal_ptr(path);
	return 0;
}

/* Never replaces a copy, because another job may have it open. */
static int store(const char *path, const char *data, size_t len, mode_t mode, struct err *e)
{
	_cleanup_free_ char *present = NULL;
	size_t present_len = 0;
	int r = access(path, F_OK) == 0 ? -EEXIST : file_create_at(AT_FDCWD, path, data, len, mode);

	if (r != -EEXIST)
		return r < 0 ? err_sys(e, r, "cannot copy the script to %s", path) : 0;
	r = file_read_at(AT_FDCWD, path, SCRIPT_BYTES_MAX, &present, &present_len);
	if (r < 0)
		return err_sys(e, r, "cannot read %s", path);
	if (present_len != len || memcmp(present, data, len) != 0)
		return err_set(e, -EEXIST, "%s is no longer a copy of the script; remove it", path);
	return 0;
}

int script_copy(struct run_opts *o, struct err *e)
{
	static char copy[PATH_MAX];
	_cleanup_free_ char *data = NULL, *directory = NULL;
	const int index = o->restore ? -1 : find_word(o);
	char program[PATH_MAX] = "";
	const char *source;
	mode_t mode;
	size_t len;
	int r;

	if (index < 0 && *o->copy_script)
		return err_set(e, -ENOENT, "--copy-script: '%s' is no word of the command",
			       o->copy_script);
	if (index < 0)
		return err_set(e, -ENOENT,
			       "the command names no script; write --copy-script=FILE for the word "
			       "that is to be copied");
	if (index == 0)
		find_program(o->argv[0], program);
	source = *program ? program : o->argv[index];
	r = file_read_at(AT_FDCWD, source, SCRIPT_BYTES_MAX, &data, &len);
	if (r < 0)
		return err_sys(e, r, "cannot copy %s", source);
	mode = access(source, X_OK) == 0 ? 0500 : 0400;
	r = make_directory(hash_more(HASH_START + mode, data, len), &directory, e);
	if (r < 0)
		return r;
	if (snprintf(copy, sizeof(copy), "%s/%s", directory, basename(source)) >= PATH_MAX)
		return err_sys(e, -ENAMETOOLONG, "cannot copy %s", source);
	r = store(copy, data, len, mode, e);
	if (r == 0)
		o->argv[index] = copy;
	return r;
}
