/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fuzzes the list of kept files: each entry of a list that is accepted must be safe to use. */
#include "test/fuzz/fuzz.h"

#include <string.h>

#include "ckpt/kept/list.h"
#include "common/cleanup.h"
#include "common/net/message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_(msg_freep) Kept__List *list = kept_list_unpack(data, size);
	_cleanup_(msg_freep) Kept__List *rebuilt = kept_list_new();

	for (size_t i = 0; list && i < list->n_files; i++) {
		const Kept__File *f = list->files[i];
		uint64_t bytes = 0;
		Kept__File *added;

		fuzz_check(*f->path == '/' && !strstr(f->path, "/../"));
		fuzz_check(kept_list_find(list, f->path) == f);
		for (size_t k = 0; k < f->n_pieces; k++) {
			(void)kept_has_sum(f, k, kept_sum_of(list, "", 0));
			bytes += kept_piece_bytes(f, k);
		}
		fuzz_check(!f->has_sums || bytes == f->size);
		if (kept_list_add(rebuilt, f->path, f->uses, &added) == 0)
			fuzz_check(!f->path[1] || kept_list_parent(rebuilt, added));
	}
	return 0;
}
