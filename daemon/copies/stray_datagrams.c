/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects cgroups and ports in a BPF map, and empties it; see stray_datagrams.h. */
#include "daemon/copies/stray_datagrams.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/sockets/listening.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "job/container/bpf_program.h"

#define STRAYS_MAX 1024
#define PORTS_MAX 4 /* of one job in one report */
#define ALLOW 1

/* The program keeps the call in register 6. Register 10 points to the end of its stack. */
#define FIELD(name) ((int)offsetof(struct bpf_sock_addr, name))
#define LOAD(p, at) bpf_emit(p, BPF_LDX | BPF_MEM | BPF_W, 0, 6, at, 0)
#define PUSH(p, size, at) bpf_emit(p, BPF_STX | BPF_MEM | (size), 10, 0, at, 0)
#define TUPLE_AT (-40)
#define KEY_AT (-(int)sizeof(struct stray))

struct stray {
	uint64_t cgroup;
	uint64_t port; /* its low 16 bits, in network byte order */
};

static int map = -1;

static int call_bpf(enum bpf_cmd command, union bpf_attr *a)
{
	const int r = (int)syscall(SYS_bpf, command, a, sizeof(*a));

	return r < 0 ? -errno : r;
}

static void emit_is_loopback(struct bpf_program *p, bool is_v6)
{
	for (int i = 0; is_v6 && i < 4; i++) {
		LOAD(p, FIELD(user_ip6) + 4 * i);
		JUMP_IF(p, BPF_JNE, (int32_t)in6addr_loopback.s6_addr32[i], TO_END);
	}
	if (is_v6)
		return;
	LOAD(p, FIELD(user_ip4));
	bpf_emit(p, BPF_ALU | BPF_AND | BPF_K, 0, 0, 0, (int32_t)htonl(IN_CLASSA_NET));
	JUMP_IF(p, BPF_JNE, (int32_t)htonl(INADDR_LOOPBACK & IN_CLASSA_NET), TO_END);
}

/* Uses the destination for both ends of a struct bpf_sock_tuple. */
static void emit_has_no_server(struct bpf_program *p, bool is_v6)
{
	const int from = is_v6 ? FIELD(user_ip6) : FIELD(user_ip4), len = is_v6 ? 16 : 4;

	for (int at = 0; at < 2 * len; at += 4) {
		LOAD(p, from + at % len);
		PUSH(p, BPF_W, TUPLE_AT + at);
	}
	LOAD(p, FIELD(user_port));
	PUSH(p, BPF_H, TUPLE_AT + 2 * len);
	PUSH(p, BPF_H, TUPLE_AT + 2 * len + 2);
	COPY(p, 1, 6);
	COPY(p, 2, 10);
	ADD(p, 2, TUPLE_AT);
	SET(p, 3, 2 * len + 4);
	SET(p, 4, BPF_F_CURRENT_NETNS);
	SET(p, 5, 0);
	CALL(p, sk_lookup_udp);
	JUMP_IF_NULL(p, 3);
	COPY(p, 1, 0);
	CALL(p, sk_release);
	JUMP(p, TO_END);
}

static void emit_note(struct bpf_program *p)
{
	CALL(p, get_current_cgroup_id);
	PUSH(p, BPF_DW, KEY_AT);
	LOAD(p, FIELD(user_port));
	PUSH(p, BPF_DW, KEY_AT + (int)offsetof(struct stray, port));
	bpf_emit(p, BPF_LD | BPF_DW, 1, BPF_PSEUDO_MAP_FD, 0, map);
	bpf_emit(p, 0, 0, 0, 0, 0);
	COPY(p, 2, 10);
	ADD(p, 2, KEY_AT);
	COPY(p, 3, 2); /* the value means nothing */
	SET(p, 4, BPF_NOEXIST);
	CALL(p, map_update_elem);
}

/* Returns the descriptor that keeps the program attached, or a negative errno. */
static int attach(const char *cgroup, bool is_v6)
{
	const uint32_t hook = is_v6 ? BPF_CGROUP_UDP6_SENDMSG : BPF_CGROUP_UDP4_SENDMSG;
	_cleanup_fd_ int dir = open(cgroup, O_RDONLY | O_DIRECTORY | O_CLOEXEC), program = -1;
	struct bpf_program p = {0};
	union bpf_attr a;

	if (dir < 0)
		return -errno;
	COPY(&p, 6, 1);
	emit_is_loopback(&p, is_v6);
	emit_has_no_server(&p, is_v6);
	emit_note(&p);
	program = bpf_load(&p, ALLOW, BPF_PROG_TYPE_CGROUP_SOCK_ADDR, hook);
	memset(&a, 0, sizeof(a));
	a.link_create.target_fd = (uint32_t)dir;
	a.link_create.prog_fd = (uint32_t)program;
	a.link_create.attach_type = hook;
	return program < 0 ? program : call_bpf(BPF_LINK_CREATE, &a);
}

void stray_datagrams_watch(void)
{
	static int links[2] = {-1, -1};
	union bpf_attr a;
	int r;

	memset(&a, 0, sizeof(a));
	a.map_type = BPF_MAP_TYPE_HASH;
	a.key_size = sizeof(struct stray);
	a.value_size = 1;
	a.max_entries = STRAYS_MAX;
	fd_close(map);
	r = map = call_bpf(BPF_MAP_CREATE, &a);
	for (size_t i = 0; i < 2 && r >= 0; i++) {
		fd_close(links[i]);
		r = links[i] = attach(jobs_cgroup_path(), i == 1);
	}
	if (r < 0)
		log_warn("Users will not be told of datagrams that miss their home's localhost, "
			 "because this node refuses a BPF program: %s",
			 strerror(-r));
}

static size_t take_all(struct stray ret[STRAYS_MAX])
{
	uint8_t values[STRAYS_MAX];
	uint64_t position = 0;
	union bpf_attr a;
	int r;

	memset(&a, 0, sizeof(a));
	a.batch.map_fd = (uint32_t)map;
	a.batch.out_batch = (uintptr_t)&position;
	a.batch.keys = (uintptr_t)ret;
	a.batch.values = (uintptr_t)values;
	a.batch.count = STRAYS_MAX;
	r = call_bpf(BPF_MAP_LOOKUP_AND_DELETE_BATCH, &a);
	return r == 0 || r == -ENOENT ? a.batch.count : 0;
}

static void tell_home(const struct copy *c, uint16_t port)
{
	Mosix__Pull m = MOSIX__PULL__INIT;
	char text[80];

	snprintf(text, sizeof(text), "it sends datagrams to UDP port %u of localhost", port);
	m.has_job = m.has_gen = m.has_service = m.has_number = m.has_ended = true;
	m.has_missed = m.missed = true;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	m.text = text;
	m.service = SERVICE_UDP;
	m.number = port;
	m.ended = c->state == MOSIX__GUEST_STATE__GUEST_ENDED;
	(void)node_send(c->d, jobid_home(m.job), MOSIX__MSG_TYPE__MSG_PULL_REQUEST, &m.base);
}

void stray_datagrams_report(struct mosixd *d)
{
	static struct stray strays[STRAYS_MAX];
	const size_t count = take_all(strays);

	for (const struct copy *c = copies_first(d); c && count; c = c->hh.next) {
		const struct node *home = nodes_find(d, jobid_home(c->key.job));
		uint64_t cgroup;

		if (!home || home->self)
			continue;
		cgroup = copy_cgroup_id(c);
		for (size_t i = 0, ports = 0; i < count && ports < PORTS_MAX; i++) {
			if (strays[i].cgroup != cgroup)
				continue;
			tell_home(c, ntohs((uint16_t)strays[i].port));
			ports++;
		}
	}
}
