/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Picks frames from the image stream in a checkpoint, without storing any page; see records.h. */
#include "ckpt/verify/records.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "ckpt/criu/image_directory.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/word_list.h"

struct image_name {
	char s[IMAGE_NAME_MAX];
};

static int append_to_image(int images, const char *name, const uint8_t *data, size_t len)
{
	static const char *const wanted[] = {"core-",        "fdinfo-",         "files.img", "ids-",
					     "mountpoints-", "remap-fpath.img", NULL};
	_cleanup_fd_ int fd = -1;

	if (!word_list_has_prefix_of(wanted, name) || !images_is_image_name(name))
		return 0;
	fd = openat(images, name, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : fd_write_full(fd, data, len);
}

static int take_frame(struct records *to, struct image_name *names, const struct record *record)
{
	const uint8_t *body = record->body + XFER_HEADER;
	struct xfer_head h;

	if (record->len < XFER_HEADER || xfer_head_unpack(record->body, &h) < 0 ||
	    h.len != record->len - XFER_HEADER || h.id >= XFER_FILES_MAX)
		return -EBADMSG;
	if (h.kind == XFER_EXTRA && !to->extra)
		to->extra = msg_unpack(&worker__extra__descriptor, body, h.len);
	if (h.kind == XFER_FILE)
		snprintf(names[h.id].s, IMAGE_NAME_MAX, "%.*s", (int)h.len, (const char *)body);
	if (h.kind != XFER_DATA)
		return 0;
	to->memory_bytes += h.len;
	return append_to_image(to->images, names[h.id].s, body, h.len);
}

int records_read(struct records *to, struct checkpoint_file *f, struct err *e)
{
	_cleanup_free_ struct image_name *names = calloc(XFER_FILES_MAX, sizeof(*names));
	struct record record = {0};
	int r = names ? 0 : -ENOMEM;

	while (r == 0 && record.kind != RECORD_END) {
		r = checkpoint_file_read(f, &record, e);
		if (r < 0)
			return r;
		if (record.kind == RECORD_PAGES)
			to->memory_bytes += record.len;
		else if (record.kind == RECORD_FRAME && to->images >= 0)
			r = take_frame(to, names, &record);
	}
	if (r == 0 && to->images >= 0 && !to->extra)
		r = -EBADMSG;
	return r < 0 ? err_sys(e, r, "cannot read the images in %s", f->name) : 0;
}
