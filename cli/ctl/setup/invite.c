/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl invite runs on a node, as root, and hands the letter (letter.h) to a machine that joins:
 * under a token (join_by_token.c), or on standard output, but never on a terminal. If this node is
 * its own only seed, it also adds the other nodes to the seeds in mosixd.conf.
 */
#include <arpa/inet.h>
#include <string.h>
#include <unistd.h>

#include "cli/ctl/core/errors.h"
#include "cli/ctl/setup/commands.h"
#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"

static bool has_seed(const char *seeds, const char *address)
{
	size_t len = strlen(address);

	for (const char *p = strstr(seeds, address); p && len; p = strstr(p + 1, address))
		if ((p == seeds || p[-1] == ' ') && !strchr("0123456789.", p[len] ? p[len] : ','))
			return true;
	return false;
}

/*
 * Adds the current nodes and the joining machine to the seeds, if this node is its own only seed.
 * Otherwise this node would stay alone if it came back after the others had forgotten it.
 */
static int add_seeds(const struct letter *l, const char *joins, struct err *e)
{
	char text[sizeof(l->seeds) + 32], port[8] = "";
	struct conf c;

	conf_init(&c);
	if (conf_load(&c, CONF_FILE, e) < 0 || !setup_is_only_seed(&c))
		return 0;
	if (c.port != CONF_PORT)
		snprintf(port, sizeof(port), ":%u", c.port);
	if (has_seed(l->seeds, joins))
		joins = "";
	snprintf(text, sizeof(text), "%s%s%s%s", l->seeds, *joins ? ", " : "", joins,
		 *joins ? port : "");
	return conf_file_set(CONF_FILE, "cluster", "seeds", text, e);
}

static bool has_valid_invite_args(const struct ctl *ctl)
{
	struct in_addr a;

	if (ctl->argc > 0 && strcmp(ctl->argv[0], "-") != 0 && !letter_is_valid_name(ctl->argv[0]))
		return false;
	return ctl->argc < 2 || (ctl->argc == 2 && inet_pton(AF_INET, ctl->argv[1], &a) == 1);
}

int ctl_invite(struct ctl *ctl)
{
	const char *name = ctl->argc && strcmp(ctl->argv[0], "-") != 0 ? ctl->argv[0] : "";
	_cleanup_(letter_done) struct letter l = {0};
	struct err e;
	json_t *o;
	int r;

	if (!has_valid_invite_args(ctl))
		return ctl_usage(
			"invite takes at most the host name and the IPv4 address of one machine");
	if (geteuid() != 0)
		return ctl_error("only root can invite");
	if (ctl->print_key && isatty(STDOUT_FILENO))
		return ctl_error("the cluster key is not shown on a terminal: redirect the output");
	r = letter_write(ctl, name, &l);
	if (r)
		return r;
	if (add_seeds(&l, ctl->argc > 1 ? ctl->argv[1] : "", &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	if (!ctl->print_key)
		return token_invite(ctl, &l);
	o = letter_to_json(&l);
	r = json_dumpf(o, stdout, JSON_COMPACT) < 0 ? CTL_FAILED : CTL_OK;
	putchar('\n');
	json_decref(o);
	return r;
}
