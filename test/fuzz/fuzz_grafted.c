/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the edits of a split's images. The input holds a Graft, an Extra and the images, each
 * after a byte with its length. Edited images must bear the same edit again.
 */
#include "test/fuzz/fuzz.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/state/grafted.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/pack.h"

static const char *const names[] = {"pstree.img", "tty-info.img", "ids-7.img", "fdinfo-2.img",
				    "files.img"};

static const uint8_t *next_part(struct unpacker *u, size_t *ret_len)
{
	const size_t len = u->len ? unpack_u8(u) : 0;

	*ret_len = MIN(len, u->len);
	return unpack_raw(u, *ret_len);
}

static void *next_message(struct unpacker *u, const ProtobufCMessageDescriptor *d)
{
	size_t len;
	const uint8_t *part = next_part(u, &len);

	return msg_unpack(d, part, len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct unpacker u = {.data = data, .len = size};
	_cleanup_(msg_freep) Worker__Graft *graft = next_message(&u, &worker__graft__descriptor);
	_cleanup_(msg_freep) Worker__Extra *extra = next_message(&u, &worker__extra__descriptor);
	char path[] = "/tmp/mosix-fuzz.XXXXXX";
	int dir;

	if (!graft || !extra)
		return 0;
	dir = mkdtemp(path) ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	fuzz_check(dir >= 0);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		size_t len;
		const uint8_t *image = next_part(&u, &len);

		fuzz_check(!len || images_write(dir, names[i], image, len) == 0);
	}
	if (grafted_edit_images(dir, graft, extra) == 0)
		fuzz_check(grafted_edit_images(dir, graft, extra) == 0);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		unlinkat(dir, names[i], 0);
	close(dir);
	fuzz_check(rmdir(path) == 0);
	return 0;
}
