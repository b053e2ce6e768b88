/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reader of the Standard Workload Format. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "common/cleanup.h"
#include "sim/queue/swf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = strndup((const char *)data, size);
	struct swf log;
	struct err e;

	fuzz_check(text);
	if (swf_parse("log", text, &log, &e) < 0) {
		fuzz_check(strstr(e.text, "log"));
		return 0;
	}
	fuzz_check(log.count);
	for (size_t i = 0; i < log.count; i++) {
		const struct swf_job *j = &log.jobs[i];

		fuzz_check(j->submit_s >= (i ? j[-1].submit_s : 0) &&
			   j->submit_s <= SWF_SECONDS_MAX);
		fuzz_check(j->run_s >= 0 && j->run_s <= SWF_RUN_MAX_S);
		fuzz_check(j->cpus >= 1 && j->cpus <= SWF_CPUS_MAX);
		fuzz_check(j->requested_s >= 0 && j->kib_per_cpu >= 0);
	}
	free(log.jobs);
	return 0;
}
