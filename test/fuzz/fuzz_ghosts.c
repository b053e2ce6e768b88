/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the preparation of deleted files. The input holds several images, each after a byte with
 * its length. All temporary paths must be absolute, and the adapted images must still be readable.
 */
#include "test/fuzz/fuzz.h"

#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/criu/ghost_files.h"
#include "ckpt/criu/image_directory.h"
#include "common/array.h"

static const char *const names[] = {"remap-fpath.img", "files.img", "mountpoints-1.img",
				    "ghost-file-1.img", "ghost-file-2.img"};
#define NAME_COUNT ARRAY_SIZE(names)

static bool prepare(int dir)
{
	static const struct job_tree tree = {.user = {.uid = 1000, .gid = 1000}};
	struct ghost_files *g;
	const char *paths;
	size_t len;

	if (ghost_files_prepare(&g, dir, &tree, NULL) < 0)
		return false;
	paths = ghost_files_paths(g, &len);
	for (size_t i = 0; i < len; i += strlen(paths + i) + 1)
		fuzz_check(paths[i] == '/' && paths[len - 1] == '\0');
	ghost_files_free(g);
	return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char path[] = "/tmp/mosix-fuzz.XXXXXX";
	const int dir = mkdtemp(path) ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	size_t at = 0;

	fuzz_check(dir >= 0);
	for (size_t i = 0; i < NAME_COUNT && at < size; i++) {
		const size_t len = MIN(data[at], size - at - 1);

		fuzz_check(images_write(dir, names[i], data + at + 1, len) == 0);
		at += 1 + len;
	}
	if (prepare(dir))
		fuzz_check(prepare(dir));
	for (size_t i = 0; i < NAME_COUNT; i++)
		unlinkat(dir, names[i], 0);
	close(dir);
	fuzz_check(rmdir(path) == 0);
	return 0;
}
