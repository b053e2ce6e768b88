/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serialises struct init_spec (init.h): the guest packs it and mosix-init unpacks it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "job/init/init.h"

/* The guest uses the lowest version that has all that the job needs. */
#define SPEC_VERSION 2u
#define SPEC_VERSION_STAYS 3u
#define SPEC_VERSION_INHERITS 4u
#define SPEC_VERSION_AUTOMATIC 5u
#define SPEC_HAS_SCRIPTS 0x100u /* added to any version */
#define SPEC_HAS_CLOCKS 0x200u  /* likewise */
#define SPEC_HAS_CWD_INODE 0x400u
#define SPEC_ADDITIONS (SPEC_HAS_SCRIPTS | SPEC_HAS_CLOCKS | SPEC_HAS_CWD_INODE)

static void pack_string(struct packer *p, const char *s)
{
	pack_blob(p, s, strlen(s) + 1);
}

static void pack_strings(struct packer *p, const char *const *v)
{
	uint32_t n = 0;

	while (v[n])
		n++;
	pack_u32(p, n);
	for (uint32_t i = 0; i < n; i++)
		pack_string(p, v[i]);
}

static void pack_inherited(struct packer *p, const struct init_spec *s)
{
	pack_u32(p, s->pid);
	pack_u32(p, s->parent_pid);
	pack_u8(p, s->wait_all);
	pack_blob(p, s->tether, s->tether_size);
	pack_u32(p, (uint32_t)s->descriptor_count);
	for (size_t i = 0; i < s->descriptor_count; i++) {
		const struct init_descriptor *d = &s->descriptors[i];

		pack_u32(p, d->number);
		pack_u32(p, d->kind);
		pack_u32(p, d->source);
		pack_u32(p, d->flags);
		pack_u64(p, d->inode);
		pack_u64(p, d->offset);
		pack_u8(p, d->path != NULL);
		if (d->path)
			pack_string(p, d->path);
	}
}

static void pack_scripts(struct packer *p, const struct init_spec *s)
{
	pack_u8(p, (uint8_t)s->script_count);
	for (size_t i = 0; i < s->script_count; i++) {
		pack_string(p, s->scripts[i].path);
		pack_u64(p, s->scripts[i].digest);
	}
}

static uint32_t lowest_version(const struct init_spec *s)
{
	if (s->automatic)
		return SPEC_VERSION_AUTOMATIC;
	if (s->pid || s->wait_all || s->descriptor_count || s->tether_size)
		return SPEC_VERSION_INHERITS;
	return s->never_moves ? SPEC_VERSION_STAYS : SPEC_VERSION;
}

void init_spec_pack(struct packer *p, const struct init_spec *s)
{
	const uint32_t version = lowest_version(s);

	pack_u32(p, version | (s->script_count ? SPEC_HAS_SCRIPTS : 0) |
			    (s->has_clock_offsets ? SPEC_HAS_CLOCKS : 0) |
			    (s->cwd_inode ? SPEC_HAS_CWD_INODE : 0));
	pack_u32(p, s->uid);
	pack_u32(p, s->gid);
	pack_u32(p, (uint32_t)s->group_count);
	for (size_t i = 0; i < s->group_count; i++)
		pack_u32(p, s->groups[i]);
	pack_u32(p, s->umask);
	pack_u32(p, (uint32_t)s->limit_count);
	for (size_t i = 0; i < s->limit_count; i++) {
		pack_u32(p, s->limits[i].resource);
		pack_u64(p, s->limits[i].soft);
		pack_u64(p, s->limits[i].hard);
	}
	pack_u64(p, s->ignored_signals);
	pack_u8(p, s->background);
	if (version >= SPEC_VERSION_STAYS)
		pack_u8(p, s->never_moves);
	if (version >= SPEC_VERSION_INHERITS)
		pack_inherited(p, s);
	if (version >= SPEC_VERSION_AUTOMATIC) {
		pack_u8(p, s->follows_group);
		pack_u8(p, s->adopts);
		pack_u64(p, s->blocked_signals);
		pack_u64(p, s->program_inode);
	}
	if (s->script_count)
		pack_scripts(p, s);
	if (s->has_clock_offsets) {
		pack_u64(p, (uint64_t)s->clock_offsets.monotonic_ns);
		pack_u64(p, (uint64_t)s->clock_offsets.boottime_ns);
	}
	if (s->cwd_inode)
		pack_u64(p, s->cwd_inode);
	pack_string(p, s->cwd);
	pack_string(p, s->program);
	pack_strings(p, s->argv);
	pack_strings(p, s->envp);
	/* The output file is optional and last. */
	if (s->output)
		pack_string(p, s->output);
	if (s->output && s->keeps_output)
		pack_u8(p, true);
}

static const char *unpack_string(struct unpacker *u)
{
	size_t len;
	const char *s = (const char *)unpack_blob(u, INIT_SPEC_MAX, &len);

	if (!len || s[len - 1] != '\0')
		u->failed = true;
	return u->failed ? NULL : s;
}

static const char *const *unpack_strings(struct unpacker *u)
{
	uint32_t n = unpack_u32(u);
	const char **v;

	/* Each string takes at least five bytes: its length and a NUL. */
	if (u->failed || n > u->len / 5) {
		u->failed = true;
		return NULL;
	}
	v = calloc((size_t)n + 1, sizeof(*v));
	for (uint32_t i = 0; v && i < n; i++)
		v[i] = unpack_string(u);
	return v;
}

static const uint32_t *unpack_groups(struct unpacker *u, size_t *ret_count)
{
	uint32_t n = unpack_u32(u), *groups;

	if (u->failed || n > INIT_GROUPS_MAX || n > u->len / 4) {
		u->failed = true;
		return NULL;
	}
	groups = calloc((size_t)n + 1, sizeof(*groups));
	for (uint32_t i = 0; groups && i < n; i++)
		groups[i] = unpack_u32(u);
	*ret_count = n;
	return groups;
}

static void unpack_inherited(struct unpacker *u, struct init_spec *s)
{
	uint32_t count;

	s->pid = unpack_u32(u);
	s->parent_pid = unpack_u32(u);
	s->wait_all = unpack_bool(u);
	s->tether = unpack_blob(u, INIT_SPEC_MAX, &s->tether_size);
	count = unpack_u32(u);
	if (count <= INIT_DESCRIPTORS_MAX)
		s->descriptors = calloc(count + 1, sizeof(*s->descriptors));
	u->failed |= !s->descriptors;
	while (!u->failed && s->descriptor_count < count) {
		struct init_descriptor *d = &s->descriptors[s->descriptor_count++];

		d->number = unpack_u32(u);
		d->kind = unpack_u32(u);
		d->source = unpack_u32(u);
		d->flags = unpack_u32(u);
		d->inode = unpack_u64(u);
		d->offset = unpack_u64(u);
		d->path = unpack_bool(u) ? unpack_string(u) : NULL;
	}
}

static void unpack_scripts(struct unpacker *u, struct init_spec *s)
{
	const uint8_t count = unpack_u8(u);

	u->failed |= count > SCRIPTS_MAX;
	while (!u->failed && s->script_count < count) {
		struct init_script *script = &s->scripts[s->script_count++];

		script->path = unpack_string(u);
		script->digest = unpack_u64(u);
	}
}

static int unpack_all(struct unpacker *u, struct init_spec *s)
{
	const uint32_t head = unpack_u32(u), version = head & ~SPEC_ADDITIONS;

	if (version < SPEC_VERSION || version > SPEC_VERSION_AUTOMATIC)
		return -EPROTO;
	s->uid = unpack_u32(u);
	s->gid = unpack_u32(u);
	s->groups = unpack_groups(u, &s->group_count);
	s->umask = unpack_u32(u);
	s->limit_count = unpack_u32(u);
	if (s->limit_count > INIT_LIMITS_MAX)
		return -EPROTO;
	for (size_t i = 0; i < s->limit_count; i++) {
		s->limits[i].resource = unpack_u32(u);
		s->limits[i].soft = unpack_u64(u);
		s->limits[i].hard = unpack_u64(u);
	}
	s->ignored_signals = unpack_u64(u);
	s->background = unpack_bool(u);
	s->never_moves = version >= SPEC_VERSION_STAYS && unpack_bool(u);
	if (version >= SPEC_VERSION_INHERITS)
		unpack_inherited(u, s);
	s->automatic = version >= SPEC_VERSION_AUTOMATIC;
	if (s->automatic) {
		s->follows_group = unpack_bool(u);
		s->adopts = unpack_bool(u);
		s->blocked_signals = unpack_u64(u);
		s->program_inode = unpack_u64(u);
	}
	if (head & SPEC_HAS_SCRIPTS)
		unpack_scripts(u, s);
	s->has_clock_offsets = head & SPEC_HAS_CLOCKS;
	if (s->has_clock_offsets) {
		s->clock_offsets.monotonic_ns = (int64_t)unpack_u64(u);
		s->clock_offsets.boottime_ns = (int64_t)unpack_u64(u);
	}
	s->cwd_inode = head & SPEC_HAS_CWD_INODE ? unpack_u64(u) : 0;
	s->cwd = unpack_string(u);
	s->program = unpack_string(u);
	s->argv = unpack_strings(u);
	s->envp = unpack_strings(u);
	if (!u->failed && u->len)
		s->output = unpack_string(u);
	s->keeps_output = u->len && unpack_bool(u);
	if (u->failed || u->len)
		return -EPROTO;
	if (!s->groups || !s->argv || !s->envp)
		return -ENOMEM;
	return s->argv[0] ? 0 : -EPROTO;
}

void init_spec_done(struct init_spec *s)
{
	free((void *)(uintptr_t)s->groups);
	free((void *)(uintptr_t)s->argv);
	free((void *)(uintptr_t)s->envp);
	free(s->descriptors);
	*s = (struct init_spec){0};
}

int init_spec_unpack(struct init_spec *ret, const uint8_t *data, size_t len)
{
	struct unpacker u = {.data = data, .len = len};
	struct init_spec s = {0};
	int r = unpack_all(&u, &s);

	if (r < 0) {
		init_spec_done(&s);
		return r;
	}
	*ret = s;
	return 0;
}
