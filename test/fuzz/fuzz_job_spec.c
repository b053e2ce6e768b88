/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes a guest's use of a JobSpec. An accepted one must reach mosix-init unchanged, and its
 * descriptors may lead only to streams that the job has.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"

static void check_stream(const Mosix__JobSpec *spec, uint32_t fd)
{
	const unsigned int stream = descriptor_spec_stream_of(spec, fd);

	fuzz_check(stream < LINK_STREAM_END);
	if (stream >= LINK_EXTRA)
		fuzz_check(descriptor_spec_streams(spec) >> (stream - LINK_EXTRA) & 1);
	else
		fuzz_check(stream <= LINK_ERR || stream == LINK_CONTROL);
}

static void check_init(const struct init_spec *s)
{
	struct packer one = {0}, two = {0};
	struct init_spec again;

	init_spec_pack(&one, s);
	fuzz_check(init_spec_unpack(&again, one.data, one.len) == 0);
	init_spec_pack(&two, &again);
	fuzz_check(one.len == two.len && memcmp(one.data, two.data, one.len) == 0);
	init_spec_done(&again);
	free(one.data);
	free(two.data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_(msg_freep) Mosix__JobSpec *spec =
		msg_unpack(&mosix__job_spec__descriptor, data, size);
	struct job_stdio_spec stdio;
	struct init_spec s;
	struct err e;

	if (!spec || job_spec_to_init(spec, &s, &e) < 0)
		return 0;
	check_init(&s);
	job_spec_init_done(&s);
	job_spec_to_stdio(spec, &stdio);
	for (size_t i = 0; i < spec->n_descriptors; i++)
		check_stream(spec, spec->descriptors[i]->number);
	for (size_t i = 0; i < spec->n_file_fds; i++)
		check_stream(spec, spec->file_fds[i]);
	return 0;
}
