/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Rewrites entries of criu's images (see image_fix.h). Unknown fields, and entries that need no
 * change, stay as they are.
 */
#include "ckpt/criu/image_fix.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/preload/restore/zombie_status.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/interrupted_calls.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"
#include "common/pack.h"

#define MODE_COMPAT 2u
#define TASK_DEAD 2u

static int mark_zombie(Image__TaskCore *t)
{
	char *name;

	if (!t->comm || strlen(t->comm) >= strlen(ZOMBIE_MARK))
		return false;
	if (asprintf(&name, ZOMBIE_MARK "%u %s", t->exit_code, t->comm) < 0)
		return -ENOMEM;
	free(t->comm);
	t->comm = name;
	return true;
}

static int fix_core(ProtobufCMessage *m, void *arg)
{
	Image__Core *core = (Image__Core *)m;
	Image__Regs *regs = core->thread_info ? core->thread_info->gpregs : NULL;

	if (core->tc && core->tc->task_state == TASK_DEAD)
		return mark_zombie(core->tc);
	if (!regs || !regs->has_ax || !regs->has_orig_ax || !regs->has_ip)
		return false;
	if (regs->has_mode && regs->mode == MODE_COMPAT)
		return false;
	if (regs->ax != (uint64_t)-EINTR || !call_is_restartable(regs->orig_ax))
		return false;
	regs->ax = regs->orig_ax;
	regs->ip -= SYSCALL_INSN_LEN;
	return true;
}

static bool fix_timer(Image__Timerfd *t)
{
	if (!t || !t->ticks || t->vsec || t->vnsec || (!t->isec && !t->insec))
		return false;
	t->has_vsec = t->has_vnsec = 1;
	t->vsec = t->isec;
	t->vnsec = t->insec;
	return true;
}

static bool relax_file_checks(Image__RegFile *f, const struct image_names *names)
{
	bool keeps_size;

	/* A family's child may have opened a plain file in place of the kernel's. */
	if (f && f->name && f->has_size &&
	    (path_is_within(f->name, "/proc") || path_is_within(f->name, "/sys"))) {
		f->has_size = false;
		return true;
	}
	if (!names || !f || !f->name)
		return false;
	keeps_size = f->has_size && f->n_build_id && names->checks_programs;
	if ((f->has_size == keeps_size && !f->has_mode) || !names->is_known(names->arg, f->name))
		return false;
	f->has_size = keeps_size;
	f->has_mode = false;
	return true;
}

#define UNLINKED_NAME "/dev/shm/.mosix-unlinked."

static bool has_removed_name(const Image__UnixSocket *s)
{
	return s && s->deleted && s->name.len;
}

static bool has_replaced_name(const Image__UnixSocket *s)
{
	return s->name.len > strlen(UNLINKED_NAME) &&
	       memcmp(s->name.data, UNLINKED_NAME, strlen(UNLINKED_NAME)) == 0;
}

/*
 * Gives an unlinked datagram socket a name in /dev/shm that nothing else has. criu needs one to
 * connect the socket's clients, and unlinks it at once.
 */
static bool replace_socket_name(Image__UnixSocket *s)
{
	uint64_t random;
	char *name;

	if (s->type != SOCK_DGRAM || getrandom(&random, sizeof(random), 0) < 0 ||
	    asprintf(&name, UNLINKED_NAME "%016" PRIx64, random) < 0)
		return false;
	free(s->name.data);
	s->name = (ProtobufCBinaryData){strlen(name) + 1, (uint8_t *)name};
	free(steal_ptr(s->name_dir));
	return true;
}

/* Drops the name of a socket that was unlinked: criu would remove any socket that has it now. */
static bool drop_socket_name(Image__UnixSocket *s)
{
	if (!has_removed_name(s))
		return false;
	if (replace_socket_name(s))
		return true;
	s->name.len = 0;
	s->has_deleted = false;
	return true;
}

static int fix_file(ProtobufCMessage *m, void *arg)
{
	Image__File *f = (Image__File *)m;
	bool timer = fix_timer(f->tfd), file = relax_file_checks(f->reg, arg),
	     name = drop_socket_name(f->usk);

	return timer || file || name;
}

/*
 * Appends the entry to @out, fixed if necessary. Returns 1 if it changed, 0, or a negative errno.
 */
static int fix_entry(const ProtobufCMessageDescriptor *d, image_editor *fn, void *arg,
		     const uint8_t *entry, size_t len, struct packer *out)
{
	_cleanup_free_ uint8_t *packed = NULL;
	_cleanup_(msg_freep) ProtobufCMessage *m = NULL;
	int r;

	/* A job must not hide a core from the checks by filling its signal queue. */
	if (len > CHAN_FRAME_MAX && d != &image__core__descriptor) {
		pack_blob(out, entry, len);
		return 0;
	}
	m = msg_unpack_long(d, entry, len);
	if (!m)
		return -EBADMSG;
	r = fn(m, arg);
	if (r == 0)
		pack_blob(out, entry, len);
	if (r <= 0 || r == IMAGE_DROP)
		return r;
	r = msg_pack(m, &packed, &len);
	if (r < 0)
		return r;
	pack_blob(out, packed, len);
	return 1;
}

static int fix_image(uint32_t magic, const ProtobufCMessageDescriptor *d, image_editor *fn,
		     void *arg, const uint8_t *img, size_t len, uint8_t **ret, size_t *ret_len)
{
	size_t pos = IMAGE_HEADER, size;
	struct packer out = {0};
	const uint8_t *entry;
	int r, changed = 0;

	if (len > IMAGE_FIX_MAX)
		return -EFBIG;
	r = image_check(img, len, magic);
	if (r < 0)
		return r;
	pack_raw(&out, img, IMAGE_HEADER);
	while (r >= 0 && (r = image_next(img, len, &pos, &entry, &size)) > 0) {
		r = fix_entry(d, fn, arg, entry, size, &out);
		changed += r > 0;
	}
	if (r == 0)
		r = out.failed ? -ENOMEM : changed;
	if (r <= 0) {
		free(out.data);
		return r;
	}
	*ret = out.data;
	*ret_len = out.len;
	return r;
}

int image_edit(int images, const char *name, uint32_t magic, const ProtobufCMessageDescriptor *d,
	       image_editor *fn, void *arg)
{
	_cleanup_free_ uint8_t *img = NULL, *edited = NULL;
	size_t len, edited_len = 0;
	int r = images_read(images, name, IMAGE_FIX_MAX, &img, &len);

	if (r == 0)
		r = fix_image(magic, d, fn, arg, img, len, &edited, &edited_len);
	return r <= 0 ? r : images_write(images, name, edited, edited_len);
}

int image_fix_core(const uint8_t *img, size_t len, uint8_t **ret, size_t *ret_len)
{
	return fix_image(IMAGE_MAGIC_CORE, &image__core__descriptor, fix_core, NULL, img, len, ret,
			 ret_len);
}

bool image_has_dumped_core(const uint8_t *img, size_t len)
{
	_cleanup_(msg_freep) Image__Core *core = NULL;
	size_t pos = IMAGE_HEADER, size;
	const uint8_t *entry;

	if (image_check(img, len, IMAGE_MAGIC_CORE) == 0 &&
	    image_next(img, len, &pos, &entry, &size) > 0 && size <= CHAN_FRAME_MAX)
		core = msg_unpack(&image__core__descriptor, entry, size);
	return core && core->tc && core->tc->task_state == TASK_DEAD &&
	       WCOREDUMP(core->tc->exit_code);
}

int image_fix_files(const uint8_t *img, size_t len, const struct image_names *names, uint8_t **ret,
		    size_t *ret_len)
{
	return fix_image(IMAGE_MAGIC_FILES, &image__file__descriptor, fix_file,
			 (void *)(uintptr_t)names, img, len, ret, ret_len);
}

/*
 * Returns the entry's flags of enum image_content, or -EBADMSG. An entry that is too long to unpack
 * counts as an inotify instance with thousands of watches.
 */
static int content_of(const uint8_t *entry, size_t len)
{
	_cleanup_(msg_freep) Image__File *f =
		len > CHAN_FRAME_MAX ? NULL : msg_unpack(&image__file__descriptor, entry, len);

	if (!f)
		return len > CHAN_FRAME_MAX ? IMAGE_HAS_INOTIFY : -EBADMSG;
	if (f->has_type && f->type == IMAGE_FILE_INOTIFY)
		return IMAGE_HAS_INOTIFY;
	if (f->reg && f->reg->flags & O_PATH)
		return IMAGE_HAS_O_PATH;
	return has_removed_name(f->usk) && !has_replaced_name(f->usk) ? IMAGE_HAS_UNLINKED_SOCKET
								      : 0;
}

int image_files_content(const uint8_t *img, size_t len)
{
	size_t pos = IMAGE_HEADER, size;
	const uint8_t *entry;
	int r = image_check(img, len, IMAGE_MAGIC_FILES), found = 0;

	while (r >= 0 && (r = image_next(img, len, &pos, &entry, &size)) > 0) {
		r = content_of(entry, size);
		found |= r;
	}
	return r < 0 ? r : found;
}

/* ------------------------------------------------------------------ locks */

int image_add_locks(const uint8_t *img, size_t len, const ProtobufCBinaryData *entries,
		    size_t count, uint8_t **ret, size_t *ret_len)
{
	struct packer b = {0};

	if (len && image_check(img, len, IMAGE_MAGIC_FILE_LOCKS) < 0)
		return -EBADMSG;
	pack_raw(&b, img, len);
	if (!len) {
		pack_u32(&b, IMAGE_MAGIC_COMMON);
		pack_u32(&b, IMAGE_MAGIC_FILE_LOCKS);
	}
	for (size_t i = 0; i < count; i++)
		pack_blob(&b, entries[i].data, entries[i].len);
	if (b.failed) {
		free(b.data);
		return -ENOMEM;
	}
	*ret = b.data;
	*ret_len = b.len;
	return 0;
}
