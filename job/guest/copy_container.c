/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns messages into a container, now or in advance; see copy_container.h. */
#include "job/guest/copy_container.h"

#include <errno.h>
#include <sched.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/job_id.h"
#include "job/container/job_spec.h"
#include "job/container/ready_init.h"

static struct {
	bool was_ordered;
	struct container container; /* zero if the preparation has failed */
	struct ready_init *init;    /* or NULL */
} ready;

/* At home, the job needs the copy only for the names of its other nodes, or if /run hides them. */
static bool needs_hosts(const struct job_copy *c)
{
	return c->spec->hosts_path &&
	       (!job_copy_is_at_home(c) || path_is_of_node(c->spec->hosts_path) ||
		(c->spec->queue && c->spec->queue->nodes > 1));
}

static int build(struct container *ret, const struct job_copy *c, const Mosix__GuestAssign *a,
		 struct err *e)
{
	_cleanup_(strings_freep) char **home = NULL, **same = NULL, **mfs = NULL;
	_cleanup_(strings_freep) char **restricted = NULL, **read_only = NULL, **own = NULL;
	const Mosix__JobSpec *spec = c->spec;
	char tree[JOB_TREE_MAX];
	struct container_trees t = {
		.home_node = jobid_home(c->job),
		.tree = job_copy_find_tree(c, tree),
		.shares_dev = job_spec_has_home_dev(spec) && job_copy_is_at_home(c),
		.has_node_devices = spec->resident,
		.gpus = a->gpus,
		.gpu_count = a->n_gpus,
		.node_file = spec->node_file,
		.rsh_key = spec->rsh_key,
		.hosts = needs_hosts(c) ? spec->hosts : NULL,
		.hosts_path = spec->hosts_path,
		.nsswitch = spec->nsswitch,
		.nsswitch_path = spec->nsswitch_path,
		.scratch = a->scratch,
		.scratch_is_tmp = spec->scratch_is_tmp,
		.rules = spec->mount_rules,
		.rule_count = spec->n_mount_rules,
		.shares_run =
			spec->shares_run || (job_spec_never_moves(spec) && job_copy_is_at_home(c)),
		.servers = spec->run_servers,
		.server_count = spec->n_run_servers,
		.user = job_spec_user(spec),
		.sealed = spec->uid ? spec->sealed_trees : 0,
		.shares_shm = job_spec_shares_shm(spec),
	};
	int r;

	/* Such a job shares our IPC namespace, which must not be that of a foreign node. */
	if (job_spec_shares_ipc(spec) && !job_copy_is_at_home(c) && unshare(CLONE_NEWIPC) < 0)
		return err_sys(e, -errno, "cannot create the job's IPC namespace");
	if (strings_from(a->restricted_trees, a->n_restricted_trees, &restricted) < 0 ||
	    strings_from(a->read_only_trees, a->n_read_only_trees, &read_only) < 0 ||
	    strings_from(a->own_trees, a->n_own_trees, &own) < 0)
		return err_set(e, -EINVAL, "bad list of restricted trees");
	r = job_spec_mounts(spec->home_mounts, spec->n_home_mounts, &home, e);
	if (r >= 0)
		r = job_spec_mounts(spec->same_trees, spec->n_same_trees, &same, e);
	if (r >= 0)
		r = job_spec_mounts(spec->mfs_mounts, spec->n_mfs_mounts, &mfs, e);
	if (r < 0)
		return r;
	if (spec->network && spec->network->resolver_path) {
		t.resolver_path = spec->network->resolver_path;
		t.resolver = spec->network->resolver;
	}
	t.home = (const char *const *)home;
	t.same = (const char *const *)same;
	t.restricted = (const char *const *)restricted;
	t.read_only = (const char *const *)read_only;
	t.own = (const char *const *)own;
	t.mfs = (const char *const *)mfs;
	return container_build(ret, &t, e);
}

void copy_container_prepare(const Mosix__GuestPrepare *m)
{
	struct job_copy c;
	struct err e;

	if (ready.was_ordered || !m->spec || !m->assign || !m->assign->tree)
		return;
	ready.was_ordered = true;
	c = (struct job_copy){.job = m->assign->job, .tree = m->assign->tree, .spec = m->spec};
	if (build(&ready.container, &c, m->assign, &e) < 0)
		return;
	/* mosix-init comes from home, and while it waits it can reach this node's processes. */
	if (!m->assign->n_restricted_trees)
		ready.init =
			ready_init_new(&ready.container, job_spec_owner(m->spec),
				       job_spec_hostname(m->spec), job_spec_shares_ipc(m->spec));
}

int copy_container_build(struct container *ret, const struct job_copy *c,
			 const Mosix__GuestAssign *a, struct err *e)
{
	const struct file_user user = job_spec_user(c->spec);
	int r = 0;

	if (ready.container.dir && container_refresh(&ready.container, &user) &&
	    (!ready.init || ready_init_is_intact(ready.init, &ready.container))) {
		*ret = ready.container;
		return 0;
	}
	ready.init = ready_init_free(ready.init);
	if (ready.was_ordered)
		r = container_discard(&ready.container, e);
	return r < 0 ? r : build(ret, c, a, e);
}

struct ready_init *copy_container_init(void)
{
	return ready.init;
}
