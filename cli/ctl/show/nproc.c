/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl nproc: prints the number for make -j and its like. */
#include <stdio.h>

#include "cli/base/capacity.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/show/commands.h"
#include "common/cleanup.h"
#include "common/net/message.h"

int ctl_nproc(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	uint64_t cpus = 0, nodes = 0;
	json_t *o;
	int r;

	if (ctl->argc)
		return ctl_usage("nproc takes no argument");
	r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &m);
	/* Without a number, make -j$(mosixctl nproc) would start everything at once. */
	if (r && !ctl->json)
		puts("1");
	if (r)
		return r;
	for (size_t i = 0; i < m->n_nodes; i++) {
		cpus += capacity_cpus(m->nodes[i]);
		nodes += capacity_cpus(m->nodes[i]) > 0;
	}
	if (!ctl->json) {
		printf("%u\n", capacity_tasks(cpus));
		return CTL_OK;
	}
	o = json_object();
	ctl_json_put_uint(o, "nproc", capacity_tasks(cpus));
	ctl_json_put_uint(o, "cpus", cpus);
	ctl_json_put_uint(o, "nodes", nodes);
	return ctl_json_print(o);
}
