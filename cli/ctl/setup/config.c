/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl keygen and config check: create the cluster key and validate the configuration files.
 * Both work without a running daemon.
 */
#include <arpa/inet.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/base/human.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/setup/commands.h"
#include "common/config/node_config.h"
#include "common/config/settings.h"
#include "common/net/cluster_key.h"

int ctl_keygen(struct ctl *ctl)
{
	const char *path = ctl->file ? ctl->file : CONF_KEY;
	struct err e = {0};

	if (ctl->argc)
		return ctl_usage("keygen takes no argument; use -f FILE to choose the key file");
	if (key_create(path, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	printf("New cluster key in %s. Copy it securely to every node (scp -p). Anyone who has the "
	       "key is root on all nodes.\n",
	       path);
	return CTL_OK;
}

static int check_json(const struct node_config *k, const char *path)
{
	json_t *o = json_object(), *problems = json_array();

	for (size_t i = 0; i < k->problem_count; i++)
		json_array_append_new(problems, ctl_json_str(k->problems[i].text));
	json_object_set_new(o, "config", k->conf_exists ? ctl_json_str(path) : json_null());
	json_object_set_new(o, "map", ctl_json_str(k->conf.map_path));
	json_object_set_new(o, "key", ctl_json_str(k->conf.key_path));
	json_object_set_new(o, "nodes", json_integer(k->map.count));
	json_object_set_new(o, "node", json_integer(k->conf.node));
	json_object_set_new(o, "port", json_integer(k->conf.port));
	json_object_set_new(o, "ok", json_boolean(!k->problem_count));
	json_object_set_new(o, "problems", problems);
	return ctl_json_print(o);
}

static void print_map(const struct node_config *k)
{
	printf("%s: %s\n", k->conf.map_path, human_count(k->map.count, "node").s);
	for (uint32_t i = 0; i < k->map.count; i++) {
		const struct map_node *n = &k->map.nodes[i];
		char addr[INET_ADDRSTRLEN] = "?";

		inet_ntop(AF_INET, &n->addr, addr, sizeof(addr));
		printf("  %5u  %-15s  %s\n", n->number, addr, n->name);
	}
}

static void print_conf(const struct node_config *k, const char *path)
{
	printf(k->conf_exists ? "%s: ok\n" : "%s: not found, the defaults apply\n", path);
	if (k->own.number)
		printf("  this machine is node %u", k->own.number);
	else if (k->conf.seed_count)
		printf("  this machine joins through a seed");
	else
		printf("  node number taken from this machine's address");
	printf(", port %u, at most %u guests\n", k->conf.port, k->conf.guests_max);
}

static void check_print(const struct node_config *k, const char *path)
{
	if (k->conf_good)
		print_conf(k, path);
	if (k->map_good)
		print_map(k);
	else if (k->conf_good && k->conf.seed_count && !k->problem_count)
		printf("%s: not found, the other nodes are found through the seeds\n",
		       k->conf.map_path);
	if (k->exports.count)
		printf(CONF_EXPORTS ": %s\n", human_count(k->exports.count, "line").s);
	if (k->key_good)
		printf("%s: ok\n", k->conf.key_path);
	fflush(stdout);
	for (size_t i = 0; i < k->problem_count; i++)
		ctl_warn("%s", k->problems[i].text);
}

int ctl_config(struct ctl *ctl)
{
	const char *path = ctl->argc > 1 ? ctl->argv[1] : CONF_FILE;
	struct node_config k;
	int status;

	if (ctl->argc < 1 || ctl->argc > 2 || strcmp(ctl->argv[0], "check") != 0)
		return ctl_usage("config needs the arguments 'check [FILE]'");
	(void)node_config_load(&k, path);
	status = k.problem_count ? CTL_FAILED : CTL_OK;
	if (!ctl->json)
		check_print(&k, path);
	else if (check_json(&k, path))
		status = CTL_FAILED;
	fflush(stdout);
	for (size_t i = 0; i < CONFIG_WARNINGS; i++)
		if (*k.warnings[i].text)
			ctl_warn("%s", k.warnings[i].text);
	node_config_done(&k);
	return status;
}
