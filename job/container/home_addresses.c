/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes and attaches the programs that replace addresses in calls; see home_addresses.h. */
#include "job/container/home_addresses.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/job_address.h"
#include "job/container/bpf_program.h"

#define ALLOW 1
/* Register 1 holds the call, whose addresses and port are in network byte order. */
#define FIELD(name) ((int)offsetof(struct bpf_sock_addr, name))
#define LOAD(p, at) bpf_emit(p, BPF_LDX | BPF_MEM | BPF_W, 0, 1, at, 0)
#define STORE(p, at) bpf_emit(p, BPF_STX | BPF_MEM | BPF_W, 1, 0, at, 0)

/* Writes a replacement for the IPv4 address in the field @at. */
typedef void rule_fn(struct bpf_program *p, const Mosix__JobNetwork *spec, int at);

static void emit_bind(struct bpf_program *p, const Mosix__JobNetwork *spec, int at)
{
	const size_t count = spec->n_home_addresses;

	LOAD(p, at);
	for (size_t i = 0; i < count; i++)
		JUMP_IF(p, BPF_JEQ, (int32_t)htonl(spec->home_addresses[i]), (int)(count - i));
	JUMP(p, TO_END);
	SET(p, 0, (int32_t)htonl(spec->address));
	STORE(p, at);
}

/* Replaces the address by @to if the port is one of home's. */
static void emit_for_home_port(struct bpf_program *p, const Mosix__JobNetwork *spec, int at,
			       uint32_t to)
{
	const size_t count = spec->n_home_ports;

	LOAD(p, FIELD(user_port));
	for (size_t i = 0; i < count; i++)
		JUMP_IF(p, BPF_JEQ, htons((uint16_t)spec->home_ports[i]), (int)(count - i));
	JUMP(p, TO_END);
	SET(p, 0, (int32_t)htonl(to));
	STORE(p, at);
}

static uint32_t gateway_of(const Mosix__JobNetwork *spec)
{
	return pool_gateway(pool_of(spec->address, spec->prefix));
}

static void emit_connect(struct bpf_program *p, const Mosix__JobNetwork *spec, int at)
{
	LOAD(p, at);
	bpf_emit(p, BPF_ALU | BPF_AND | BPF_K, 0, 0, 0, (int32_t)htonl(IN_CLASSA_NET));
	JUMP_IF(p, BPF_JNE, (int32_t)htonl(INADDR_LOOPBACK & IN_CLASSA_NET), TO_END);
	emit_for_home_port(p, spec, at, gateway_of(spec));
}

/* An X11 client chooses its cookie by this address. Root needs the real one, to move the socket. */
static void emit_peer_name(struct bpf_program *p, const Mosix__JobNetwork *spec, int at)
{
	COPY(p, 6, 1);
	CALL(p, get_current_uid_gid);
	COPY(p, 1, 6);
	JUMP_IF(p, BPF_JEQ, 0, TO_END);
	LOAD(p, at);
	JUMP_IF(p, BPF_JNE, (int32_t)htonl(gateway_of(spec)), TO_END);
	emit_for_home_port(p, spec, at, INADDR_LOOPBACK);
}

/* Java, for one, writes IPv4 addresses as ::ffff:a.b.c.d. */
static int load_program(const Mosix__JobNetwork *spec, rule_fn *rule, uint32_t hook, bool is_mapped)
{
	const uint32_t mapped[] = {0, 0, htonl(0xffff)};
	struct bpf_program p = {0};
	int at = is_mapped ? FIELD(user_ip6) : FIELD(user_ip4);

	LOAD(&p, FIELD(protocol));
	JUMP_IF(&p, BPF_JNE, IPPROTO_TCP, TO_END);
	for (int i = 0; is_mapped && i < 3; i++, at += 4) {
		LOAD(&p, at);
		JUMP_IF(&p, BPF_JNE, (int32_t)mapped[i], TO_END);
	}
	rule(&p, spec, at);
	return bpf_load(&p, ALLOW, BPF_PROG_TYPE_CGROUP_SOCK_ADDR, hook);
}

static int attach(const Mosix__JobNetwork *spec, const char *cgroup, rule_fn *rule,
		  const uint32_t hooks[2])
{
	_cleanup_fd_ int dir = open(cgroup, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir < 0)
		return -errno;
	for (int i = 0; i < 2; i++) {
		_cleanup_fd_ int program = load_program(spec, rule, hooks[i], i);
		union bpf_attr a;

		if (program < 0)
			return program;
		memset(&a, 0, sizeof(a));
		a.target_fd = (uint32_t)dir;
		a.attach_bpf_fd = (uint32_t)program;
		a.attach_type = hooks[i];
		a.attach_flags = BPF_F_ALLOW_MULTI;
		if (syscall(SYS_bpf, BPF_PROG_ATTACH, &a, sizeof(a)) < 0)
			return -errno;
	}
	return 0;
}

int home_addresses_allow_bind(const Mosix__JobNetwork *spec, const char *cgroup)
{
	static const uint32_t hooks[] = {BPF_CGROUP_INET4_BIND, BPF_CGROUP_INET6_BIND};

	return spec->n_home_addresses ? attach(spec, cgroup, emit_bind, hooks) : 0;
}

int home_addresses_lead_ports(const Mosix__JobNetwork *spec, const char *cgroup)
{
	static const uint32_t hooks[] = {BPF_CGROUP_INET4_CONNECT, BPF_CGROUP_INET6_CONNECT};
	static const uint32_t name_hooks[] = {BPF_CGROUP_INET4_GETPEERNAME,
					      BPF_CGROUP_INET6_GETPEERNAME};
	const int r = spec->n_home_ports ? attach(spec, cgroup, emit_connect, hooks) : 0;

	return r == 0 && spec->n_home_ports ? attach(spec, cgroup, emit_peer_name, name_hooks) : r;
}
