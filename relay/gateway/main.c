/* SPDX-License-Identifier: GPL-2.0-or-later */
/* main() of mosix-gateway (gateway.h). */
#include <argp.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/version.h"
#include "relay/gateway/gateway.h"

#define CONFIG_FD 3
#define ERROR_FD 4

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	if (key != 'r')
		return ARGP_ERR_UNKNOWN;
	*(bool *)state->input = true;
	return 0;
}

static const struct argp argp = {
	.options = (const struct argp_option[]){{"remove", 'r', NULL, 0,
						 "remove the device and the rules for jobs", 0},
						{0}},
	.parser = parse_option,
	.doc = "Makes this node the gateway of MOSIX jobs that have their own network. Started by "
	       "mosixd, which gives the ports on descriptor 3 and reads errors from descriptor 4.",
};

/*
 * By default the answer to a client that has sent its FIN is lost if it takes more than 60 s. Only
 * a kernel that cannot change this for the jobs alone gets the change for all connections.
 */
static int apply_rules(const Mosix__GatewayConfig *m, struct pool pool, struct err *e)
{
	const int seconds = conntrack_established_seconds();
	int r = -ENOTSUP;

	for (int own_name = 1; r < 0 && own_name >= 0; own_name--) {
		if (FAIL_POINT("gateway/timeouts") == 0 &&
		    rules_apply(m, pool, (struct rule_extras){seconds, own_name}, NULL) == 0)
			return 0;
		r = rules_apply(m, pool, (struct rule_extras){0, own_name}, e);
	}
	if (r == 0)
		conntrack_raise_close_wait(seconds);
	return r;
}

static int apply_config(struct err *e)
{
	_cleanup_(msg_freep) Mosix__GatewayConfig *m =
		msg_read_file(&mosix__gateway_config__descriptor, CONFIG_FD);
	const struct pool pool = m ? pool_of(m->pool, m->prefix) : (struct pool){0};
	/* A run that an earlier daemon has started may not have finished. */
	_cleanup_fd_ int lock = open(CONF_RUN "/gateway.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	int r;

	if (!m || !pool.prefix)
		return err_set(e, -EINVAL, "only mosixd starts this program");
	(void)flock(lock, LOCK_EX);
	/* The rules come first, because they guard the device. */
	r = apply_rules(m, pool, e);
	if (r == 0)
		r = device_prepare(pool, e);
	return r < 0 ? r : conntrack_clean(m, pool, e);
}

const char *argp_program_version = "mosix-gateway " MOSIX_VERSION;

int main(int argc, char **argv)
{
	const bool has_error_fd = fcntl(ERROR_FD, F_GETFD) >= 0;
	bool remove = false;
	struct err e;

	argp_parse(&argp, argc, argv, 0, NULL, &remove);
	if (remove) {
		device_remove();
		(void)rules_run("delete table " GATEWAY_TABLE, NULL);
		return 0;
	}
	if (apply_config(&e) == 0)
		return 0;
	if (has_error_fd)
		dprintf(ERROR_FD, "%s", e.text);
	else
		fprintf(stderr, "mosix-gateway: %s\n", e.text);
	return 1;
}
