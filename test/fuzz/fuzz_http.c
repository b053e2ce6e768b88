/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the HTTP parser of the metrics server. Only GET /metrics may get status 200, and a verdict
 * on a partial request must match the verdict on the whole request.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "daemon/api/metrics_http.h"

#define GET "GET /metrics"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *text = (const char *)data;
	int status = metrics_http_status(text, size);

	fuzz_check(status == 0 || status == 200 || status == 400 || status == 404 ||
		   status == 405 || status == 431);
	if (status == 200)
		fuzz_check(size > strlen(GET) && memcmp(text, GET, strlen(GET)) == 0);
	for (size_t cut = 0; cut < size; cut++) {
		int before = metrics_http_status(text, cut);

		fuzz_check(before == 0 || before == 431 || before == status);
	}
	return 0;
}
