/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects this node's load, converts it to the Load message, and sends it in an extra Ping when a
 * node must learn it at once (advertised_load.h).
 */
#include "daemon/cluster/advertised_load.h"

#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "policy/balance/load.h"

void load_from_facts(const struct node_facts *f, Mosix__Load *ret)
{
	ret->has_load = ret->has_memory_free = ret->has_guests = ret->has_jobs = true;
	ret->has_cpus = ret->has_speed = ret->has_runnable = ret->has_memory_total = true;
	ret->has_flags = ret->has_classes = ret->has_cpu_class = true;
	ret->load = load_index(f);
	ret->memory_free = (uint64_t)f->mem_free << 20;
	ret->has_promised_mib = f->mem_promised != 0;
	ret->promised_mib = f->mem_promised;
	ret->guests = f->guests;
	ret->jobs = f->jobs;
	ret->cpus = f->cpus;
	ret->has_cores = node_cores(f) < f->cpus;
	ret->cores = f->cores;
	ret->speed = f->speed;
	ret->runnable = f->runnable;
	ret->memory_total = (uint64_t)f->mem_total << 20;
	ret->flags = f->flags;
	ret->classes = f->classes;
	ret->cpu_class = f->cpu_class;
}

void advertised_load_facts(struct mosixd *d, uint32_t to, struct node_facts *ret)
{
	*ret = (struct node_facts){0};
	PUBLISH(d, describe_load, d, to, ret);
}

void advertised_load_fill(struct mosixd *d, uint32_t to, Mosix__Load *ret)
{
	struct job_counts counts = {0};
	struct node_facts f;

	advertised_load_facts(d, to, &f);
	load_from_facts(&f, ret);
	PUBLISH(d, count_jobs, d, &counts);
	ret->has_waiting = ret->has_parked = true;
	ret->waiting = counts.waiting;
	ret->parked = counts.parked;
	ret->has_gpus_free = d->own_info->n_gpus != 0;
	ret->gpus_free = counts.free_gpus;
}

void advertised_load_send(struct mosixd *d, uint32_t node)
{
	Mosix__Load load = MOSIX__LOAD__INIT;
	Mosix__Ping m = MOSIX__PING__INIT;

	advertised_load_fill(d, node, &load);
	m.load = &load;
	(void)node_send(d, node, MOSIX__MSG_TYPE__MSG_PING, &m.base);
}

void load_copy_queue(Mosix__Load *to, const Mosix__Load *from)
{
	to->has_waiting = to->has_parked = from->has_waiting;
	to->waiting = from->waiting;
	to->parked = from->parked;
	to->has_gpus_free = from->has_gpus_free;
	to->gpus_free = from->gpus_free;
}

void load_copy(Mosix__Load *to, const Mosix__Load *from)
{
	mosix__load__init(to);
	to->has_load = to->has_memory_free = to->has_guests = to->has_jobs = true;
	to->has_cpus = to->has_speed = to->has_runnable = to->has_memory_total = true;
	to->has_flags = to->has_classes = to->has_cpu_class = true;
	to->load = from->load;
	to->memory_free = from->memory_free;
	to->promised_mib = from->promised_mib;
	to->guests = from->guests;
	to->jobs = from->jobs;
	to->cpus = from->cpus;
	to->has_cores = from->has_cores;
	to->cores = from->cores;
	to->speed = from->speed;
	to->runnable = from->runnable;
	to->memory_total = from->memory_total;
	to->flags = from->flags;
	to->classes = from->classes;
	to->cpu_class = from->cpu_class;
	load_copy_queue(to, from);
}
