/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl join adds this machine to an existing cluster. It fetches the letter of invite.c by ssh
 * or with a token, adopts the cluster's shared settings, runs the steps of steps.c and waits for
 * links to the other nodes. It refuses if the administrator has set a value here that differs from
 * the cluster's.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/node_fields.h"
#include "cli/ctl/setup/commands.h"
#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"

#define JOIN_SECONDS 20
#define CONNECT_MS 5000

/* ------------------------------------------------------------------ fetching the letter by ssh */

/*
 * The command that ssh runs on the node. It uses sh because the login shell may be any shell. The
 * two %s are this machine's name and address.
 */
#define REMOTE                                                              \
	"sh -c 'if [ \"$(id -u)\" = 0 ]; then s=; else s=\"sudo -n\"; fi; " \
	"exec $s mosixctl invite --print-key %s %s'"

static int explain_ssh(const char *host, int status, struct err *e)
{
	if (status == 127)
		return err_set(e, -ENOENT,
			       "%s has no mosixctl or no sudo: install MOSIX (and sudo) there",
			       host);
	if (status != 255)
		return err_set(
			e, -EIO,
			"%s did not let this machine join (see above). To join without root access "
			"over ssh, run 'mosixctl invite' there and 'mosixctl join %s --token' here",
			host, host);
	return err_set(e, -EIO,
		       "ssh to %s failed. To join without ssh, run 'mosixctl invite' there and "
		       "'mosixctl join %s --token' here",
		       host, host);
}

/* Predicts this machine's address in the cluster. Leaves @ret empty if that is not possible yet. */
static void guess_address(const struct ctl *ctl, char ret[INET_ADDRSTRLEN])
{
	const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	const char *at = strrchr(ctl->argv[0], '@');
	struct in_addr own = {0};
	struct addrinfo *list;
	struct sockaddr_in sin;

	ret[0] = '\0';
	if (ctl->address) {
		(void)inet_pton(AF_INET, ctl->address, &own);
	} else if (getaddrinfo(at ? at + 1 : ctl->argv[0], NULL, &hints, &list) == 0) {
		memcpy(&sin, list->ai_addr, sizeof(sin));
		own = address_towards(sin.sin_addr);
		freeaddrinfo(list);
	}
	if (own.s_addr)
		inet_ntop(AF_INET, &own, ret, INET_ADDRSTRLEN);
}

static int ask_by_ssh(const struct ctl *ctl, struct letter *ret, struct err *e)
{
	char name[HOST_NAME_MAX + 1] = "", address[INET_ADDRSTRLEN];
	char remote[sizeof(REMOTE) + HOST_NAME_MAX + INET_ADDRSTRLEN];
	const char *host = ctl->argv[0];
	const char *const argv[] = {"ssh", "-o", "ConnectTimeout=15", "--", host, remote, NULL};
	_cleanup_(run_done) struct program_result r;
	int ret_run;

	(void)gethostname(name, sizeof(name) - 1);
	guess_address(ctl, address);
	snprintf(remote, sizeof(remote), REMOTE, letter_is_valid_name(name) ? name : "-", address);
	ret_run = run_program(argv, false, &r);
	if (ret_run < 0)
		return err_sys(e, ret_run, "cannot run ssh");
	if (!r.output)
		return err_set(e, -ENOENT,
			       "cannot find ssh: install it, or run 'mosixctl invite' on %s "
			       "and 'mosixctl join %s --token' here",
			       host, host);
	return r.status ? explain_ssh(host, r.status, e) : letter_read(r.output, ret, e);
}

/* ------------------------------------------------------------------ settings */

/* A setting that all nodes of a cluster must share. */
struct common_setting {
	const char *section, *key;
	uint32_t wanted, own, usual;
};

static void list_settings(const struct setup *s, const struct letter *l,
			  struct common_setting ret[2])
{
	struct conf usual;

	conf_init(&usual);
	ret[0] = (struct common_setting){"node", "port", l->port, s->conf.port, usual.port};
	ret[1] = (struct common_setting){"cluster", "grace", l->grace, s->conf.grace, usual.grace};
}

/*
 * Fails, before anything is changed, if the administrator has set a value here that differs from
 * the cluster's.
 */
static int check_settings(const struct setup *s, const struct letter *l)
{
	struct common_setting list[2];

	list_settings(s, l, list);
	for (size_t i = 0; i < 2; i++)
		if (list[i].wanted != list[i].own && list[i].own != list[i].usual)
			return ctl_error("%s has %s = %u, but the cluster has %u: change the "
					 "setting, then join again",
					 CONF_FILE, list[i].key, list[i].own, list[i].wanted);
	return 0;
}

static int take_setting(struct setup *s, const struct common_setting *c, struct err *e)
{
	char text[16];

	if (c->wanted == c->own)
		return 0;
	snprintf(text, sizeof(text), "%u", c->wanted);
	s->restart = true;
	return conf_file_set(CONF_FILE, c->section, c->key, text, e);
}

static int take_map(struct setup *s, const struct letter *l, struct err *e)
{
	int r;

	if (!l->map || access(s->conf.map_path, F_OK) == 0)
		return 0;
	r = file_replace_at(AT_FDCWD, s->conf.map_path, l->map, strlen(l->map), 0644);
	if (r < 0)
		return err_sys(e, r, "cannot write %s", s->conf.map_path);
	s->restart = true;
	setup_note(s, "map", true, "received: %s", s->conf.map_path);
	return 0;
}

static int take_settings(struct setup *s, const struct letter *l)
{
	struct common_setting list[2];
	struct err e;
	int r;

	list_settings(s, l, list);
	r = take_setting(s, &list[0], &e);
	if (r == 0)
		r = take_setting(s, &list[1], &e);
	if (r == 0)
		r = take_map(s, l, &e);
	return r < 0 ? ctl_fail(CTL_FAILED, &e) : 0;
}

/* ------------------------------------------------------------------ reaching the cluster */

/* Checks that the first seed accepts connections; otherwise joining cannot succeed. */
static int probe_first_seed(const struct letter *l, struct err *e)
{
	struct sockaddr_in sin = {.sin_family = AF_INET, .sin_port = htons(l->port)};
	char text[24];
	int fd;

	snprintf(text, sizeof(text), "%.*s", (int)strcspn(l->seeds, ":,"), l->seeds);
	if (inet_pton(AF_INET, text, &sin.sin_addr) != 1)
		return err_set(e, -EINVAL, "the seed '%s' is not an IPv4 address", text);
	fd = connect_within(&sin, CONNECT_MS);
	if (fd < 0)
		return err_set(
			e, fd,
			"cannot reach %s on port %u (%s): open that port there for TCP and "
			"UDP, or choose another address there with 'mosixctl init --address'",
			text, l->port, strerror(-fd));
	fd_close(fd);
	return 0;
}

/*
 * Builds the list of seeds. With --address, that address comes first, because the first seed can
 * tell mosixd which address this machine has.
 */
static int seeds_with_address(const struct setup *s, const struct letter *l, char *buf, size_t size)
{
	struct in_addr a;
	char text[24];
	int r;

	if (!s->ctl->address) {
		snprintf(buf, size, "%s", l->seeds);
		return 0;
	}
	r = setup_parse_address(s->ctl->address, &a);
	if (!r)
		snprintf(buf, size, "%s, %s", address_text(a, l->port, text), l->seeds);
	return r;
}

/*
 * Waits for links to all living nodes, or the final check would blame those that have yet to dial.
 * When the time is up, one link is enough.
 */
static int wait_for_others(struct setup *s, const struct letter *l)
{
	time_t end = time(NULL) + JOIN_SECONDS;

	for (;;) {
		_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
		int r = ctl_ask_op(s->ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
		const bool is_late = time(NULL) >= end;
		bool has_link = false, lacks_link = false;

		if (r)
			return r;
		for (size_t i = 0; i < nodes->n_nodes; i++) {
			const Mosix__NodeRow *row = nodes->nodes[i];

			has_link |= row->up && !row->self;
			lacks_link |= !strcmp(node_state_text(row), "unlinked");
		}
		if (has_link && (!lacks_link || is_late))
			return 0;
		if (is_late)
			break;
		usleep(200 * 1000);
	}
	return ctl_error("mosixd runs here, but no other node answers it: open port %u for "
			 "TCP and UDP on this machine and on the others",
			 l->port);
}

/* ------------------------------------------------------------------ the command */

static int join_cluster(struct setup *s, const struct letter *l)
{
	char seeds[sizeof(l->seeds) + 24];
	struct err e;
	int r;

	if (probe_first_seed(l, &e) < 0)
		return ctl_fail(CTL_FAILED, &e);
	r = seeds_with_address(s, l, seeds, sizeof(seeds));
	if (!r)
		r = setup_check_key(s, l);
	if (!r)
		r = check_settings(s, l);
	if (!r)
		r = setup_key(s, l);
	if (!r)
		r = take_settings(s, l);
	if (!r)
		r = setup_seeds(s, seeds);
	if (!r)
		r = setup_number(s, l->number);
	if (!r)
		r = setup_service(s);
	if (!r)
		r = wait_for_others(s, l);
	if (!r)
		r = setup_mfs(s);
	return r ? r : setup_report(s, false);
}

int ctl_join(struct ctl *ctl)
{
	_cleanup_(letter_done) struct letter l = {0};
	struct setup s;
	struct err e;
	int r;

	if (ctl->argc != 1 || ctl->argv[0][0] == '-')
		return ctl_usage("join needs a machine that is in the cluster: its name or "
				 "address, or USER@HOST");
	r = setup_begin(&s, ctl);
	if (!r &&
	    (ctl->token ? token_fetch_letter(ctl->argv[0], &l, &e) : ask_by_ssh(ctl, &l, &e)) < 0)
		r = ctl_fail(CTL_FAILED, &e);
	if (!r)
		r = join_cluster(&s, &l);
	json_decref(s.steps);
	return r;
}
