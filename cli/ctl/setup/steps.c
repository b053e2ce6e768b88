/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps that mosixctl init and join share: key, seeds, node number, service and /mfs. See
 * setup.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define FSTAB "/etc/fstab"
#define MOUNT_SECONDS 15

/* ------------------------------------------------------------------ start, notes and end */

int setup_begin(struct setup *s, struct ctl *ctl)
{
	struct err e;
	int r;

	*s = (struct setup){.ctl = ctl, .steps = json_array()};
	if (geteuid() != 0)
		return ctl_error("only root can do this: try again with sudo");
	conf_init(&s->conf);
	r = conf_load(&s->conf, CONF_FILE, &e);
	return r < 0 && r != -ENOENT ? ctl_fail(CTL_FAILED, &e) : 0;
}

void setup_note(struct setup *s, const char *step, bool changed, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	json_t *o = json_object();
	va_list ap;

	va_start(ap, fmt);
	text = human_vsafe(fmt, ap);
	va_end(ap);
	s->changed |= changed;
	json_object_set_new(o, "step", ctl_json_str(step));
	json_object_set_new(o, "changed", json_boolean(changed));
	json_object_set_new(o, "text", ctl_json_str(text));
	json_array_append_new(s->steps, o);
	if (s->ctl->json || s->ctl->quiet)
		return;
	printf("%-8s %s\n", step, text ? text : "");
	fflush(stdout);
}

int setup_end(struct setup *s, json_t *o)
{
	json_object_set_new(o, "changed", json_boolean(s->changed));
	json_object_set_new(o, "steps", s->steps);
	s->steps = NULL;
	if (s->ctl->json)
		return ctl_json_print(o);
	json_decref(o);
	return CTL_OK;
}

/* ------------------------------------------------------------------ key */

static int write_key(const char *path, const struct letter *l, struct err *e)
{
	char text[2 * KEY_SIZE + 1];
	int r;

	letter_key_text(l, text);
	text[2 * KEY_SIZE] = '\n';
	r = file_replace_at(AT_FDCWD, path, text, sizeof(text), 0600);
	explicit_bzero(text, sizeof(text));
	return r < 0 ? err_sys(e, r, "cannot write the cluster key %s", path) : 0;
}

/* Creates the configuration directory. Call it before writing a file there. */
static int make_conf_dir(struct err *e)
{
	int r = mkdir_p(CONF_DIR, 0755);

	return r < 0 ? err_sys(e, r, "cannot create %s", CONF_DIR) : 0;
}

static int make_key(struct setup *s, const struct letter *l, struct err *e)
{
	int r = make_conf_dir(e);

	if (r < 0)
		return r;
	r = l ? write_key(s->conf.key_path, l, e) : key_create(s->conf.key_path, e);
	if (r < 0)
		return r;
	/* A stored node number belongs to an earlier cluster. */
	(void)unlink(SETUP_NODE_FILE);
	s->restart = true;
	setup_note(s, "key", true, "%s %s", l ? "received:" : "new:", s->conf.key_path);
	return 0;
}

/*
 * Returns 0 if a key exists and matches @l (if given), -ENOENT if there is no key, or another
 * negative errno with @e.
 */
static int compare_key(const struct setup *s, const struct letter *l, struct err *e)
{
	const char *path = s->conf.key_path;
	uint8_t key[KEY_SIZE];
	bool same;
	int r;

	r = key_load(path, key, e);
	if (r < 0)
		return r;
	same = !l || !memcmp(key, l->key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	if (same)
		return 0;
	return err_set(e, -EEXIST,
		       "this machine is in another cluster, whose key is %s: run 'mosixctl leave', "
		       "then join again",
		       path);
}

int setup_check_key(const struct setup *s, const struct letter *l)
{
	struct err e;
	int r = compare_key(s, l, &e);

	return r < 0 && r != -ENOENT ? ctl_fail(CTL_FAILED, &e) : 0;
}

int setup_key(struct setup *s, const struct letter *l)
{
	struct err e;
	int r = compare_key(s, l, &e);

	if (r == -ENOENT)
		return make_key(s, l, &e) < 0 ? ctl_fail(CTL_FAILED, &e) : 0;
	if (r < 0)
		return ctl_fail(CTL_FAILED, &e);
	setup_note(s, "key", false, "kept: %s", s->conf.key_path);
	return 0;
}

/* ------------------------------------------------------------------ seeds and node number */

int setup_seeds(struct setup *s, const char *seeds)
{
	struct err e;

	if (s->conf.seed_count) {
		setup_note(s, "seeds", false, "kept, in %s", CONF_FILE);
		return 0;
	}
	if (make_conf_dir(&e) < 0 || conf_file_set(CONF_FILE, "cluster", "seeds", seeds, &e) < 0 ||
	    conf_load(&s->conf, CONF_FILE, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	s->restart = true;
	setup_note(s, "seeds", true, "%s, in %s", seeds, CONF_FILE);
	return 0;
}

int setup_number(struct setup *s, uint32_t number)
{
	char text[32];
	struct err e;
	int r;

	if (!number || s->conf.node || access(SETUP_NODE_FILE, F_OK) == 0)
		return 0;
	/* Write 0 as the node's identity; mosixd draws a random one. */
	snprintf(text, sizeof(text), "%u 0\n", number);
	r = mkdir_p(CONF_STATE, 0700);
	if (r == 0)
		r = file_replace_at(AT_FDCWD, SETUP_NODE_FILE, text, strlen(text), 0600);
	if (r < 0)
		return ctl_fail(CTL_FAILED,
				(err_sys(&e, r, "cannot write %s", SETUP_NODE_FILE), &e));
	return 0;
}

/* ------------------------------------------------------------------ service */

static int systemctl(const char *verb, struct err *e)
{
	const char *const argv[] = {"systemctl", verb, "mosixd", NULL};
	_cleanup_(run_done) struct program_result r;
	int ret = run_program(argv, true, &r);

	if (ret < 0)
		return err_sys(e, ret, "cannot run systemctl");
	if (r.status == 127)
		return err_set(e, -ENOENT,
			       "cannot find systemctl: start mosixd yourself, now "
			       "and at each boot");
	if (r.status == 0)
		return 0;
	r.output[strcspn(r.output, "\n")] = '\0';
	return err_set(e, -EIO, "'systemctl %s mosixd' failed: %s", verb, r.output);
}

/* Replaces @e by mosixd's last status text, which says more than systemctl's error. */
static void explain_start_failure(struct err *e)
{
	const char *const argv[] = {"systemctl", "show",   "-p", "StatusText",
				    "--value",   "mosixd", NULL};
	_cleanup_(run_done) struct program_result r;

	if (run_program(argv, true, &r) < 0 || r.status != 0 || r.output[0] == '\n')
		return;
	r.output[strcspn(r.output, "\n")] = '\0';
	err_set(e, -EIO, "mosixd failed to start: %s", r.output);
}

int setup_service(struct setup *s)
{
	static const char *const enabled_argv[] = {"systemctl", "is-enabled", "mosixd", NULL};
	static const char *const active_argv[] = {"systemctl", "is-active", "mosixd", NULL};
	bool enabled = run_succeeds(enabled_argv), active = run_succeeds(active_argv);
	struct err e;

	if (!enabled && systemctl("enable", &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	if ((!active || s->restart) && systemctl("restart", &e) < 0) {
		explain_start_failure(&e);
		return ctl_fail(CTL_FAILED, &e);
	}
	if (active && !s->restart)
		setup_note(s, "service", !enabled, "mosixd runs%s",
			   enabled ? "" : ", and will start at each boot");
	else
		setup_note(s, "service", true, "mosixd %s, and will start at each boot",
			   active ? "was restarted" : "runs");
	s->restart = false;
	return 0;
}

/* ------------------------------------------------------------------ /mfs */

/*
 * Finds the first entry in @file that has the type @type or, if @type is NULL, the mount point
 * @dir. Returns false if there is none.
 */
static bool find_mount(const char *file, const char *type, const char *dir, char ret_dir[256])
{
	FILE *f = setmntent(file, "re");
	const struct mntent *m;
	bool found = false;

	while (f && !found && (m = getmntent(f))) {
		found = type ? !strcmp(m->mnt_type, type) : !strcmp(m->mnt_dir, dir);
		if (found && ret_dir)
			snprintf(ret_dir, 256, "%s", m->mnt_dir);
	}
	if (f)
		endmntent(f);
	return found;
}

static int add_fstab_line(struct err *e)
{
	_cleanup_fd_ int fd = open(FSTAB, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	static const char line[] = "\n" SETUP_FSTAB_LINE "\n";
	bool fresh_line = true;
	struct stat st;
	char last;
	int r;

	if (fd < 0 || fstat(fd, &st) < 0)
		return err_sys(e, -errno, "cannot open %s", FSTAB);
	if (st.st_size > 0 && pread(fd, &last, 1, st.st_size - 1) == 1)
		fresh_line = last == '\n';
	r = fd_write_full(fd, line + fresh_line, sizeof(line) - 1 - fresh_line);
	if (r == 0)
		return 0;
	/* Remove a partly written line, which would later be taken for the administrator's. */
	if (ftruncate(fd, st.st_size) < 0)
		return err_sys(e, -errno, "cannot remove a partly written line at the end of %s",
			       FSTAB);
	return err_sys(e, r, "cannot write %s", FSTAB);
}

/* Mounts @dir, with retries: mosixd's file system is ready a moment after mosixd itself. */
static int mount_dir(const char *dir, struct err *e)
{
	const char *const argv[] = {"mount", "--mkdir", dir, NULL};
	time_t end = time(NULL) + MOUNT_SECONDS;

	for (;;) {
		_cleanup_(run_done) struct program_result r;
		int ret = run_program(argv, true, &r);

		if (ret < 0)
			return err_sys(e, ret, "cannot run mount");
		if (!r.output)
			return err_set(e, -ENOENT, "cannot mount %s: the mount program is missing",
				       dir);
		if (r.status == 0)
			return 0;
		if (time(NULL) >= end) {
			r.output[strcspn(r.output, "\n")] = '\0';
			return err_set(e, -EIO, "cannot mount %s: %s", dir, r.output);
		}
		usleep(100 * 1000);
	}
}

/*
 * Enables remote-fs.target, without which network file systems are not mounted at boot. It is
 * usually enabled already.
 */
static int want_remote_mounts(struct err *e)
{
	static const char *const ask[] = {"systemctl", "is-enabled", "remote-fs.target", NULL};
	static const char *const enable[] = {"systemctl", "enable", "remote-fs.target", NULL};

	if (run_succeeds(ask) || run_succeeds(enable))
		return 0;
	return err_set(e, -EIO,
		       "'systemctl enable remote-fs.target' failed: without it /mfs would "
		       "not be mounted at boot");
}

static int add_boot_mount(struct err *e)
{
	static const char *const reload[] = {"systemctl", "daemon-reload", NULL};
	int r = add_fstab_line(e);

	if (r < 0)
		return r;
	(void)run_succeeds(reload);
	return want_remote_mounts(e);
}

int setup_mfs(struct setup *s)
{
	char dir[256] = "/mfs";
	bool listed = find_mount(FSTAB, "mfs", NULL, dir);
	struct err e;

	if (!listed && find_mount(FSTAB, NULL, dir, NULL)) {
		setup_note(s, "/mfs", false,
			   "skipped: " FSTAB " mounts something else there; 'mount -t mfs mosix "
			   "DIRECTORY' shows the nodes' files elsewhere");
		return 0;
	}
	if (!listed && add_boot_mount(&e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	if (find_mount("/proc/self/mounts", NULL, dir, NULL)) {
		setup_note(s, "/mfs", !listed, "%s is mounted%s", dir,
			   listed ? "" : ", and will be after each boot");
		return 0;
	}
	if (mount_dir(dir, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	setup_note(s, "/mfs", true, "%s is mounted%s", dir,
		   listed ? " by its line in " FSTAB : ", and will be after each boot");
	return 0;
}
