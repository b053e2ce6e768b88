/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits the images and the memory of a process that has left its family; see grafted.h. */
#include "ckpt/state/grafted.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <unistd.h>
#include <linux/capability.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/files/file_places.h"
#include "ckpt/files/open_files.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/inject.h"
#include "common/cleanup.h"
#include "common/net/message.h"

struct edit {
	const Worker__Graft *graft;
	Worker__Extra *extra;
	char fd_image[32];
	uint32_t pids[GRAFTED_MAX], pid; /* the process and its descendants; the one being edited */
	size_t count;
	uint32_t *files; /* File.id for each of graft->fds */
};

/* criu lists a process after its ancestors, and before its descendants. */
static int edit_process(ProtobufCMessage *m, void *arg)
{
	struct edit *e = arg;
	const Worker__Graft *g = e->graft;
	Image__Process *p = (Image__Process *)m;

	if (p->pid != g->pid && !e->count)
		return 0;
	if (e->count == GRAFTED_MAX)
		return -E2BIG;
	e->pids[e->count++] = p->pid;
	p->group = g->group;
	p->session = p->session == g->pid ? g->pid : 1;
	return 1;
}

static int edit_terminal(ProtobufCMessage *m, void *arg)
{
	((Image__Terminal *)m)->group = ((struct edit *)arg)->graft->foreground;
	return 1;
}

static int note_fd_image(ProtobufCMessage *m, void *arg)
{
	struct edit *e = arg;

	snprintf(e->fd_image, sizeof(e->fd_image), "fdinfo-%u.img",
		 ((Image__TaskIds *)m)->files_id);
	return 0;
}

static int note_file(ProtobufCMessage *m, void *arg)
{
	const Image__Fd *fd = (Image__Fd *)m;
	struct edit *e = arg;

	for (size_t i = 0; e->pid == e->graft->pid && i < e->graft->n_fds; i++)
		if (e->graft->fds[i] == fd->number)
			e->files[i] = fd->id;
	return 0;
}

/* Returns the pipe that replaces the file @id, or 0. */
static uint32_t find_pipe(const struct edit *e, uint32_t id)
{
	for (size_t i = 0; i < e->graft->n_fds; i++)
		if (e->files[i] == id)
			return e->graft->pipes[i];
	return 0;
}

static void forget_place(const struct edit *e, uint64_t place)
{
	for (size_t i = 0; i < e->extra->n_files; i++)
		if ((uint32_t)e->extra->files[i]->pid == e->pid)
			open_files_forget(e->extra->files[i], place);
}

static int edit_fd(ProtobufCMessage *m, void *arg)
{
	Image__Fd *fd = (Image__Fd *)m;

	if (!find_pipe(arg, fd->id))
		return 0;
	fd->type = IMAGE_FILE_PIPE;
	forget_place(arg, fd->number);
	return 1;
}

static int turn_into_pipe(Image__File *f)
{
	Image__Pipe pipe = IMAGE__PIPE__INIT;

	if (f->type != IMAGE_FILE_REGULAR || !f->reg)
		return -EBADMSG;
	pipe.has_id = pipe.has_inode = pipe.has_flags = pipe.has_owner = true;
	pipe.id = f->id;
	pipe.flags = (f->reg->flags & O_ACCMODE) == O_RDONLY
			     ? O_RDONLY
			     : O_WRONLY | (f->reg->flags & O_APPEND);
	pipe.owner = f->reg->owner;
	f->pipe = msg_copy(&pipe.base);
	f->type = IMAGE_FILE_PIPE;
	msg_free(steal_ptr(f->reg));
	return f->pipe ? 0 : -ENOMEM;
}

static int edit_file(ProtobufCMessage *m, void *arg)
{
	Image__File *f = (Image__File *)m;
	const uint32_t pipe = find_pipe(arg, f->id);
	const int r = pipe && !f->pipe ? turn_into_pipe(f) : 0;

	if (!pipe || r < 0)
		return r;
	f->pipe->inode = pipe;
	return 1;
}

/* A deleted file that has become a pipe needs no copy. */
static int drop_remap(ProtobufCMessage *m, void *arg)
{
	return find_pipe(arg, ((Image__Remap *)m)->orig_id) ? IMAGE_DROP : 0;
}

/* criu leaves out an image that would be empty. */
static int edit_image(int images, const char *name, uint32_t magic,
		      const ProtobufCMessageDescriptor *descriptor, image_editor *edit,
		      struct edit *e)
{
	return faccessat(images, name, F_OK, 0) < 0
		       ? 0
		       : image_edit(images, name, magic, descriptor, edit, e);
}

static int edit_descriptors(int images, uint32_t pid, struct edit *e)
{
	char ids[32];
	int r;

	e->pid = pid;
	snprintf(ids, sizeof(ids), "ids-%u.img", pid);
	r = edit_image(images, ids, IMAGE_MAGIC_IDS, &image__task_ids__descriptor, note_fd_image,
		       e);
	if (r == 0)
		r = edit_image(images, e->fd_image, IMAGE_MAGIC_FDINFO, &image__fd__descriptor,
			       note_file, e);
	return r < 0 ? r
		     : edit_image(images, e->fd_image, IMAGE_MAGIC_FDINFO, &image__fd__descriptor,
				  edit_fd, e);
}

int grafted_edit_images(int images, const Worker__Graft *g, Worker__Extra *extra)
{
	_cleanup_free_ uint32_t *files = calloc(g->n_fds + 1, sizeof(*files));
	struct edit e = {.graft = g, .extra = extra, .pid = g->pid, .files = files};
	int r;

	if (!files || g->n_pipes != g->n_fds)
		return files ? -EPROTO : -ENOMEM;
	for (size_t i = 0; i < g->n_semaphores; i++)
		forget_place(&e, file_places_of_mapping(g->semaphores[i]));
	r = edit_image(images, "pstree.img", IMAGE_MAGIC_PROCESSES, &image__process__descriptor,
		       edit_process, &e);
	if (r == 0)
		r = edit_image(images, "tty-info.img", IMAGE_MAGIC_TERMINALS,
			       &image__terminal__descriptor, edit_terminal, &e);
	for (size_t i = 0; r == 0 && i < e.count; i++)
		r = edit_descriptors(images, e.pids[i], &e);
	if (r == 0)
		r = edit_image(images, "remap-fpath.img", IMAGE_MAGIC_REMAP_FPATH,
			       &image__remap__descriptor, drop_remap, &e);
	return r < 0 ? r
		     : edit_image(images, "files.img", IMAGE_MAGIC_FILES, &image__file__descriptor,
				  edit_file, &e);
}

static int mark_semaphores(struct injection *in, pid_t pid, const Worker__Graft *g)
{
	unsigned int has_left = true;

	for (size_t i = 0; i < g->n_semaphores; i++) {
		const long at = (long)g->semaphores[i];
		uint64_t mark = FAR_MARK;

		if (inject_call(in, SYS_mmap, at, FAR_PAGE_BYTES, PROT_READ | PROT_WRITE,
				MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE) != at ||
		    inject_swap(pid, g->semaphores[i] + FAR_MARK_OFFSET, &mark, sizeof(mark)) < 0 ||
		    inject_call(in, SYS_mprotect, at, FAR_PAGE_BYTES, PROT_READ, 0) < 0)
			return -EFAULT;
	}
	return g->library ? inject_swap(pid, g->library + offsetof(struct far_state, has_left),
					&has_left, sizeof(has_left))
			  : 0;
}

static int drop_capability(struct injection *in, pid_t pid)
{
	struct {
		struct __user_cap_header_struct head;
		struct __user_cap_data_struct sets[2];
	} caps = {.head = {_LINUX_CAPABILITY_VERSION_3, pid}};
	const uint64_t at = inject_find_room(in, pid, sizeof(caps));
	long r;

	if (!at || syscall(SYS_capget, &caps.head, caps.sets) < 0)
		return -EFAULT;
	caps.head.pid = 0;
	caps.sets[0].effective = caps.sets[0].permitted &= ~(1u << CAP_SYS_ADMIN);
	if (inject_swap(pid, at, &caps, sizeof(caps)) < 0)
		return -EFAULT;
	r = inject_call(in, SYS_capset, (long)at, (long)(at + sizeof(caps.head)), 0, 0);
	return r < 0 ? (int)r : inject_swap(pid, at, &caps, sizeof(caps));
}

int grafted_complete(const Worker__Graft *g, pid_t pid, pid_t inner)
{
	struct injection in;
	int r;

	if (inner != 1 && (uint32_t)inner != g->pid)
		return 0;
	r = inject_begin(&in, pid, pid, PTRACE_O_EXITKILL);
	if (r == 0)
		r = inner == 1 ? drop_capability(&in, pid) : mark_semaphores(&in, pid, g);
	return r < 0 ? r : inject_end(&in);
}
