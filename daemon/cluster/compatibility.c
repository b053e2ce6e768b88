/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the criu versions and CPU features that two nodes have reported (compatibility.h). */
#include "daemon/cluster/compatibility.h"

#include <errno.h>
#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "daemon/base/mosixd.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"

/* From this criu version on, images store the page count in a field that older versions ignore. */
#define CRIU_PAGES_MOVED 40200u

static int check_criu(const struct node *n, struct err *e)
{
	const Mosix__NodeInfo *info = node_info(n);

	if (!info)
		return err_set(e, -EAGAIN, "Nothing is known of %s yet; try again",
			       node_title(n->d, n->number));
	if (info->criu_problem && info->criu_problem[0])
		return err_set(e, -ENOTSUP, "%s cannot take part in a move: %s",
			       node_title(n->d, n->number), info->criu_problem);
	return 0;
}

static int check_versions(const Mosix__NodeInfo *from, const struct node *to, struct err *e)
{
	uint32_t here = from->criu_version, there = node_info(to)->criu_version;

	if (here < CRIU_PAGES_MOVED || there >= CRIU_PAGES_MOVED || !there)
		return 0;
	return err_set(e, -ENOTSUP,
		       "%s has criu %u.%u.%u, which cannot read what criu %u.%u.%u saves; install "
		       "%u.%u or later there",
		       node_title(to->d, to->number), there / 10000, there / 100 % 100, there % 100,
		       here / 10000, here / 100 % 100, here % 100, CRIU_PAGES_MOVED / 10000,
		       CRIU_PAGES_MOVED / 100 % 100);
}

int compatibility_check_saved(const Mosix__NodeInfo *from, const struct node *to,
			      const struct cpu *cpu, struct err *e)
{
	const struct cpu here = cpu_of_node(from), there = cpu_of_node(node_info(to));
	/* A job has no flags if its first node had not described itself yet. */
	struct cpu needed = cpu && cpu->flag_count ? *cpu : here;
	int r = check_versions(from, to, e);

	if (!needed.xsave_size)
		needed.xsave_size = here.xsave_size; /* a stored job may lack it */
	if (r == 0 && !cpu_is_suitable(&needed, &there, node_title(to->d, to->number), e))
		r = -ENOTSUP;
	return r;
}

int compatibility_check(const struct node *from, const struct node *to, const struct cpu *cpu,
			struct err *e)
{
	int r = check_criu(to, e);

	if (r == 0)
		r = check_criu(from, e);
	return r < 0 ? r : compatibility_check_saved(node_info(from), to, cpu, e);
}

bool compatibility_changes_registers(const struct cpu *cpu, const struct node *to)
{
	struct cpu there;

	if (!to || !node_info(to) || !cpu->flag_count)
		return false;
	there = cpu_of_node(node_info(to));
	return !cpu_has_same_registers(cpu, &there);
}

bool compatibility_is_other_kind(const struct cpu *cpu, const struct node *to)
{
	struct cpu there;

	if (!to || !node_info(to))
		return false;
	there = cpu_of_node(node_info(to));
	return compatibility_changes_registers(cpu, to) || !cpu_knows_maker(cpu, &there);
}

bool compatibility_lacks_consent(const Mosix__JobSpec *s, const struct cpu *cpu,
				 const struct node *to)
{
	return compatibility_is_other_kind(cpu, to) && !to->self && !s->any_kind && !s->n_allowed &&
	       !to->d->config.conf.any_cpu;
}

static size_t list_missing(const Mosix__NodeInfo *from, const Mosix__NodeInfo *to,
			   char list[CPU_LIST_MAX])
{
	const struct cpu a = cpu_of_node(from), b = cpu_of_node(to);

	return cpu_list_missing(&a, &b, list);
}

bool compatibility_lacks_instructions(const struct node *n, char list[CPU_LIST_MAX])
{
	return n && node_info(n) && list_missing(n->d->own_info, node_info(n), list) > 0;
}

uint32_t compatibility_own_class(const struct mosixd *d)
{
	const Mosix__NodeInfo *info = d->own_info;
	static XXH32_hash_t h; /* mosixd reads the CPU only once */

	if (h)
		return h;
	h = XXH32(&info->xfeatures, sizeof(info->xfeatures), info->xsave_size);
	for (size_t i = 0; i < info->n_cpu_flags; i++)
		h = XXH32(info->cpu_flags[i], strlen(info->cpu_flags[i]) + 1, h);
	h += !h;
	return h;
}

bool compatibility_can_start(struct node *n, enum cpu_need need)
{
	struct node_facts facts;
	char list[CPU_LIST_MAX];

	if (!n)
		return false;
	if (need == CPU_NEED_NOTHING || n->self || n->d->config.conf.any_cpu)
		return true;
	if (!node_is_linked(n) && gossip_io_facts(n, &facts) &&
	    facts.cpu_class == compatibility_own_class(n->d))
		return true;
	/* A hash cannot tell who has more. A link brings the details. */
	if (!node_info(n)) {
		if (link_can_be_made(n))
			link_make(n);
		return false;
	}
	return !list_missing(n->d->own_info, node_info(n), list) &&
	       (need != CPU_NEED_SAME || !list_missing(node_info(n), n->d->own_info, list));
}
