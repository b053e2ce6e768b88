/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes a job's list of processes, and its queries of home's /proc. */
#include "test/fuzz/fuzz.h"

#include <stdlib.h>

#include "job/names/processes.h"
#include "job/twins/process_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct unpacker u = {.data = data, .len = size};
	struct packer answer = {};

	for (struct process_record r; process_record_unpack(&u, &r);)
		fuzz_check(r.pid > 1 && strlen(r.name) < sizeof(r.name) &&
			   r.length <= PROCESS_ARGUMENTS_MAX &&
			   r.arguments + r.length <= data + size);
	if (processes_answer(data, size, &answer))
		fuzz_check(answer.failed || answer.len >= sizeof(struct process_answer));
	free(answer.data);
	return 0;
}
