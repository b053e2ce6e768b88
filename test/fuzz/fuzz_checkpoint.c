/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the reader of checkpoint files: without the key, no input may yield a record that was not
 * sealed. The corpus was sealed with the keys below, and its page records contain only "p".
 */
#include "test/fuzz/fuzz.h"

#include <fcntl.h>
#include <unistd.h>

#include "ckpt/checkpoint/file.h"
#include "common/cleanup.h"
#include "common/fd.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file f = CHECKPOINT_FILE_NULL;
	static const uint8_t key[KEY_SIZE], cluster[KEY_SIZE] = {1};
	char path[] = "/tmp/mosix-fuzz.XXXXXX";
	_cleanup_fd_ int fd = mkstemp(path);
	struct record record = {0};
	struct err e = {0};
	int r;

	fuzz_check(fd >= 0 && fd_write_full(fd, data, size) == 0);
	r = checkpoint_file_open(&f, AT_FDCWD, path, (struct checkpoint_keys){key, cluster}, &e);
	unlink(path);
	while (r == 0 && record.kind != RECORD_END) {
		r = checkpoint_file_read(&f, &record, &e);
		for (size_t i = 0; record.kind == RECORD_PAGES && i < record.len; i++)
			fuzz_check(record.body[i] == 'p');
	}
	fuzz_check(r < 0 ? *e.text : f.offset == size);
	return 0;
}
