/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the reading of #SBATCH lines, and of the values that their words may hold. */
#include "test/fuzz/fuzz.h"

#include <signal.h>
#include <string.h>

#include "cli/base/moment.h"
#include "cli/base/signal_name.h"
#include "cli/slurm/directives.h"
#include "cli/slurm/values.h"
#include "common/cleanup.h"
#include "common/config/quantity.h"

static void read_value(FILE *sink, const char *word)
{
	const struct name_facts facts = {.job_name = "%x", .user = "u", .host = "h", .id = 1001};
	const char *rest = word;
	const uint64_t job = id_take(&rest), id = strtoull(word, NULL, 10);

	fuzz_check(!job || job_of_id(id_of_job(job)) == job);
	fuzz_check(!job ||
		   id == (id < ID_FIRST ? (uint64_t)jobid_seq(job) * ID_HOMES + jobid_home(job)
					: id_of_job(job)));
	fuzz_check(time_limit_parse(word) == -1 || time_limit_parse(word) % 60 == 0);
	fuzz_check(signal_parse(word) <= SIGRTMAX);
	(void)moment_parse(word, 1800000000, MOMENT_SLURM);
	(void)quantity_parse_whole(word, QUANTITY_MIB, 0, UINT32_MAX, &(uint32_t){0});
	(void)hosts_write(sink, word);
	file_name_write(sink, word, &facts);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_file_ FILE *sink = fopen("/dev/null", "we");
	_cleanup_free_ char *text = calloc(size + 1, 1);
	struct directives d;
	size_t bytes = 0;

	fuzz_check(text && sink);
	if (size)
		memcpy(text, data, size);
	if (directives_read(&d, text, size, NULL) == 0) {
		fuzz_check(!strncmp(d.script, "#!", 2) && !d.argv[d.argc]);
		for (int i = 1; i < d.argc; i++) {
			bytes += strlen(d.argv[i]);
			fuzz_check(!strchr(d.argv[i], '\n'));
			if (i <= 16)
				read_value(sink, d.argv[i]);
		}
		fuzz_check(bytes <= size);
	}
	directives_free(&d);
	return 0;
}
