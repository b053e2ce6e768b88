/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Validates and completes the JobSpec of a new job, for start.c. Every field is checked, and none
 * may grant more than the caller has. The caller's identity comes from its socket, never from the
 * message.
 */
#include "daemon/home/start/spec.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <termios.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/home_hosts.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/own_shm.h"
#include "common/files/system_trees.h"
#include "common/net/message.h"
#include "common/net/published_port.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/own_nfs.h"
#include "daemon/home/start/arguments.h"
#include "daemon/home/start/caller_limits.h"
#include "daemon/home/start/home_devices.h"
#include "daemon/home/start/run_servers.h"
#include "daemon/home/user_names.h"
#include "daemon/mfs/sealed_trees.h"
#include "job/container/descriptor_spec.h"
#include "job/container/home_mounts.h"
#include "job/container/job_spec.h"

#define IGNORED_MAX 64
#define ON_END_MAX 4096
#define NODE_MAX 65535

static bool is_string(const ProtobufCBinaryData *b)
{
	return !b->len || !memchr(b->data, '\0', b->len);
}

static int check_strings(const Mosix__JobSpec *s, struct err *e)
{
	if (!s->n_argv || !s->argv[0].len)
		return err_set(e, -EINVAL, "No program was given");
	for (size_t i = 0; i < s->n_argv; i++)
		if (!is_string(&s->argv[i]))
			return err_set(e, -EINVAL, "Argument %zu holds a zero byte", i);
	for (size_t i = 0; i < s->n_envp; i++)
		if (!is_string(&s->envp[i]))
			return err_set(e, -EINVAL, "The environment holds a zero byte");
	if (!s->cwd.len || s->cwd.len >= PATH_MAX || s->cwd.data[0] != '/' || !is_string(&s->cwd))
		return err_set(e, -EINVAL, "The current directory is not an absolute path");
	if (s->has_output &&
	    (!s->output.len || s->output.len >= PATH_MAX || !is_string(&s->output)))
		return err_set(e, -EINVAL, "The name of the job's output file is not valid");
	if (s->has_program &&
	    (!s->program.len || s->program.len >= PATH_MAX || !is_string(&s->program)))
		return err_set(e, -EINVAL, "The program's path is not valid");
	if (s->name && strlen(s->name) > NAME_MAX)
		return err_set(e, -ENAMETOOLONG,
			       "the job's name exceeds %d bytes; choose a shorter one", NAME_MAX);
	if (s->on_end && strlen(s->on_end) > ON_END_MAX)
		return err_set(e, -E2BIG,
			       "the command of --on-end exceeds %d bytes; put it into a script",
			       ON_END_MAX);
	return 0;
}

/* Rejects unknown fields, which home would otherwise store and forward whatever their size. */
static int check_unknown_fields(const Mosix__JobSpec *s, struct err *e)
{
	size_t unknown = s->base.n_unknown_fields;

	for (size_t i = 0; i < s->n_rlimits; i++)
		unknown += s->rlimits[i]->base.n_unknown_fields;
	if (s->network)
		unknown += s->network->base.n_unknown_fields;
	if (s->winsize)
		unknown += s->winsize->base.n_unknown_fields;
	return unknown ? err_set(e, -EINVAL, "The job has options that mosixd does not know") : 0;
}

static int check_placement_options(const Mosix__JobSpec *s, struct err *e)
{
	if (s->job_class > JOB_CLASS_MAX)
		return err_set(e, -EINVAL, "There is no class %u; classes are numbers from 0 to %u",
			       s->job_class, JOB_CLASS_MAX);
	if (s->n_allowed > JOB_NODES_MAX)
		return err_set(e, -EINVAL, "%zu nodes are named; the limit is %u", s->n_allowed,
			       JOB_NODES_MAX);
	for (size_t i = 0; i < s->n_allowed; i++)
		if (s->allowed[i] < 1 || s->allowed[i] > NODE_MAX)
			return err_set(e, -EINVAL, "There is no node %u", s->allowed[i]);
	if (s->resident &&
	    (s->spread || s->automatic || s->network || s->restore_file || s->checkpoint_every))
		return err_set(e, -EINVAL,
			       "a resident job has no children, own network or checkpoints");
	node_numbers_sort(s->allowed, s->n_allowed);
	return 0;
}

static int check_numbers(const Mosix__JobSpec *s, struct err *e)
{
	if (s->umask > 0777)
		return err_set(e, -EINVAL, "The umask %o is out of range", s->umask);
	if (s->nice < -20 || s->nice > 19)
		return err_set(e, -EINVAL, "The nice value %d is out of range", s->nice);
	if (s->n_stdio != 3)
		return err_set(e, -EINVAL, "Three standard descriptors are needed, not %zu",
			       s->n_stdio);
	for (size_t i = 0; i < 3; i++)
		if ((int)s->stdio[i] < 0 || s->stdio[i] > MOSIX__STDIO_KIND__STDIO_TTY)
			return err_set(e, -EINVAL, "Descriptor %zu is of an unknown kind", i);
	if (s->has_termios && s->termios.len != sizeof(struct termios))
		return err_set(e, -EINVAL, "The terminal's settings have the wrong size");
	if (s->n_ignored_signals > IGNORED_MAX)
		return err_set(e, -EINVAL, "Too many ignored signals");
	for (size_t i = 0; i < s->n_ignored_signals; i++)
		if (s->ignored_signals[i] < 1 || s->ignored_signals[i] > 64)
			return err_set(e, -EINVAL, "Signal %u does not exist",
				       s->ignored_signals[i]);
	return 0;
}

/* Sets @field to a copy of @text, which the message then owns like an unpacked string. */
static int set_string(char **field, const char *text, size_t max)
{
	char *copy = strndup(text, max);

	if (!copy)
		return -ENOMEM;
	free(*field);
	*field = copy;
	return 0;
}

static int set_caller(const struct client *c, Mosix__JobSpec *s)
{
	uint32_t *groups = NULL;

	if (c->group_count) {
		groups = calloc(c->group_count, sizeof(*groups));
		if (!groups)
			return -ENOMEM;
		for (uint32_t i = 0; i < c->group_count; i++)
			groups[i] = c->groups[i];
	}
	free(s->groups);
	s->groups = groups;
	s->n_groups = c->group_count;
	s->has_uid = s->has_gid = s->has_home = s->has_job = true;
	s->uid = c->uid;
	s->gid = c->gid;
	s->home = c->d->config.self;
	s->job = 0;
	return 0;
}

static int set_name(Mosix__JobSpec *s)
{
	const ProtobufCBinaryData *arg = &s->argv[0];
	const uint8_t *slash = memrchr(arg->data, '/', arg->len);
	size_t skip = slash ? (size_t)(slash - arg->data) + 1 : 0;

	if (s->name && s->name[0])
		return 0;
	return set_string(&s->name, (const char *)arg->data + skip, MIN(arg->len - skip, NAME_MAX));
}

/* Replaces the list *@ret with the mount points of @m, stealing their strings. */
static int set_mount_points(ProtobufCBinaryData **ret, size_t *ret_count, struct mounts *m)
{
	ProtobufCBinaryData *list = calloc(m->count ? m->count : 1, sizeof(*list));

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < m->count; i++) {
		list[i].len = strlen(m->points[i]);
		list[i].data = (uint8_t *)steal_ptr(m->points[i]);
	}
	for (size_t i = 0; i < *ret_count; i++)
		free((*ret)[i].data);
	free(*ret);
	*ret = list;
	*ret_count = m->count;
	return 0;
}

/* True if each node finds home's own file at @path, and has the access @wanted. */
static bool is_for_all_nodes(struct mosixd *d, const Mosix__JobSpec *s, const char *path,
			     enum export_access wanted)
{
	if (own_nfs_covers(s, path))
		return false;
	for (size_t i = 0; i < s->n_same_trees; i++) {
		const ProtobufCBinaryData *tree = &s->same_trees[i];

		if (!strncmp(path, (char *)tree->data, tree->len) && path[tree->len] == '/')
			return false;
	}
	for (const struct node *n = nodes_first(d); n; n = n->hh.next)
		if (n->number != d->config.self &&
		    exports_access(&d->config.exports, n->number, path) < wanted)
			return false;
	return true;
}

/* A sealed tree needs a mount of its own, which the job then has on all nodes. */
static int add_sealed_trees(struct mosixd *d, const Mosix__JobSpec *s, struct mounts *home)
{
	const uint32_t trees =
		job_spec_never_moves(s) ? 0 : system_trees_outermost(sealed_trees_of(d, s));
	int r = 0;

	for (unsigned int i = 0; r >= 0 && i < SYSTEM_TREE_COUNT; i++)
		if (trees & 1u << i && is_for_all_nodes(d, s, system_trees[i], EXPORT_READ))
			r = mounts_add_tree(home, NULL, system_trees[i]);
	return r == -ENOSPC ? 0 : r;
}

static bool is_wholly_exported(struct mosixd *d, const Mosix__JobSpec *s, const char *tree)
{
	for (const struct node *n = nodes_first(d); n; n = n->hh.next)
		if (n->number != d->config.self &&
		    !exports_are_uniform(&d->config.exports, n->number, tree))
			return false;
	return is_for_all_nodes(d, s, tree, EXPORT_WRITE);
}

/* The members of a family must see each other's files at once. */
static int offer_nfs_mounts(struct mosixd *d, Mosix__JobSpec *s, const struct mounts *home)
{
	_cleanup_(mount_table_done) struct mount_table table = {0};
	int r;

	own_nfs_clear(s);
	if (!d->config.conf.own_nfs || s->home_only || s->spread || s->parent)
		return 0;
	r = mount_table_read(&table, 0);
	for (size_t i = 0; r >= 0 && i < home->count; i++)
		if (is_wholly_exported(d, s, home->points[i]))
			r = own_nfs_offer(s, &table, home->points[i]);
	return r;
}

/* Gives @point the flags of the mount at @holder. */
static bool add_mount_rule(Mosix__JobSpec *s, const char *point, const char *holder)
{
	const struct mountinfo *m = mounts_home_at(holder);
	Mosix__MountRule rule = MOSIX__MOUNT_RULE__INIT;

	rule.point = (char *)point;
	rule.has_no_exec = rule.no_exec = m && strstr(m->mount_options, "noexec");
	rule.has_no_symlinks = rule.no_symlinks = m && strstr(m->mount_options, "nosymfollow");
	return (!rule.no_exec && !rule.no_symlinks) || MSG_APPEND(s, mount_rules, &rule);
}

static int set_mount_rules(Mosix__JobSpec *s, const struct mounts *home)
{
	char own_run[32];
	const char *const shared[] = {OWN_SHM_USUAL, "/run/lock", own_run};
	bool is_complete = true;

	while (s->n_mount_rules)
		msg_free(s->mount_rules[--s->n_mount_rules]);
	snprintf(own_run, sizeof(own_run), "/run/user/%u", s->uid);
	for (size_t i = 0; i < ARRAY_SIZE(shared); i++)
		is_complete &= add_mount_rule(s, shared[i], shared[i]);
	for (size_t i = 0; i < s->n_run_servers; i++)
		is_complete &= add_mount_rule(s, s->run_servers[i]->point, "/run");
	for (size_t i = 0; i < home->count; i++)
		is_complete &= add_mount_rule(s, home->points[i], home->points[i]);
	return is_complete ? 0 : -ENOMEM;
}

static int set_mounts(struct mosixd *d, Mosix__JobSpec *s)
{
	_cleanup_(mounts_done) struct mounts home = {0}, same = {0}, mfs = {0};
	const struct conf *conf = &d->config.conf;
	int r;

	r = mounts_home(&home, &mfs);
	for (uint32_t i = 0; r >= 0 && i < conf->same_count; i++)
		r = mounts_add_tree(&home, &same, conf->same_trees[i]);
	if (r >= 0)
		r = set_mount_points(&s->same_trees, &s->n_same_trees, &same);
	if (r >= 0)
		r = offer_nfs_mounts(d, s, &home);
	if (r >= 0)
		r = add_sealed_trees(d, s, &home);
	if (r >= 0)
		r = set_mount_rules(s, &home);
	if (r >= 0)
		r = set_mount_points(&s->home_mounts, &s->n_home_mounts, &home);
	return r < 0 ? r : set_mount_points(&s->mfs_mounts, &s->n_mfs_mounts, &mfs);
}

/* Gives the job a pipe for each inherited file that it could not take along. */
static void relay_unreachable_files(struct mosixd *d, Mosix__JobSpec *s)
{
	for (size_t i = 0; !s->home_only && i < s->n_descriptors; i++) {
		Mosix__Descriptor *file = s->descriptors[i];
		_cleanup_free_ char *path =
			file->has_path ? strndup((char *)file->path.data, file->path.len) : NULL;

		if (!path ||
		    !is_for_all_nodes(d, s, path,
				      link_is_input(file->source) ? EXPORT_READ : EXPORT_WRITE))
			descriptor_spec_drop_path(file);
	}
}

/* Returns the whole lines in the first HOME_HOSTS_MAX bytes, or NULL if the user gets none. */
static char *read_hosts(const Mosix__JobSpec *s)
{
	const struct file_user user = job_spec_user(s);
	_cleanup_fd_ int fd = file_user_open(&user, HOSTS_FILE);
	_cleanup_free_ char *text = calloc(1, HOME_HOSTS_MAX + 1);
	struct stat st;

	if (fd < 0 || !text || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) ||
	    fd_read_up_to(fd, text, HOME_HOSTS_MAX) < 0)
		return NULL;
	if (st.st_size > HOME_HOSTS_MAX && strrchr(text, '\n'))
		strrchr(text, '\n')[1] = '\0';
	return steal_ptr(text);
}

const char *job_spec_further_name(const struct node *n)
{
	const char *name = node_info(n) ? node_info(n)->hostname : NULL;

	if (!name || map_name_problem(name) || !strcasecmp(name, n->name))
		return NULL;
	for (const struct node *m = nodes_first(n->d); m; m = m->hh.next) {
		const char *other = node_info(m) ? node_info(m)->hostname : NULL;

		if (m != n && (!strcasecmp(name, m->name) || (other && !strcasecmp(name, other))))
			return NULL;
	}
	return name;
}

/* A part starts before the other nodes of its job are known, so it needs the names of all. */
static size_t list_node_names(struct mosixd *d, struct home_host *ret)
{
	size_t count = 0;

	for (const struct node *n = nodes_first(d); n; n = n->hh.next) {
		const char *own = job_spec_further_name(n);

		if (!node_is_known(n))
			continue;
		if (*n->name)
			ret[count++] = (struct home_host){n->name, n->addr, true, false};
		if (own)
			ret[count++] = (struct home_host){own, n->addr, true, false};
	}
	return count;
}

static int set_hosts(struct mosixd *d, Mosix__JobSpec *s)
{
	_cleanup_free_ char *path = s->resident ? realpath(HOSTS_FILE, NULL) : NULL;
	_cleanup_free_ char *text = path ? read_hosts(s) : NULL;
	_cleanup_free_ struct home_host *names = NULL;
	const struct in_addr address = d->config.own_node.addr;
	struct stat st;
	size_t count = 1;

	free(steal_ptr(s->hosts));
	free(steal_ptr(s->hosts_path));
	if (!text || !address.s_addr || stat(path, &st) < 0)
		return 0;
	names = calloc(2 * (size_t)nodes_count(d) + 1, sizeof(*names));
	if (!names)
		return -ENOMEM;
	if (s->queue && s->queue->nodes > 1)
		count = list_node_names(d, names);
	else
		names[0] = (struct home_host){s->hostname, address, st.st_size > HOME_HOSTS_MAX,
					      false};
	s->hosts = home_hosts_rewrite(text, names, count);
	if (!s->hosts)
		return -ENOMEM;
	/* Home's own file serves if nothing differs, unless the job's /run hides it. */
	if (!strcmp(s->hosts, text) && !path_is_of_node(path) && st.st_size <= HOME_HOSTS_MAX)
		free(steal_ptr(s->hosts));
	else
		s->hosts_path = steal_ptr(path);
	return 0;
}

int job_spec_complete(struct mosixd *d, Mosix__JobSpec *s, struct err *e)
{
	struct utsname u;
	int r = uname(&u) < 0 ? -errno : set_string(&s->hostname, u.nodename, sizeof(u.nodename));

	s->has_shares_run = s->shares_run = true;
	if (r == 0)
		r = home_devices_describe(s);
	if (r == 0)
		r = run_servers_describe(s);
	if (r == 0)
		r = set_mounts(d, s);
	if (r == 0)
		r = set_hosts(d, s);
	if (r < 0)
		return err_sys(e, r, "Cannot describe the job");
	user_names_describe(s);
	relay_unreachable_files(d, s);
	return 0;
}

static int check_network(const Mosix__JobNetwork *n, struct err *e)
{
	int r = 0;

	if (n->has_address || n->has_prefix || n->resolver_path || n->resolver ||
	    n->n_home_addresses || n->n_ports > PUBLISHED_PORTS_MAX ||
	    n->n_home_ports > HOME_PORTS_MAX)
		return err_set(e, -EINVAL, "The job's network options are not valid");
	for (size_t i = 0; i < n->n_home_ports; i++)
		if (!n->home_ports[i] || n->home_ports[i] > UINT16_MAX)
			return err_set(e, -EINVAL, "There is no port %u", n->home_ports[i]);
	for (size_t i = 0; r == 0 && i < n->n_ports; i++)
		r = published_port_check(n->ports[i], e);
	return r;
}

int job_spec_check(const struct client *c, Mosix__JobSpec *s, struct err *e)
{
	int r;

	r = check_unknown_fields(s, e);
	if (r == 0)
		r = check_strings(s, e);
	if (r == 0)
		r = job_keep_on_end_variables(s, e);
	if (r == 0)
		r = check_numbers(s, e);
	if (r == 0)
		r = check_placement_options(s, e);
	if (r == 0 && s->network)
		r = check_network(s->network, e);
	if (r == 0)
		r = job_apply_caller_limits(c, s, e);
	if (r < 0)
		return r;
	if (set_caller(c, s) < 0 || set_name(s) < 0)
		return err_sys(e, -ENOMEM, "Cannot describe the job");
	return s->queue && s->detach ? 0 : job_spec_complete(c->d, s, e);
}

static int take_scripts(Mosix__JobStart *m, struct err *e)
{
	Mosix__JobSpec *s = m->spec;
	bool is_valid = !s->n_scripts && m->n_scripts <= SCRIPTS_MAX;

	for (size_t i = 0; is_valid && i < m->n_scripts; i++)
		is_valid = m->scripts[i]->path && strlen(m->scripts[i]->path) < PATH_MAX &&
			   !m->scripts[i]->base.n_unknown_fields;
	if (!is_valid)
		return err_set(e, -EINVAL, "the list of the job's scripts is not valid");
	free(s->scripts);
	s->scripts = steal_ptr(m->scripts);
	s->n_scripts = m->n_scripts;
	m->n_scripts = 0;
	return 0;
}

/* The job has these process IDs only in its own namespace, so a false one gives it no right. */
int job_spec_inherit(Mosix__JobStart *m, int bundle, struct err *e)
{
	Mosix__JobSpec *s = m->spec;

	if (take_scripts(m, e) < 0)
		return -EINVAL;
	descriptor_spec_drop(s);
	s->descriptors = steal_ptr(m->descriptors);
	s->n_descriptors = m->n_descriptors;
	m->n_descriptors = 0;
	s->has_pid = m->has_pid;
	s->pid = m->pid;
	s->has_parent_pid = m->has_parent_pid;
	s->parent_pid = m->parent_pid;
	s->has_tethered = s->has_user_placed = true;
	s->tethered = !m->untethered;
	s->has_carries = s->carries = s->tethered && TEST_NUMBER("job/carries", 1);
	s->has_home_numbers = true;
	s->home_numbers = s->tethered && TEST_NUMBER("job/home-numbers", 1);
	if (s->queue && (s->queue->gpus || s->queue->nodes > 1))
		s->has_resident = s->resident = true;
	s->has_cards = false;
	s->cards = 0;
	free(steal_ptr(s->node_file));
	free(steal_ptr(s->rsh_key));
	s->user_placed = (m->node && *m->node) || s->n_allowed || s->resident;
	if (s->resident)
		s->has_lock = s->lock = true;
	s->has_any_kind = s->any_kind = m->any_cpu;
	s->has_any_cpu = s->any_cpu = m->any_cpu || (m->node && *m->node);
	if (descriptor_spec_first_real(s) >= 0 &&
	    socket_get_int(bundle, SOL_SOCKET, SO_DOMAIN) != AF_UNIX)
		return err_set(e, -EINVAL, "The job's descriptors have not arrived");
	return descriptor_spec_check(s, e);
}

int job_spec_default_network(const struct mosixd *d, Mosix__JobStart *m, struct err *e)
{
	const Mosix__JobNetwork plain = MOSIX__JOB_NETWORK__INIT;
	Mosix__JobSpec *s = m->spec;

	if (s->network || m->shared_network || s->restore_file || s->resident ||
	    !d->config.conf.own_networks)
		return 0;
	s->network = msg_copy(&plain.base);
	return s->network ? 0 : err_sys(e, -ENOMEM, "Cannot describe the job");
}

int job_spec_check_node(const Mosix__JobSpec *s, const struct node *n, struct err *e)
{
	if (n && !n->self && s->home_shm &&
	    exports_access(&n->d->config.exports, n->number, OWN_SHM_USUAL) != EXPORT_WRITE)
		return err_set(e, -ENOTSUP,
			       "%s may not use the /dev/shm of the job's home (see "
			       "mosix-exports(5)); mosix-run --own-shm does without it",
			       node_title(n->d, n->number));
	return 0;
}

/* A restore has the CPU of its checkpoint to go by. */
enum cpu_need job_spec_cpu_need(const Mosix__JobSpec *s)
{
	if (s->any_cpu || s->n_allowed || s->restore_file)
		return CPU_NEED_NOTHING;
	return s->automatic ? CPU_NEED_SAME : CPU_NEED_AT_LEAST;
}

bool job_spec_avoids_cpu(const Mosix__JobSpec *s, struct node *n)
{
	return node_info(n) && !compatibility_can_start(n, job_spec_cpu_need(s));
}

bool job_spec_accept_lesser_cpu(Mosix__JobSpec *s)
{
	if (job_spec_cpu_need(s) != CPU_NEED_AT_LEAST || s->spread)
		return false;
	s->has_any_cpu = s->any_cpu = true;
	return true;
}

bool job_spec_allows(const Mosix__JobSpec *s, uint32_t node)
{
	for (size_t i = 0; i < s->n_allowed; i++)
		if (s->allowed[i] == node)
			return true;
	return s->n_allowed == 0;
}

bool job_spec_tolerates(const Mosix__JobSpec *s, uint32_t node)
{
	return job_spec_allows(s, node) || (node == s->home && (s->spread || s->automatic));
}
