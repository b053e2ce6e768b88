/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl init: makes this machine the first node of a cluster. It chooses the node's address and
 * seeds, unless a map lists the machine, and runs the steps of steps.c. Also checks --address and
 * prints the final report, which mosixctl join shares.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "cli/base/node_list.h"
#include "cli/ctl/check/check.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/setup/commands.h"
#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/net/message.h"

/* ------------------------------------------------------------------ the address */

int setup_parse_address(const char *text, struct in_addr *ret)
{
	if (inet_pton(AF_INET, text, ret) != 1)
		return ctl_usage("'%s' is not an IPv4 address", text);
	if (address_is_own(*ret))
		return 0;
	return ctl_error("this machine does not have the address %s", text);
}

/*
 * Chooses this node's address: the value of --address, else the source address of the default
 * route, else the machine's only address.
 */
static int choose_address(struct setup *s, struct in_addr *ret)
{
	char others[256], text[24];
	struct in_addr none = {0};

	if (s->ctl->address)
		return setup_parse_address(s->ctl->address, ret);
	*ret = address_towards(none);
	if (!ret->s_addr && address_others(none, others, sizeof(others)) == 1) {
		others[strcspn(others, " ")] = '\0';
		inet_pton(AF_INET, others, ret);
	}
	if (ret->s_addr) {
		if (address_others(*ret, others, sizeof(others)))
			setup_note(s, "address", false,
				   "%s; if the other nodes are on another network, use --address "
				   "with one of: %s",
				   address_text(*ret, CONF_PORT, text), others);
		return 0;
	}
	if (!others[0])
		return ctl_error("this machine has no IPv4 address: connect it to a network first");
	return ctl_error("cannot tell at which address the other nodes reach this machine; use "
			 "--address with one of: %s",
			 others);
}

/* ------------------------------------------------------------------ map and seeds */

/* True if the map lists this machine, in which case no seeds are needed. */
static bool is_in_map(const struct setup *s, struct map *map)
{
	if (s->conf.node)
		return map_by_number(map, s->conf.node);
	for (uint32_t i = 0; i < map->count; i++)
		if (address_is_own(map->nodes[i].addr))
			return true;
	return false;
}

/* Reads the map, if there is one, and sets *ret_member if it lists this machine. */
static int read_map(struct setup *s, bool *ret_member)
{
	struct map map = {0};
	struct err e;
	int r = map_load(&map, s->conf.map_path, &e);

	*ret_member = r == 0 && is_in_map(s, &map);
	map_done(&map);
	if (r < 0 && r != -ENOENT)
		return ctl_fail(CTL_FAILED, &e);
	if (r == 0)
		setup_note(s, "map", false, "kept: %s", s->conf.map_path);
	return 0;
}

bool setup_is_only_seed(const struct conf *c)
{
	return c->seed_count == 1 && address_is_own(c->seeds[0].addr);
}

/*
 * Sets the seeds unless the map lists this machine. Sets *ret_first if no other node can have given
 * this machine a number.
 */
static int configure_seeds(struct setup *s, bool *ret_first)
{
	struct in_addr a;
	bool member;
	char text[24];
	int r;

	*ret_first = false;
	r = read_map(s, &member);
	if (r || member)
		return r;
	if (s->conf.seed_count && !(s->ctl->address && setup_is_only_seed(&s->conf))) {
		*ret_first = setup_is_only_seed(&s->conf);
		return setup_seeds(s, NULL);
	}
	r = choose_address(s, &a);
	if (r)
		return r;
	if (s->conf.seed_count && a.s_addr != s->conf.seeds[0].addr.s_addr)
		s->conf.seed_count = 0;
	*ret_first = true;
	return setup_seeds(s, address_text(a, s->conf.port, text));
}

/* ------------------------------------------------------------------ the command */

int setup_report(struct setup *s, bool first)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	const Mosix__NodeRow *self;
	unsigned int count = 0;
	json_t *o, *problems;
	int r;

	r = ctl_ask_op(s->ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	for (size_t i = 0; i < nodes->n_nodes; i++)
		count += nodes->nodes[i]->up != 0;
	self = node_find_self(nodes);
	if (!self)
		return ctl_error("the node list from mosixd does not include this node");
	/* The machine is a node even if the check cannot run, which prints its own error. */
	if (ctl_check_problems(s->ctl, &problems) != 0)
		problems = json_array();
	else if (!json_array_size(problems))
		setup_note(s, "check", false, "no problem");
	o = json_object();
	json_object_set_new(o, "node", json_integer(self->node));
	json_object_set_new(o, "name", ctl_json_str(self->name));
	json_object_set_new(o, "address", ctl_json_str(self->address));
	json_object_set_new(o, "nodes", json_integer(count));
	json_object_set_new(o, "problems", problems);
	r = setup_end(s, o);
	if (r || s->ctl->json || s->ctl->quiet)
		return r;
	printf("\nThis machine is node %u of a cluster with %u node%s.\n", self->node, count,
	       count == 1 ? "" : "s");
	if (first)
		printf("Now type on each other machine, as root:  mosixctl join %s\n"
		       "If it cannot log in here as root with ssh, create a token:  mosixctl "
		       "invite\n",
		       self->address);
	else
		printf("See the cluster with:  mosixctl nodes\n");
	return CTL_OK;
}

int ctl_init(struct ctl *ctl)
{
	struct setup s;
	bool first;
	int r;

	if (ctl->argc)
		return ctl_usage("init takes no argument; 'mosixctl join %s' adds this machine to "
				 "an existing cluster",
				 ctl->argv[0]);
	r = setup_begin(&s, ctl);
	if (!r)
		r = configure_seeds(&s, &first);
	if (!r)
		r = setup_key(&s, NULL);
	if (!r && first)
		r = setup_number(&s, 1);
	if (!r)
		r = setup_service(&s);
	if (!r)
		r = setup_mfs(&s);
	if (!r)
		r = setup_report(&s, true);
	json_decref(s.steps);
	return r;
}
