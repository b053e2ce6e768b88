/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the requests of waiting jobs share their environments (daemon/queue/samples.h). */
#include "common/net/message.h"
#include "daemon/queue/samples.h"
#include "policy/random.h"
#include "test/unit/harness.h"

#define JOBS 300
#define SHELLS 3
#define ENVIRONMENT_BYTES 100000

/* Each job has the environment of one of the shells, with its own number in the middle. */
static ProtobufCBinaryData environment_of(unsigned int job)
{
	static uint8_t text[ENVIRONMENT_BYTES];
	struct random r;

	random_seed(&r, job % SHELLS);
	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = (uint8_t)('a' + random_next(&r) % 26);
	memcpy(text + sizeof(text) / 2, &job, sizeof(job));
	return (ProtobufCBinaryData){sizeof(text), text};
}

static bool shrink(struct samples *s, unsigned int number, Mosix__WaitingJob *job)
{
	ProtobufCBinaryData environment = environment_of(number);
	Mosix__JobStart m = MOSIX__JOB_START__INIT;
	Mosix__JobSpec spec = MOSIX__JOB_SPEC__INIT;
	Mosix__SampleRequest *fresh;

	spec.has_job = true;
	spec.job = number + 1;
	spec.n_envp = 1;
	spec.envp = &environment;
	m.spec = &spec;
	mosix__waiting_job__init(job);
	assert_int_equal(samples_shrink(s, &m, job, &fresh), 0);
	return fresh;
}

static void test_like_requests_share_a_sample(void **state)
{
	static Mosix__WaitingJob jobs[JOBS];
	struct samples s = {0};

	for (unsigned int i = 0; i < JOBS; i++) {
		assert_int_equal(shrink(&s, i, &jobs[i]), i < SHELLS);
		assert_in_range(jobs[i].difference.len, 1, 200);
	}
	for (unsigned int i = 0; i < JOBS; i++) {
		Mosix__JobStart *m = samples_expand(&s, &jobs[i]);

		assert_int_equal(m->spec->job, i + 1);
		assert_memory_equal(m->spec->envp[0].data, environment_of(i).data,
				    ENVIRONMENT_BYTES);
		msg_free(m);
		samples_release(&s, jobs[i].sample);
		free(jobs[i].difference.data);
	}
	assert_int_equal(s.bytes, 0);
}

static void test_a_damaged_job_gives_no_request(void **state)
{
	struct samples s = {0}, none = {0};
	Mosix__WaitingJob job;

	shrink(&s, 0, &job);
	assert_null(samples_expand(&none, &job));
	while (job.difference.len--)
		assert_null(samples_expand(&s, &job));
	samples_release(&s, job.sample);
	free(job.difference.data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_like_requests_share_a_sample),
		cmocka_unit_test(test_a_damaged_job_gives_no_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
