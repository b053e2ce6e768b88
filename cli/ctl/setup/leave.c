/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl leave: takes this machine out of its cluster for good and undoes its setup, or makes the
 * cluster forget a dead node. leave_jobs.c deals with the jobs.
 */
#include "cli/ctl/setup/leave.h"

#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "ckpt/process/program_paths.h"
#include "cli/base/node_list.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/cluster_jobs.h"
#include "cli/ctl/setup/commands.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"

#define FSTAB_MAX (1 << 20)
#define OLD_MAX 1000u

/* ------------------------------------------------------------------ /mfs */

/* Returns the place where @line is a whole line of @text, or NULL. */
static char *find_line(char *text, const char *line)
{
	char *p = strstr(text, line);

	while (p && p > text && p[-1] != '\n')
		p = strstr(p + 1, line);
	return p;
}

/* Removes the line that setup_mfs() added. All other lines belong to the administrator. */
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
		if (strcmp(m->mnt_type, MOUNT_TYPE_MFS) != 0 ||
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
	setup_note(s, "/mfs", true, "unmounted%s", changed ? ", and removed from /etc/fstab" : "");
	return 0;
}

/* ------------------------------------------------------------------ the other nodes */

/*
 * Tells all other nodes to forget node @number as soon as it is gone. Returns how many refused or
 * failed, with the reason of one of them in @e.
 */
static unsigned int ask_nodes_to_forget(struct setup *s, const Mosix__Reply *nodes, uint32_t number,
					struct err *e)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_FORGET);
	unsigned int told = 0, kept = 0;
	char name[16];

	q.has_value = true;
	q.value = number;
	q.node = name;
	for (size_t i = 0; i < nodes->n_nodes; i++) {
		Mosix__Reply *m = NULL;

		if (!node_can_answer(nodes->nodes[i]) || nodes->nodes[i]->node == number)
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

/* Makes the cluster forget another node, which is gone and cannot announce that itself. */
static int forget_dead_node(struct setup *s, const char *text)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	const Mosix__NodeRow *row;
	struct err why = {0};
	unsigned int kept;
	int r;

	r = ctl_ask_op(s->ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	row = node_find(nodes, text);
	if (!row)
		return ctl_error("there is no node %s", text);
	if (node_can_answer(row))
		return ctl_error("%s is alive: run 'mosixctl leave' there", text);
	kept = ask_nodes_to_forget(s, nodes, row->node, &why);
	if (!kept)
		return 0;
	return ctl_error("%u node%s still list%s %s: %s", kept, kept == 1 ? "" : "s",
			 kept == 1 ? "s" : "", text, why.text);
}

/* ------------------------------------------------------------------ the daemon */

/*
 * Sends SIGPWR, on which mosixd tells the other nodes that it leaves. Then waits for two replies:
 * by the second, the daemon has handled the signal.
 */
static void signal_leaving(struct setup *s)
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

/*
 * Stops and disables mosixd. Also kills the jobs and file-system processes, which would outlive it,
 * and removes the gateway of jobs.
 */
static int stop_service(struct setup *s)
{
	static const char *const disable[] = {"systemctl", "disable", "--now", "mosixd", NULL};
	static const char *const end[] = {"systemctl", "kill",       "-s", "KILL",
					  "mosixd",    "mosix-jobs", NULL};
	static const char *const stop[] = {"systemctl", "stop", "mosix-jobs", NULL};
	char gateway[PATH_MAX];

	if (!run_succeeds(disable))
		return ctl_error(
			"'systemctl disable --now mosixd' failed; 'systemctl restart mosixd' "
			"takes this machine back into the cluster");
	(void)run_succeeds(end);
	(void)run_succeeds(stop);
	snprintf(gateway, sizeof(gateway), "%s/mosix-gateway", libexec_dir());
	(void)run_succeeds((const char *const[]){gateway, "--remove", NULL});
	(void)umount2(CONF_MFS_SEALED, MNT_DETACH);
	(void)umount2(CONF_MFS_MOUNT, MNT_DETACH);
	leave_jobs_forget();
	/* Otherwise the waiting jobs would start when this machine joins again. */
	if (s->ctl->force) {
		(void)unlink(CONF_STATE "/queue");
		(void)unlink(CONF_RUN "/queue");
	}
	setup_note(s, "service", true, "mosixd is stopped, and will not start at boot");
	return 0;
}

/* ------------------------------------------------------------------ files */

static int remove_file(const char *path, struct err *e)
{
	return unlink(path) < 0 && errno != ENOENT ? err_sys(e, -errno, "cannot remove %s", path)
						   : 0;
}

/* Renames a file to the first unused name of FILE.old, FILE.old2, … */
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

/*
 * Renames the map, so that a later cluster does not take it for its own. Also unsets the map's
 * path, because mosixd does not start if a configured map is missing.
 */
static int retire_map(struct setup *s, struct err *e)
{
	char old[sizeof(s->conf.map_path) + 16];
	int r = rename_to_old(s->conf.map_path, old, sizeof(old));

	if (r < 0 && r != -ENOENT)
		return err_sys(e, r, "cannot rename %s", s->conf.map_path);
	if (r == 0)
		setup_note(s, "map", true,
			   "renamed to %s; if other nodes have a map, remove this machine from it "
			   "there and run 'systemctl reload mosixd'",
			   old);
	return conf_file_unset(CONF_FILE, "node", "map", e);
}

/* Removes the settings that may differ in another cluster. */
static int clean_settings(struct err *e)
{
	int r = conf_file_unset(CONF_FILE, "cluster", "seeds", e);

	if (r == 0)
		r = conf_file_unset_marked(CONF_FILE, "node", "port", e);
	return r ? r : conf_file_unset_marked(CONF_FILE, "cluster", "grace", e);
}

static int clean_files(struct setup *s)
{
	struct err e;
	int r;

	/* Remove the drain first: if a later step fails, this machine may remain a node. */
	r = remove_file(CONF_STATE "/controls", &e);
	if (r == 0)
		r = clean_settings(&e);
	if (r == 0)
		r = remove_file(SETUP_NODE_FILE, &e);
	if (r == 0)
		r = retire_map(s, &e);
	/* Remove the key last: the command can be repeated as long as the key exists. */
	if (r == 0)
		r = remove_file(s->conf.key_path, &e);
	if (r < 0)
		return ctl_fail(CTL_FAILED, &e);
	setup_note(s, "key", true, "removed: %s", s->conf.key_path);
	return 0;
}

/* ------------------------------------------------------------------ the command */

static bool is_daemon_active(void)
{
	static const char *const argv[] = {"systemctl", "is-active", "mosixd", NULL};

	return run_succeeds(argv);
}

/* Tells the other nodes that this node leaves. Call it once nothing prevents leaving. */
static int announce_leaving(const struct leaving *l)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	struct err e = {0};
	unsigned int kept;
	/* Fetch the list again: nodes may have joined while the jobs were leaving. */
	int r = ctl_ask_op(l->s->ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);

	if (r)
		return r;
	kept = ask_nodes_to_forget(l->s, nodes, l->self->node, &e);
	if (kept)
		setup_note(l->s, "nodes", false, "%u still list%s it: %s", kept,
			   kept == 1 ? "s" : "", e.text);
	signal_leaving(l->s);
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
	l.self = node_find_self(nodes);
	if (!l.self)
		return ctl_error("the node list from mosixd does not include this node");
	r = leave_jobs(&l);
	if (!r)
		r = remove_mfs(s);
	if (!r)
		r = announce_leaving(&l);
	if (!r)
		r = stop_service(s);
	if (r)
		leave_jobs_undo(&l);
	return r;
}

static int leave_without_daemon(struct setup *s)
{
	int r = leave_jobs_without_daemon(s);

	if (r)
		return r;
	setup_note(s, "nodes", false,
		   "mosixd is not running, so the other nodes were not told: run 'mosixctl leave "
		   "NODE' on one of them");
	r = remove_mfs(s);
	return r ? r : stop_service(s);
}

static int leave_cluster(struct setup *s)
{
	int r = is_daemon_active() ? leave_with_daemon(s) : leave_without_daemon(s);

	return r ? r : clean_files(s);
}

int ctl_leave(struct ctl *ctl)
{
	struct setup s;
	int r;

	if (ctl->argc > 1)
		return ctl_usage("leave takes at most one node");
	r = setup_begin(&s, ctl);
	if (!r && ctl->argc)
		r = forget_dead_node(&s, ctl->argv[0]);
	else if (!r && access(s.conf.key_path, F_OK) < 0)
		setup_note(&s, "key", false, "this machine is not in a cluster: %s does not exist",
			   s.conf.key_path);
	else if (!r)
		r = leave_cluster(&s);
	if (!r)
		r = setup_end(&s, json_object());
	json_decref(s.steps);
	return r;
}
