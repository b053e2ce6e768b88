/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Corrects criu's image files where criu would lose state or refuse the restore: interrupted system
 * calls, timers, unlinked sockets, changed files and locks held at other nodes. The worker applies
 * these fixes between dump and restore. Also tells which unusual kinds of file the job holds.
 */
#ifndef MOSIX_CKPT_CRIU_IMAGE_FIX_H
#define MOSIX_CKPT_CRIU_IMAGE_FIX_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

#define IMAGE_FIX_MAX (64u << 20) /* size of the largest image that is parsed, in bytes */

#define IMAGE_DROP 2

/* Gets one entry of an image. Returns 1 if it has changed it, IMAGE_DROP, 0 or a negative errno. */
typedef int image_editor(ProtobufCMessage *entry, void *arg);

/*
 * Calls @fn for each entry of the image @name, which is of the kind @magic, and writes the image
 * back if an entry has changed. Returns 0 or a negative errno.
 */
int image_edit(int images, const char *name, uint32_t magic, const ProtobufCMessageDescriptor *d,
	       image_editor *fn, void *arg);

/*
 * Fixes core-*.img. A thread that was blocked in poll(), nanosleep(), futex() … would get EINTR,
 * which breaks programs that do not expect it. Makes the thread restart the call; calls_shorten()
 * lets a signal interrupt it after all. Also marks a zombie (ckpt/preload/restore/zombie_status.h).
 *
 * Returns the number of threads changed. If that is above 0, *ret is a new image, which the caller
 * frees; otherwise *ret is untouched. Errors: -EBADMSG (not an image of that kind), -ENOMEM,
 * -EFBIG.
 */
int image_fix_core(const uint8_t *img, size_t len, uint8_t **ret, size_t *ret_len);
/* True for the core-*.img of a zombie whose status has WCOREDUMP. */
bool image_has_dumped_core(const uint8_t *img, size_t len);

struct image_names {
	bool (*is_known)(const void *arg, const char *name);
	const void *arg;
	bool checks_programs; /* criu still refuses a program or library that was rebuilt */
};

/*
 * Fixes files.img. A periodic timerfd that has expired and was not read would come back disarmed:
 * arms it for one interval. Also drops or replaces the names of unlinked unix sockets.
 *
 * Makes criu accept the files that @names knows (NULL: none) even if their size or mode has changed
 * since the dump, such as logs that others write to. The caller must check that the job gets the
 * right files. Returns the same as image_fix_core().
 */
int image_fix_files(const uint8_t *img, size_t len, const struct image_names *names, uint8_t **ret,
		    size_t *ret_len);

enum image_content {
	IMAGE_HAS_INOTIFY = 1,         /* an inotify(7) instance */
	IMAGE_HAS_UNLINKED_SOCKET = 2, /* a unix socket whose name image_fix_files() will take */
	IMAGE_HAS_DUMPED_CORE = 4,     /* see image_has_dumped_core() */
	IMAGE_HAS_O_PATH = 8,          /* see held_programs.h */
};

/* Returns the flags of enum image_content for files.img, or -EBADMSG. */
int image_files_content(const uint8_t *img, size_t len);

/*
 * Appends entries to filelocks.img, or creates that image if @len is 0. Returns 0 with a new image
 * in *ret, which the caller frees; or -EBADMSG or -ENOMEM.
 */
int image_add_locks(const uint8_t *img, size_t len, const ProtobufCBinaryData *entries,
		    size_t count, uint8_t **ret, size_t *ret_len);

#endif
