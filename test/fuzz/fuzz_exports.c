/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parser of /etc/mosix/exports. Accepted lines must have normalised paths and valid node
 * ranges. An error must name the file.
 */
#include <string.h>

#include "common/cleanup.h"
#include "common/config/exports.h"
#include "test/fuzz/text_file.h"

static void check_line(const struct exports *all, const struct export *x)
{
	const size_t len = strlen(x->path);

	fuzz_check(x->path[0] == '/' && (len == 1 || x->path[len - 1] != '/'));
	fuzz_check(!strstr(x->path, "//") && !strstr(x->path, "/../") && !strstr(x->path, "/./"));
	fuzz_check(x->node_words && x->node_words % 2 == 0 && x->access <= EXPORT_WRITE);
	for (size_t i = 0; i < x->node_words; i += 2)
		fuzz_check(x->nodes[i] && x->nodes[i] <= x->nodes[i + 1] &&
			   x->nodes[i + 1] <= 65535);
	/* A later line may override this one. */
	fuzz_check(exports_has_access_below(all, x->nodes[0], "/",
					    exports_access(all, x->nodes[0], x->path)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct map_node node = {.number = 2, .name = "n2"};
	_cleanup_(exports_done) struct exports all = {0};
	struct err e = {0};
	char path[64];
	_cleanup_fd_ int fd = text_file(data, size, path);

	if (exports_load(&all, path, &(struct map){&node, 1}, &e) < 0)
		fuzz_check(all.count == 0 && strstr(e.text, path));
	for (size_t i = 0; i < all.count; i++)
		check_line(&all, &all.list[i]);
	if (all.count) {
		const struct export *last = &all.list[all.count - 1];

		fuzz_check(exports_access(&all, last->nodes[0], last->path) == last->access);
	}
	return 0;
}
