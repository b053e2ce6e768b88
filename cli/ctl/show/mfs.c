/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl mfs: mounts, connections and delegations of the cluster file system on this node. */
#include <inttypes.h>
#include <mntent.h>
#include <string.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/show/commands.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"

static json_t *list_mounts(void)
{
	_cleanup_file_ FILE *mounts = fopen("/proc/self/mounts", "re");
	json_t *list = json_array();
	const struct mntent *m;

	while (mounts && (m = getmntent(mounts))) {
		if (strcmp(m->mnt_type, MOUNT_TYPE_MFS) == 0)
			json_array_append_new(list, ctl_json_str(m->mnt_dir));
	}
	return list;
}

/* Returns how many of the kernel's requests were answered without waiting for a server. */
static uint64_t count_hits(const Mosix__Reply *m)
{
	uint64_t asked = 0;

	for (size_t i = 0; i < m->n_mfs_servers; i++)
		asked += m->mfs_servers[i]->requests;
	return m->mfs_fetched > asked ? m->mfs_fetched - asked : 0;
}

/* ------------------------------------------------------------------ JSON output */

static json_t *row_json(const Mosix__MfsPeerRow *row, bool is_server)
{
	json_t *o = json_object();

	ctl_json_put_uint(o, "node", row->node);
	json_object_set_new(o, "connected", json_boolean(row->connected));
	json_object_set_new(o, "delegating", json_boolean(row->delegating));
	ctl_json_put_uint(o, "open_files", row->open_files);
	ctl_json_put_uint(o, "requests", row->requests);
	ctl_json_put_uint(o, "read_bytes", row->read_bytes);
	ctl_json_put_uint(o, "written_bytes", row->written_bytes);
	if (is_server) {
		json_object_set_new(o, "for_home",
				    row->view ? json_integer(row->view) : json_null());
		ctl_json_put_uint(o, "early_writes", row->early_writes);
		ctl_json_put_uint(o, "unsent_bytes", row->unsent_bytes);
	} else {
		ctl_json_put_uint(o, "delegated_directories", row->directories);
		ctl_json_put_uint(o, "delegated_files", row->files);
		ctl_json_put_uint(o, "recalls", row->recalls);
	}
	return o;
}

static int print_json(const Mosix__Reply *m)
{
	json_t *o = json_object(), *servers = json_array(), *clients = json_array();

	for (size_t i = 0; i < m->n_mfs_servers; i++)
		json_array_append_new(servers, row_json(m->mfs_servers[i], true));
	for (size_t i = 0; i < m->n_mfs_clients; i++)
		json_array_append_new(clients, row_json(m->mfs_clients[i], false));
	json_object_set_new(o, "mounts", list_mounts());
	ctl_json_put_uint(o, "operations", m->mfs_fetched);
	ctl_json_put_uint(o, "hits", count_hits(m));
	json_object_set_new(o, "servers", servers);
	json_object_set_new(o, "clients", clients);
	return ctl_json_print(o);
}

/* ------------------------------------------------------------------ text output */

static void print_mounts(void)
{
	json_t *mounts = list_mounts();

	fputs(json_array_size(mounts) ? "Mounts:  " : "Mounts:   none", stdout);
	for (size_t i = 0; i < json_array_size(mounts); i++) {
		_cleanup_free_ char *path =
			human_safe(json_string_value(json_array_get(mounts, i)));

		printf(" %s", path ? path : "");
	}
	putchar('\n');
	json_decref(mounts);
}

static void add_row(struct table *t, const Mosix__MfsPeerRow *row, const Mosix__Reply *nodes,
		    bool is_server)
{
	char number[16], home[16];
	const char *name = client_node_name(nodes, row->node, number, sizeof(number));

	if (row->view)
		table_add(t, "%s (jobs of %s)", name,
			  client_node_name(nodes, row->view, home, sizeof(home)));
	else
		table_add(t, "%s", name);
	table_add(t, "%s", !row->connected ? "down" : row->delegating ? "up" : "uncached");
	table_add(t, "%u", row->open_files);
	table_add(t, "%" PRIu64, row->requests);
	table_add(t, "%s", human_bytes(row->read_bytes).s);
	table_add(t, "%s", human_bytes(row->written_bytes).s);
	if (is_server) {
		table_add(t, "%" PRIu64, row->early_writes);
		table_add(t, "%s", human_bytes(row->unsent_bytes).s);
	} else {
		table_add(t, "%u", row->directories);
		table_add(t, "%u", row->files);
		table_add(t, "%" PRIu64, row->recalls);
	}
}

static int print_rows(Mosix__MfsPeerRow *const *rows, size_t count, const Mosix__Reply *nodes,
		      bool is_server)
{
	static const char *const servers[] = {"NODE",     "STATE",  ">OPEN",   ">REQUESTS", ">READ",
					      ">WRITTEN", ">EARLY", ">UNSENT", NULL};
	static const char *const clients[] = {"NODE",     "STATE", ">OPEN",  ">REQUESTS", ">READ",
					      ">WRITTEN", ">DIRS", ">FILES", ">RECALLS",  NULL};
	_cleanup_(table_freep) struct table *t = table_new(is_server ? servers : clients);

	printf("\n%s:%s\n", is_server ? "This node uses the files of" : "Its own files are used by",
	       count ? "" : " no node");
	for (size_t i = 0; t && i < count; i++)
		add_row(t, rows[i], nodes, is_server);
	return count ? ctl_table_print(t) : CTL_OK;
}

int ctl_mfs(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	int r;

	if (ctl->argc)
		return ctl_usage("mfs takes no argument");
	r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_MFS, &m);
	if (!r && ctl->json)
		return print_json(m);
	if (!r)
		r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	print_mounts();
	if (m->mfs_fetched)
		printf("Hits:     %" PRIu64 " %% of %" PRIu64
		       " operations did not wait for another node\n",
		       count_hits(m) * 100 / m->mfs_fetched, m->mfs_fetched);
	r = print_rows(m->mfs_servers, m->n_mfs_servers, nodes, true);
	return r ? r : print_rows(m->mfs_clients, m->n_mfs_clients, nodes, false);
}
