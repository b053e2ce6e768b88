/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl leave: takes this machine out of its cluster for good, and removes what made it a node.
 */
#include "cli/ctl/setup/leave.h"
#include "cli/ctl/cluster_jobs.h"
#include "cli/human.h"
#include "cli/node_list.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#define FSTAB_MAX (1 << 20)
#define OLD_MAX 1000u

static int fail(int r, const char *text)
{
	struct err e;

	return ctl_fail(CTL_FAILED, (err_set(&e, r, "%s", text), &e));
}

/* ------------------------------------------------------------------ /mfs */

/* Finds a whole line of @text; NULL if there is none. */
static char *find_line(char *text, const char *line)
{
	char *p = strstr(text, line);

	while (p && p > text && p[-1] != '\n')
		p = strstr(p + 1, line);
	return p;
}

/* Removes the line that setup_mfs() has added; other lines are the administrator's. */
static int clean_fstab(bool *ret_changed, struct err *e)
{
	static const char line[] = SETUP_FSTAB_LINE "\n";
	_cleanup_free_ char *text = NULL;
	char *found;

	if (file_read_at(AT_FDCWD, "/etc/fstab", FSTAB_MAX, &text, NULL) < 0)
		return 0;
	found = find_line(text, line);
	if (!found)
		return 0;
	memmove(found, found + sizeof(line) - 1, strlen(found + sizeof(line) - 1) + 1);
	*ret_changed = true;
	return setup_replace_file("/etc/fstab", text, e);
}

/* Unmounts /mfs wherever it is mounted, but not mosixd's own mount below /run/mosix. */
static int unmount_all(bool force, struct err *e)
{
	FILE *f = setmntent("/proc/self/mounts", "re");
	const struct mntent *m;
	int r = 0;

	while (f && r == 0 && (m = getmntent(f))) {
		if (strcmp(m->mnt_type, "fuse.mfs") != 0 ||
		    !strncmp(m->mnt_dir, CONF_RUN "/", strlen(CONF_RUN "/")))
			continue;
		if (umount2(m->mnt_dir, force ? MNT_DETACH : 0) == 0)
			continue;
		r = err_sys(e, -errno,
			    "cannot unmount %s: end the programs that use it ('fuser -vm %s' lists "
			    "them), or use --force",
			    m->mnt_dir, m->mnt_dir);
	}
	if (f)
		endmntent(f);
	return r;
}

static int remove_mfs(struct setup *s)
{
	static const char *const reload[] = {"systemctl", "daemon-reload", NULL};
	bool changed = false;
	struct err e;
	int r;

	r = unmount_all(s->ctl->force, &e);
	if (r == 0)
		r = clean_fstab(&changed, &e);
	if (r < 0)
		return ctl_fail(CTL_FAILED, &e);
	if (changed)
		(void)run_succeeds(reload);
	setup_note(s, "/mfs", true, "unmounted%s", changed ? ", and out of /etc/fstab" : "");
	return 0;
}

/* ------------------------------------------------------------------ the other nodes */

/* Has all other nodes drop the one with that number as soon as it is gone. How many will not, with
 * the reason of one of them in @e. */
static unsigned int tell_others(struct setup *s, const Mosix__Reply *nodes, uint32_t number,
				struct err *e)
{
	Mosix__Request q = MOSIX__REQUEST__INIT;
	unsigned int told = 0, kept = 0;
	char name[16];

	q.has_op = q.has_value = true;
	q.op = MOSIX__REQUEST_OP__OP_FORGET;
	q.value = number;
	q.node = name;
	for (size_t i = 0; i < nodes->n_nodes; i++) {
		Mosix__Reply *m = NULL;

		if (!ctl_can_answer(nodes->nodes[i]) || nodes->nodes[i]->node == number)
			continue;
		snprintf(name, sizeof(name), "%u", nodes->nodes[i]->node);
		if (client_ask(s->ctl->chan, &q, NULL, NULL, &m, e) == 0)
			told++;
		else
			kept++;
		msg_free(m);
	}
	if (told)
		setup_note(s, "nodes", true, "%u other%s forget%s it", told, told == 1 ? "" : "s",
			   told == 1 ? "s" : "");
	return kept;
}

/* A node that is gone cannot say so itself. */
static int leave_other(struct setup *s, const char *text)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	const Mosix__NodeRow *row;
	struct err e, why = {0};
	unsigned int kept;
	int r;

	r = ctl_ask_op(s->ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	row = node_find(nodes, text);
	if (!row)
		return ctl_fail(CTL_FAILED,
				(err_set(&e, -ENOENT, "there is no node %s", text), &e));
	if (ctl_can_answer(row))
		return ctl_fail(
			CTL_FAILED,
			(err_set(&e, -EBUSY, "%s is alive: type 'mosixctl leave' there", text),
			 &e));
	kept = tell_others(s, nodes, row->node, &why);
	if (!kept)
		return 0;
	return ctl_fail(CTL_FAILED,
			(err_set(&e, -EBUSY, "%u node%s still list%s %s: %s", kept,
				 kept == 1 ? "" : "s", kept == 1 ? "s" : "", text, why.text),
			 &e));
}

/* ------------------------------------------------------------------ the daemon */

/* After the second answer the daemon has carried out the signal, which it had before. */
static void say_farewell(struct setup *s)
{
	static const char *const leave[] = {"systemctl",        "kill",   "-s", "PWR",
					    "--kill-whom=main", "mosixd", NULL};

	if (!run_succeeds(leave))
		return;
	for (int i = 0; i < 2; i++) {
		Mosix__Reply *m = NULL;

		if (!ctl_ask_op(s->ctl, MOSIX__REQUEST_OP__OP_STATUS, &m))
			msg_free(m);
	}
}

/* Jobs and file systems outlive the daemon: here they end, too. */
static int stop_service(struct setup *s)
{
	static const char *const disable[] = {"systemctl", "disable", "--now", "mosixd", NULL};
	static const char *const end[] = {"systemctl", "kill", "-s", "KILL", "mosixd", NULL};

	if (!run_succeeds(disable))
		return fail(-EIO,
			    "'systemctl disable --now mosixd' failed; 'systemctl restart mosixd' "
			    "takes this machine back into the cluster");
	(void)run_succeeds(end);
	(void)umount2(CONF_MFS_MOUNT, MNT_DETACH);
	leave_jobs_forget();
	setup_note(s, "service", true, "mosixd is stopped, and will not start at boot");
	return 0;
}

/* ------------------------------------------------------------------ files */

static int remove_file(const char *path, struct err *e)
{
	return unlink(path) < 0 && errno != ENOENT ? err_sys(e, -errno, "cannot remove %s", path)
						   : 0;
}

/* Renames a file to the first of FILE.old, FILE.old2, … that is not there. */
static int rename_to_old(const char *path, char *ret, size_t size)
{
	snprintf(ret, size, "%s.old", path);
	for (unsigned int i = 2; i <= OLD_MAX; i++) {
		if (renameat2(AT_FDCWD, path, AT_FDCWD, ret, RENAME_NOREPLACE) == 0)
			return 0;
		if (errno != EEXIST)
			return -errno;
		snprintf(ret, size, "%s.old%u", path, i);
	}
	return -EEXIST;
}

/* Another cluster would take the old map for its own. mosixd does not start without a map that its
 * configuration names. */
static int put_map_away(struct setup *s, struct err *e)
{
	char old[sizeof(s->conf.map_path) + 16];
	int r = rename_to_old(s->conf.map_path, old, sizeof(old));

	if (r < 0 && r != -ENOENT)
		return err_sys(e, r, "cannot rename %s", s->conf.map_path);
	if (r == 0)
		setup_note(s, "map", true,
			   "renamed to %s; if it is on other nodes, too, remove this machine from "
			   "it there and type 'systemctl reload mosixd'",
			   old);
	return conf_file_unset(CONF_FILE, "node", "map", e);
}

/* Takes back the settings that may be different in another cluster. */
static int clean_settings(struct err *e)
{
	int r = conf_file_unset(CONF_FILE, "cluster", "seeds", e);

	if (r == 0)
		r = conf_file_take_back(CONF_FILE, "node", "port", e);
	return r ? r : conf_file_take_back(CONF_FILE, "cluster", "grace", e);
}

static int clean_files(struct setup *s)
{
	struct err e;
	int r;

	/* First, as the drain is in it: should the rest fail, this machine may stay after all. */
	r = remove_file(CONF_STATE "/controls", &e);
	if (r == 0)
		r = clean_settings(&e);
	if (r == 0)
		r = remove_file(SETUP_NODE_FILE, &e);
	if (r == 0)
		r = put_map_away(s, &e);
	/* Last: as long as it is there, the command can be repeated. */
	if (r == 0)
		r = remove_file(s->conf.key_path, &e);
	if (r < 0)
		return ctl_fail(CTL_FAILED, &e);
	setup_note(s, "key", true, "removed: %s", s->conf.key_path);
	return 0;
}

/* ------------------------------------------------------------------ the command */

static bool is_active(void)
{
	static const char *const argv[] = {"systemctl", "is-active", "mosixd", NULL};

	return run_succeeds(argv);
}

static const Mosix__NodeRow *self_of(const Mosix__Reply *nodes)
{
	for (size_t i = 0; i < nodes->n_nodes; i++)
		if (nodes->nodes[i]->self)
			return nodes->nodes[i];
	return NULL;
}

/* Says good-bye, once nothing is in the way any more. */
static int leave_others(const struct leaving *l)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	struct err e = {0};
	unsigned int kept;
	/* Others may have come since the jobs began to leave. */
	int r = ctl_ask_op(l->s->ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);

	if (r)
		return r;
	kept = tell_others(l->s, nodes, l->self->node, &e);
	if (kept)
		setup_note(l->s, "nodes", false, "%u still list%s it: %s", kept,
			   kept == 1 ? "s" : "", e.text);
	say_farewell(l->s);
	return 0;
}

static int leave_with_daemon(struct setup *s)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	struct leaving l = {.s = s};
	int r = ctl_ask_op(s->ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);

	if (r)
		return r;
	l.nodes = nodes;
	l.self = self_of(nodes);
	if (!l.self)
		return fail(-EPROTO, "mosixd does not say which node this is");
	r = leave_jobs(&l);
	if (!r)
		r = remove_mfs(s);
	if (!r)
		r = leave_others(&l);
	if (!r)
		r = stop_service(s);
	if (r)
		leave_jobs_undo(&l);
	return r;
}

static int leave_without_daemon(struct setup *s)
{
	int r = leave_jobs_unasked(s);

	if (r)
		return r;
	setup_note(s, "nodes", false,
		   "mosixd does not run, so that the others are not told: 'mosixctl leave NODE' on "
		   "one of them does that");
	r = remove_mfs(s);
	return r ? r : stop_service(s);
}

static int leave(struct setup *s)
{
	int r = is_active() ? leave_with_daemon(s) : leave_without_daemon(s);

	return r ? r : clean_files(s);
}

int ctl_leave(struct ctl *ctl)
{
	struct setup s;
	int r;

	if (ctl->argc > 1)
		return ctl_usage("leave takes one node at most");
	r = setup_begin(&s, ctl);
	if (!r && ctl->argc)
		r = leave_other(&s, ctl->argv[0]);
	else if (!r && access(s.conf.key_path, F_OK) < 0)
		setup_note(&s, "key", false, "this machine is in no cluster: there is no %s",
			   s.conf.key_path);
	else if (!r)
		r = leave(&s);
	if (!r)
		r = setup_end(&s, json_object());
	json_decref(s.steps);
	return r;
}
