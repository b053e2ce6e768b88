/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the spec that the guest packs for mosix-init, and that damaged specs are refused. */
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"
#include "job/init/init.h"
#include "test/unit/harness.h"

static const uint32_t groups[] = {4, 27, 100};
static const char *const argv[] = {"prog", "", "two words", NULL};
static const char *const envp[] = {"A=1", "PATH=/bin", NULL};

static void fill(struct init_spec *s)
{
	*s = (struct init_spec){
		.uid = 1000,
		.gid = 100,
		.groups = groups,
		.group_count = 3,
		.umask = 022,
		.limits = {{7, 1024, 1u << 20}, {3, UINT64_MAX, UINT64_MAX}},
		.limit_count = 2,
		.ignored_signals = 1,
		.cwd = "/home/user",
		.program = "/usr/bin/prog",
		.argv = argv,
		.envp = envp,
	};
}

static void test_round_trip(void **state)
{
	struct packer p = {0};
	struct init_spec a, b;

	fill(&a);
	init_spec_pack(&p, &a);
	assert_false(p.failed);
	assert_int_equal(init_spec_unpack(&b, p.data, p.len), 0);
	assert_int_equal(b.uid, 1000);
	assert_int_equal(b.gid, 100);
	assert_int_equal(b.group_count, 3);
	assert_memory_equal(b.groups, groups, sizeof(groups));
	assert_int_equal(b.umask, 022);
	assert_int_equal(b.limit_count, 2);
	assert_memory_equal(b.limits, a.limits, 2 * sizeof(*a.limits));
	assert_int_equal(b.ignored_signals, 1);
	assert_string_equal(b.cwd, "/home/user");
	assert_string_equal(b.program, "/usr/bin/prog");
	for (int i = 0; i < 3; i++)
		assert_string_equal(b.argv[i], argv[i]);
	assert_null(b.argv[3]);
	assert_string_equal(b.envp[1], envp[1]);
	assert_null(b.envp[2]);
	init_spec_done(&b);
	free(p.data);
}

static void test_inherited(void **state)
{
	struct init_descriptor list[] = {
		{0, INIT_STREAM, LINK_IN, 0, "/home/user/input", 77, UINT64_C(1) << 40},
		{63, INIT_COPY, 1, 0, NULL, 0, 0},
	};
	struct packer p = {0};
	struct init_spec s;

	fill(&s);
	s.pid = 4000000;
	s.parent_pid = 900;
	s.wait_all = true;
	s.descriptors = list;
	s.descriptor_count = 2;
	init_spec_pack(&p, &s);
	for (size_t cut = 0; cut < p.len; cut++)
		assert_true(init_spec_unpack(&s, p.data, cut) < 0);
	assert_int_equal(init_spec_unpack(&s, p.data, p.len), 0);
	assert_true(s.pid == 4000000 && s.parent_pid == 900 && s.wait_all && !s.never_moves);
	assert_int_equal(s.descriptor_count, 2);
	assert_string_equal(s.descriptors[0].path, list[0].path);
	assert_true(s.descriptors[0].inode == 77 && s.descriptors[0].offset == list[0].offset);
	assert_true(s.descriptors[1].number == 63 && s.descriptors[1].kind == INIT_COPY);
	assert_null(s.descriptors[1].path);
	init_spec_done(&s);
	free(p.data);
}

static void test_scripts(void **state)
{
	struct packer p = {0};
	struct init_spec s;

	fill(&s);
	while (s.script_count < SCRIPTS_MAX)
		s.scripts[s.script_count++] = (struct init_script){"job.sh", UINT64_MAX};
	init_spec_pack(&p, &s);
	for (size_t cut = 0; cut < p.len; cut++)
		assert_true(init_spec_unpack(&s, p.data, cut) < 0);
	assert_int_equal(init_spec_unpack(&s, p.data, p.len), 0);
	assert_true(s.script_count == SCRIPTS_MAX && !s.automatic);
	assert_string_equal(s.scripts[SCRIPTS_MAX - 1].path, "job.sh");
	assert_true(s.scripts[SCRIPTS_MAX - 1].digest == UINT64_MAX);
	init_spec_done(&s);
	/* The count precedes the length of the first path. */
	((uint8_t *)memmem(p.data, p.len, "job.sh", 6))[-5]++;
	assert_int_equal(init_spec_unpack(&s, p.data, p.len), -EPROTO);
	free(p.data);
}

/* The mosix-init of the job's home reads the spec, and may be of another version. */
static void test_versions(void **state)
{
	struct packer elsewhere = {0}, home = {0};
	struct init_spec s;
	uint32_t version;

	fill(&s);
	init_spec_pack(&elsewhere, &s);
	memcpy(&version, elsewhere.data, sizeof(version));
	assert_int_equal(version, 2);
	s.never_moves = true;
	init_spec_pack(&home, &s);
	assert_int_equal(home.len, elsewhere.len + 1);
	assert_int_equal(init_spec_unpack(&s, elsewhere.data, elsewhere.len), 0);
	assert_false(s.never_moves);
	init_spec_done(&s);
	assert_int_equal(init_spec_unpack(&s, home.data, home.len), 0);
	assert_true(s.never_moves);
	init_spec_done(&s);
	free(elsewhere.data);
	free(home.data);
}

static void test_damaged(void **state)
{
	struct packer p = {0};
	struct init_spec s;

	fill(&s);
	init_spec_pack(&p, &s);
	for (size_t cut = 0; cut < p.len; cut++) {
		int r = init_spec_unpack(&s, p.data, cut);

		assert_int_equal(r, -EPROTO);
	}
	/* Set a length that exceeds the data. */
	memset(p.data + 12, 0xff, 4);
	assert_int_equal(init_spec_unpack(&s, p.data, p.len), -EPROTO);
	free(p.data);
}

static void test_spec_strings(void **state)
{
	ProtobufCBinaryData b[] = {{3, (uint8_t *)"abc"}, {0, NULL}, {4, (uint8_t *)"a\0bc"}};
	char **v = NULL;

	assert_int_equal(strings_from(b, 2, &v), 0);
	assert_string_equal(v[0], "abc");
	assert_string_equal(v[1], "");
	assert_null(v[2]);
	strings_freep(&v);
	assert_int_equal(strings_from(b, 3, &v), -EINVAL);
	assert_null(v);
}

static void test_spec_mounts(void **state)
{
	ProtobufCBinaryData good[] = {{5, (uint8_t *)"/home"}};
	ProtobufCBinaryData bad[] = {{9, (uint8_t *)"/a/../etc"}};
	char **v = NULL;
	struct err e;

	assert_int_equal(job_spec_mounts(good, 1, &v, &e), 0);
	assert_string_equal(v[0], "/home");
	strings_freep(&v);
	assert_int_equal(job_spec_mounts(bad, 1, &v, &e), -EINVAL);
	assert_int_equal(job_spec_mounts(good, 10000, &v, &e), -EINVAL);
}

static void test_spec_init(void **state)
{
	ProtobufCBinaryData args[] = {{4, (uint8_t *)"true"}};
	uint32_t ignored[] = {1, 2, 0, 99};
	Mosix__JobSpec spec = MOSIX__JOB_SPEC__INIT;
	struct init_spec s;
	struct err e;

	assert_int_equal(job_spec_to_init(&spec, &s, &e), -EINVAL);
	spec.has_uid = spec.has_gid = spec.has_cwd = 1;
	spec.cwd = (ProtobufCBinaryData){1, (uint8_t *)"/"};
	assert_int_equal(job_spec_to_init(&spec, &s, &e), -EINVAL);
	spec.n_argv = 1;
	spec.argv = args;
	spec.n_ignored_signals = 4;
	spec.ignored_signals = ignored;
	assert_int_equal(job_spec_to_init(&spec, &s, &e), 0);
	assert_int_equal(s.ignored_signals, 3);
	assert_string_equal(s.argv[0], "true");
	assert_null(s.envp[0]);
	job_spec_init_done(&s);
}

static void test_automatic(void **state)
{
	for (int bits = 0; bits < 8; bits++) {
		struct packer p = {0};
		struct init_spec a, b;

		fill(&a);
		a.pid = 900;
		a.automatic = bits & 1;
		a.follows_group = bits & 2;
		a.adopts = bits & 4;
		a.blocked_signals = UINT64_C(1) << 63;
		a.program_inode = UINT64_C(1) << 40;
		a.cwd_inode = bits & 2;
		init_spec_pack(&p, &a);
		assert_int_equal(p.data[0], a.automatic ? 5 : 4);
		assert_int_equal(init_spec_unpack(&b, p.data, p.len), 0);
		assert_true(b.automatic == a.automatic && b.pid == a.pid);
		assert_int_equal(b.follows_group, a.automatic && a.follows_group);
		assert_int_equal(b.adopts, a.automatic && a.adopts);
		assert_int_equal(b.blocked_signals, a.automatic ? a.blocked_signals : 0);
		assert_int_equal(b.program_inode, a.automatic ? a.program_inode : 0);
		assert_int_equal(b.cwd_inode, a.cwd_inode);
		assert_string_equal(b.cwd, a.cwd);
		init_spec_done(&b);
		for (size_t cut = 0; cut < p.len; cut++)
			assert_true(init_spec_unpack(&b, p.data, cut) < 0);
		p.data[0] = 7;
		assert_int_equal(init_spec_unpack(&b, p.data, p.len), -EPROTO);
		free(p.data);
	}
}

#define DESCRIPTOR(fd, what, from)                                                 \
	&(Mosix__Descriptor)                                                       \
	{                                                                          \
		.number = (fd), .kind = MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_##what, \
		.source = (from)                                                   \
	}

static void test_stream_of(void **state)
{
	Mosix__StdioKind stdio[] = {MOSIX__STDIO_KIND__STDIO_TTY, MOSIX__STDIO_KIND__STDIO_PIPE,
				    MOSIX__STDIO_KIND__STDIO_PIPE};
	Mosix__Descriptor *list[] = {DESCRIPTOR(3, STREAM, LINK_EXTRA),
				     DESCRIPTOR(4, COPY, 3),
				     DESCRIPTOR(5, COPY, 4),
				     DESCRIPTOR(6, COPY, 2),
				     DESCRIPTOR(7, COPY, 0),
				     DESCRIPTOR(8, TOKENS, 1)};
	const unsigned int streams[] = {LINK_CONTROL, LINK_OUT,    LINK_ERR, LINK_EXTRA,
					LINK_EXTRA,   LINK_EXTRA,  LINK_ERR, LINK_CONTROL,
					LINK_CONTROL, LINK_CONTROL};
	Mosix__JobSpec s = {.stdio = stdio, .n_stdio = 3, .descriptors = list, .n_descriptors = 6};

	assert_int_equal(descriptor_spec_check(&s, NULL), -EINVAL);
	s.automatic = list[0]->on_demand = true;
	assert_int_equal(descriptor_spec_check(&s, NULL), 0);
	for (uint32_t fd = 0; fd < 10; fd++)
		assert_int_equal(descriptor_spec_stream_of(&s, fd), streams[fd]);
	s.err_to_out = true;
	assert_int_equal(descriptor_spec_stream_of(&s, 2), LINK_OUT);
	assert_int_equal(descriptor_spec_stream_of(&s, 6), LINK_OUT);
	list[0]->source++; /* an output cannot be on demand */
	assert_int_equal(descriptor_spec_check(&s, NULL), -EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_round_trip),   cmocka_unit_test(test_damaged),
		cmocka_unit_test(test_inherited),    cmocka_unit_test(test_versions),
		cmocka_unit_test(test_spec_strings), cmocka_unit_test(test_spec_mounts),
		cmocka_unit_test(test_spec_init),    cmocka_unit_test(test_automatic),
		cmocka_unit_test(test_stream_of),    cmocka_unit_test(test_scripts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
