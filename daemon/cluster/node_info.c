/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects this node's NodeInfo from the kernel, the CPU and criu, and refuses a kernel that is too
 * old (node_info.h).
 */
#include "daemon/cluster/node_info.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "ckpt/criu/criu_usable.h"
#include "ckpt/process/cpu_features.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/version.h"
#include "daemon/base/instance.h"

#define KERNEL_MAJOR 6
#define KERNEL_MINOR 7

int node_info_check_kernel(const char *release, struct err *e)
{
	unsigned int major, minor;

	if (sscanf(release, "%u.%u", &major, &minor) != 2)
		return err_set(e, -ENOTSUP, "Cannot read the kernel's version from %.64s", release);
	if (major > KERNEL_MAJOR || (major == KERNEL_MAJOR && minor >= KERNEL_MINOR))
		return 0;
	return err_set(e, -ENOTSUP,
		       "MOSIX needs Linux %u.%u or newer, and this is %.64s: install a newer "
		       "kernel",
		       KERNEL_MAJOR, KERNEL_MINOR, release);
}

static void set_numbers(Mosix__NodeInfo *m, uint32_t node)
{
	long cpus = sysconf(_SC_NPROCESSORS_ONLN);
	long pages = sysconf(_SC_PHYS_PAGES);
	long page = sysconf(_SC_PAGESIZE);

	m->has_node = m->has_cpus = m->has_memory = m->has_journal = true;
	m->journal = instance_journal_id();
	m->node = node;
	m->cpus = cpus > 0 ? (uint32_t)cpus : 1;
	m->memory = pages > 0 && page > 0 ? (uint64_t)pages * (uint64_t)page : 0;
}

static int set_texts(Mosix__NodeInfo *m, const char *name, const struct utsname *u)
{
	int r;

	r = file_read_at(AT_FDCWD, "/proc/sys/kernel/random/boot_id", 128, &m->boot_id, NULL);
	if (r < 0)
		return r;
	m->boot_id[strcspn(m->boot_id, "\n")] = '\0';
	m->name = strdup(name);
	m->kernel = strdup(u->release);
	m->hostname = strdup(u->nodename);
	m->version = strdup(TEST_NUMBER("node/upgraded", 0) ? MOSIX_VERSION "+1" : MOSIX_VERSION);
	return m->name && m->kernel && m->hostname && m->version ? 0 : -ENOMEM;
}

static int set_cpu(Mosix__NodeInfo *m)
{
	struct cpu cpu;
	int r;

	r = cpu_read(&cpu);
	if (r < 0)
		return r;
	m->has_xfeatures = true;
	m->xfeatures = cpu.xfeatures;
	m->has_xsave_size = true;
	m->xsave_size = cpu.xsave_size;
	m->has_adapts_registers = m->adapts_registers = true;
	m->cpu_flags = cpu.flags;
	m->n_cpu_flags = cpu.flag_count;
	return 0;
}

int node_info_set_criu(Mosix__NodeInfo *m, uint32_t version)
{
	struct err e = {0};
	const bool usable = criu_usable(m->kernel, version, &e) == 0;
	const uint32_t number = usable ? TEST_NUMBER("node/criu-version", version) : 0;
	char *problem;

	if (number == m->criu_version && !strcmp(e.text, m->criu_problem ? m->criu_problem : ""))
		return 0;
	problem = usable ? NULL : strdup(e.text);
	if (!usable && !problem)
		return -ENOMEM;
	free(m->criu_problem);
	m->criu_problem = problem;
	m->has_criu_cause = !usable;
	m->criu_cause = e.cause;
	m->has_criu_version = true;
	m->criu_version = number;
	return 1;
}

int node_info_read(Mosix__NodeInfo **ret, uint32_t node, const char *name, struct err *e)
{
	Mosix__NodeInfo *m = calloc(1, sizeof(*m));
	struct utsname u;
	uint32_t criu;
	int r;

	if (!m || uname(&u) < 0) {
		free(m);
		return err_sys(e, -ENOMEM, "Cannot describe this node");
	}
	mosix__node_info__init(m);
	set_numbers(m, node);
	r = set_texts(m, name, &u);
	if (r == 0)
		r = set_cpu(m);
	if (r == 0)
		r = node_info_set_criu(m, criu_version(&criu) < 0 ? 0 : criu);
	if (r < 0) {
		msg_free(m);
		return err_sys(e, r, "Cannot describe this node");
	}
	*ret = m;
	return 0;
}
