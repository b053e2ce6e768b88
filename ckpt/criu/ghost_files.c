/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and adapts the images of deleted files; see ghost_files.h. files.img has an entry for each
 * time that a file is open. remap-fpath.img leads from such an entry to a ghost, whose image has
 * the file's attributes and contents.
 */
#include "ckpt/criu/ghost_files.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/process/far_semaphore.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/files/own_shm.h"
#include "common/net/message.h"
#include "common/pack.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define REMAP_IMAGE "remap-fpath.img"
#define FILES_IMAGE "files.img"
#define REMAP_GHOST 1
#define SUBSTITUTE_ID (1u << 30) /* criu counts its own ghosts from 1 */
#define HEAD_MAX 8192 /* bytes at the start of a ghost's image that hold its attributes */

struct ghost {
	struct {
		uint64_t dev, inode;
	} original;
	uint32_t id;
	uint32_t first_use; /* criu names the ghost after this entry */
	long path_offset;   /* of that name in @paths */
	bool is_directory;
	bool goes_elsewhere;
	bool is_adopted;
	bool has_mount;
	int32_t mount; /* of its first entry */
	UT_hash_handle hh;
};

/* An entry of files.img that is a deleted file. */
struct use {
	uint32_t id;
	struct ghost *ghost;
	UT_hash_handle hh;
};

struct ghost_files {
	struct ghost *ghosts;
	struct use *uses;
	char *paths;
	size_t paths_len;
	struct err warning; /* about one of the files that change */
};

/* The state of ghost_files_prepare(). */
struct preparation {
	struct ghost_files *files;
	int images;
	const struct job_tree *tree;
	FILE *paths;
	bool needs_shm, shares_shm;
	int32_t shm_mount; /* criu's ID of the job's /dev/shm, or -1 */
	const char *elsewhere;
	struct err *e;
};

struct image_name {
	char s[IMAGE_NAME_MAX];
};

static struct image_name image_of(uint32_t ghost)
{
	struct image_name name;

	snprintf(name.s, sizeof(name.s), "ghost-file-%x.img", ghost);
	return name;
}

/* ------------------------------------------------------------------ the ghosts' own images */

/* Returns the attributes in the image @fd, or NULL. The contents begin at *ret_rest. */
static Image__Ghost *read_head(int fd, off_t *ret_rest)
{
	size_t pos = IMAGE_HEADER, len;
	uint8_t buf[HEAD_MAX];
	const ssize_t n = read(fd, buf, sizeof(buf));
	const uint8_t *entry;

	if (n <= IMAGE_HEADER || image_next(buf, (size_t)n, &pos, &entry, &len) <= 0)
		return NULL;
	*ret_rest = (off_t)pos;
	return msg_unpack(&image__ghost__descriptor, entry, len);
}

/* Replaces the image by one with @head, followed by the bytes of @old from @rest on. */
static int write_head(int images, uint32_t id, const Image__Ghost *head, int old, off_t rest)
{
	uint32_t start[3] = {htole32(IMAGE_MAGIC_COMMON), htole32(IMAGE_MAGIC_GHOST)};
	_cleanup_free_ uint8_t *packed = NULL;
	_cleanup_fd_ int fd = -1;
	size_t len;
	ssize_t n;
	int r = msg_pack(&head->base, &packed, &len);

	if (r < 0)
		return r;
	start[2] = htole32((uint32_t)len);
	if (unlinkat(images, image_of(id).s, 0) == 0)
		fd = openat(images, image_of(id).s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : fd_write_full(fd, start, sizeof(start));
	if (r == 0)
		r = fd_write_full(fd, packed, len);
	while (r == 0 && (n = sendfile(fd, old, &rest, INT_MAX)) != 0)
		r = n < 0 ? -errno : 0;
	return r;
}

/*
 * Gives the file an owner and a group that the user can set. Returns true if that changes @head.
 */
static bool adopt(Image__Ghost *head, const struct file_user *user)
{
	bool is_member = head->gid == user->gid;

	for (size_t i = 0; i < user->group_count; i++)
		is_member = is_member || head->gid == user->groups[i];
	if (!user->uid || (head->uid == user->uid && is_member))
		return false;
	head->uid = user->uid;
	if (!is_member)
		head->gid = user->gid;
	head->mode &= ~(uint32_t)(S_ISUID | S_ISGID);
	return true;
}

/*
 * Finds or adds the ghost with the image @id. criu compares only 32 bits of inode numbers, so it
 * saves a file of /mfs once for each time that it is open. These images become one ghost again.
 */
static int find_ghost(struct preparation *p, uint32_t id, struct ghost **ret)
{
	_cleanup_fd_ int fd = openat(p->images, image_of(id).s, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	off_t rest;
	_cleanup_(msg_freep) Image__Ghost *head = fd < 0 ? NULL : read_head(fd, &rest);
	_cleanup_free_ struct ghost *g = calloc(1, sizeof(*g));

	if (!head || !g)
		return g ? -EBADMSG : -ENOMEM;
	g->original.dev = head->dev;
	g->original.inode = head->ino;
	HASH_FIND(hh, p->files->ghosts, &g->original, sizeof(g->original), *ret);
	if (*ret)
		return 0;
	g->id = id;
	g->is_directory = S_ISDIR(head->mode);
	g->goes_elsewhere = id >= SUBSTITUTE_ID;
	HASH_ADD(hh, p->files->ghosts, original, sizeof(g->original), g);
	if (!g->hh.tbl)
		return -ENOMEM;
	g->is_adopted = adopt(head, &p->tree->user);
	*ret = steal_ptr(g);
	return (*ret)->is_adopted ? write_head(p->images, id, head, fd, rest) : 0;
}

static int add_use(ProtobufCMessage *m, void *arg)
{
	Image__Remap *remap = (Image__Remap *)m;
	_cleanup_free_ struct use *use = NULL;
	struct preparation *p = arg;
	int r;

	if (remap->remap_type != REMAP_GHOST)
		return 0;
	use = calloc(1, sizeof(*use));
	if (!use)
		return -ENOMEM;
	r = find_ghost(p, remap->remap_id, &use->ghost);
	if (r < 0)
		return r;
	use->id = remap->orig_id;
	if (!use->ghost->first_use)
		use->ghost->first_use = use->id;
	HASH_ADD(hh, p->files->uses, id, sizeof(use->id), use);
	if (!use->hh.tbl)
		return -ENOMEM;
	r = remap->remap_id != use->ghost->id;
	remap->remap_id = steal_ptr(use)->ghost->id;
	return r;
}

/* ------------------------------------------------------------------ their names */

static struct ghost *ghost_of(const struct preparation *p, const Image__File *f)
{
	struct use *use = NULL;

	if (f->reg && f->reg->name && *f->reg->name == '/')
		HASH_FIND(hh, p->files->uses, &f->id, sizeof(f->id), use);
	return use ? use->ghost : NULL;
}

static int check_writable(int dir, const char *name)
{
	return syscall(SYS_faccessat2, dir, "", W_OK | X_OK, AT_EMPTY_PATH | AT_EACCESS) < 0
		       ? -errno
		       : 0;
}

/* A family finds its semaphores by their names. */
static bool is_nameless_memory(const char *name)
{
	return path_is_within(name, OWN_SHM_USUAL) &&
	       strncmp(name, FAR_FILE_PREFIX, strlen(FAR_FILE_PREFIX)) != 0;
}

static int choose_place(ProtobufCMessage *m, void *arg)
{
	const Image__File *f = (Image__File *)m;
	struct preparation *p = arg;
	struct ghost *g = ghost_of(p, f);

	if (!g)
		return 0;
	/* criu would create it under its old name, which may belong to anybody by now. */
	if (g->is_directory)
		return err_set(
			p->e, -EISDIR,
			"the job uses the directory %s, which has been deleted: this cannot move",
			f->reg->name);
	if (!g->has_mount)
		g->mount = f->reg->mount;
	g->has_mount = true;
	/* criu links all names to one file, and no link leads from one mount to another. */
	if (!g->goes_elsewhere)
		g->goes_elsewhere = g->mount != f->reg->mount ||
				    job_tree_at(p->tree, f->reg->name, check_writable) < 0;
	p->needs_shm = p->needs_shm || g->goes_elsewhere || is_nameless_memory(f->reg->name);
	return 0;
}

static int note_shm_mount(ProtobufCMessage *m, void *arg)
{
	const Image__Mount *mount = (Image__Mount *)m;
	struct preparation *p = arg;

	if (mount->mountpoint && strcmp(mount->mountpoint, OWN_SHM_IN_FAMILY) == 0)
		p->shares_shm = true;
	else if (!mount->mountpoint || strcmp(mount->mountpoint, OWN_SHM_USUAL) != 0 ||
		 p->shares_shm)
		return 0;
	p->elsewhere = p->shares_shm ? OWN_SHM_IN_FAMILY GHOST_FILES_ELSEWHERE
				     : OWN_SHM_USUAL GHOST_FILES_ELSEWHERE;
	p->shm_mount = (int32_t)mount->id;
	return 0;
}

static int find_shm_mount(void *arg, const char *name)
{
	struct preparation *p = arg;

	if (strncmp(name, "mountpoints-", strlen("mountpoints-")) != 0)
		return 0;
	return image_edit(p->images, name, IMAGE_MAGIC_MOUNTS, &image__mount__descriptor,
			  note_shm_mount, p);
}

static void warn_of_copy(const struct preparation *p, const struct ghost *g, const char *name)
{
	struct err *warning = &p->files->warning;

	if (g->goes_elsewhere && p->shm_mount >= 0)
		err_set(warning, 0,
			"The job's copy of the deleted file %s lies below %s and belongs to the "
			"job's user.",
			name, p->elsewhere);
	else if (g->is_adopted && !*warning->text)
		err_set(warning, 0,
			"The job's copy of the deleted file %s belongs to the job's user and "
			"group.",
			name);
}

/*
 * On FUSE, a file from O_TMPFILE is called "DIRECTORY//", and criu fails if it has to make that
 * directory. So the file gets the name that it would have on a local disk.
 */
static int name_temporary_file(const struct ghost *g, Image__RegFile *reg)
{
	const int len = (int)strlen(reg->name) - 1;
	char *name;

	if (len == 0 || reg->name[len] != '/')
		return 0;
	if (asprintf(&name, "%.*s#%" PRIu64, len, reg->name, file_inode(g->original.inode)) < 0)
		return -ENOMEM;
	free(reg->name);
	reg->name = name;
	return 0;
}

static int set_name(ProtobufCMessage *m, void *arg)
{
	Image__File *f = (Image__File *)m;
	struct preparation *p = arg;
	struct ghost *g = ghost_of(p, f);
	char *name;

	if (!g)
		return 0;
	if (name_temporary_file(g, f->reg) < 0)
		return -ENOMEM;
	/* mosix-store tells of substitutes, and mosix-init is no file of the user. */
	if (g->id < SUBSTITUTE_ID && !strstr(f->reg->name, "/mosix-init"))
		warn_of_copy(p, g, f->reg->name);
	if ((g->goes_elsewhere || (p->shares_shm && is_nameless_memory(f->reg->name))) &&
	    p->shm_mount >= 0) {
		if (asprintf(&name, "%s%s", p->elsewhere, f->reg->name) < 0)
			return -ENOMEM;
		free(f->reg->name);
		f->reg->name = name;
		f->reg->mount = p->shm_mount;
	}
	f->reg->has_mode = false; /* adopt() may have changed it */
	if (f->id == g->first_use)
		g->path_offset = ftell(p->paths);
	fprintf(p->paths, "%s.cr.%x.ghost%c", f->reg->name, g->id, '\0');
	return 1;
}

/* ------------------------------------------------------------------ substitutes */

struct substitution {
	int images;
	const char *path;
	uint32_t ghost;
};

static int refuse_remapped(ProtobufCMessage *m, void *id)
{
	return ((Image__Remap *)m)->orig_id == *(uint32_t *)id ? -EEXIST : 0;
}

static int append_remap(int images, uint32_t id, uint32_t ghost)
{
	const uint32_t magic[2] = {htole32(IMAGE_MAGIC_COMMON), htole32(IMAGE_MAGIC_REMAP_FPATH)};
	_cleanup_fd_ int fd = openat(images, REMAP_IMAGE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	Image__Remap remap = IMAGE__REMAP__INIT;
	int r = fd < 0 ? -errno : 0;
	uint8_t entry[32];
	size_t len;

	remap.has_orig_id = remap.has_remap_id = remap.has_remap_type = true;
	remap.orig_id = id;
	remap.remap_id = ghost;
	remap.remap_type = REMAP_GHOST;
	len = image__remap__pack(&remap, entry + 4);
	le_put(entry, len, 4);
	if (r == 0 && lseek(fd, 0, SEEK_END) == 0)
		r = fd_write_full(fd, magic, sizeof(magic));
	return r < 0 ? r : fd_write_full(fd, entry, 4 + len);
}

static int remap_to_substitute(ProtobufCMessage *m, void *arg)
{
	Image__File *f = (Image__File *)m;
	const struct substitution *s = arg;
	int r;

	if (!f->reg || !f->reg->name || strcmp(f->reg->name, s->path) != 0)
		return 0;
	/* The job may also hold a deleted file that once had this name. */
	r = image_edit(s->images, REMAP_IMAGE, IMAGE_MAGIC_REMAP_FPATH, &image__remap__descriptor,
		       refuse_remapped, &f->id);
	if (r < 0 && r != -ENOENT)
		return r == -EEXIST ? 0 : r;
	return append_remap(s->images, f->id, s->ghost);
}

int ghost_files_substitute(int images, const char *path, const char *contents, uint32_t number)
{
	struct substitution s = {images, path, SUBSTITUTE_ID + number};
	_cleanup_fd_ int fd = openat(images, contents, O_RDONLY | O_CLOEXEC);
	Image__Ghost head = IMAGE__GHOST__INIT;
	int r;

	if (fd < 0 || renameat(images, contents, images, image_of(s.ghost).s) < 0)
		return -errno;
	/* No real file has the device 0, and adopt() sets the owner. */
	head.has_uid = head.has_gid = head.has_mode = head.has_dev = head.has_ino = true;
	head.mode = S_IFREG | S_IRUSR | S_IXUSR;
	head.ino = s.ghost;
	r = write_head(images, s.ghost, &head, fd, 0);
	if (r < 0)
		return r;
	return image_edit(images, FILES_IMAGE, IMAGE_MAGIC_FILES, &image__file__descriptor,
			  remap_to_substitute, &s);
}

/* ------------------------------------------------------------------ the interface */

static int edit_images(struct preparation *p)
{
	int r = image_edit(p->images, REMAP_IMAGE, IMAGE_MAGIC_REMAP_FPATH,
			   &image__remap__descriptor, add_use, p);

	if (r < 0 || !p->files->uses)
		return r;
	r = image_edit(p->images, FILES_IMAGE, IMAGE_MAGIC_FILES, &image__file__descriptor,
		       choose_place, p);
	if (r == 0 && p->needs_shm)
		r = images_each(p->images, find_shm_mount, p);
	if (r < 0)
		return r;
	return image_edit(p->images, FILES_IMAGE, IMAGE_MAGIC_FILES, &image__file__descriptor,
			  set_name, p);
}

bool ghost_files_may_exist(int images)
{
	return faccessat(images, REMAP_IMAGE, F_OK, 0) == 0;
}

int ghost_files_prepare(struct ghost_files **ret, int images, const struct job_tree *tree,
			struct err *e)
{
	struct ghost_files *g = calloc(1, sizeof(*g));
	struct preparation p = {
		.files = g, .images = images, .tree = tree, .shm_mount = -1, .e = e};
	int r = -ENOMEM;

	if (g && (p.paths = open_memstream(&g->paths, &g->paths_len))) {
		r = ghost_files_may_exist(images) ? edit_images(&p) : 0;
		if (fclose(p.paths) != 0)
			r = -ENOMEM;
	}
	if (r == 0) {
		*ret = g;
		return 0;
	}
	ghost_files_free(g);
	return r == -EISDIR ? r
			    : err_sys(e, r, "Cannot read the images of the job's deleted files");
}

struct ghost_files *ghost_files_free(struct ghost_files *g)
{
	struct ghost *ghost, *next_ghost;
	struct use *use, *next_use;

	if (!g)
		return NULL;
	HASH_ITER (hh, g->uses, use, next_use) {
		HASH_DEL(g->uses, use);
		free(use);
	}
	HASH_ITER (hh, g->ghosts, ghost, next_ghost) {
		HASH_DEL(g->ghosts, ghost);
		free(ghost);
	}
	free(g->paths);
	free(g);
	return NULL;
}

const char *ghost_files_paths(const struct ghost_files *g, size_t *ret_len)
{
	*ret_len = g ? g->paths_len : 0;
	return g ? g->paths : NULL;
}

const char *ghost_files_path_of(const struct ghost_files *g, dev_t dev, uint64_t inode)
{
	for (const struct ghost *ghost = g->ghosts; ghost; ghost = ghost->hh.next)
		if (ghost->original.inode == inode && ghost->original.dev == file_kernel_dev(dev))
			return g->paths + ghost->path_offset;
	return NULL;
}

const char *ghost_files_warning(const struct ghost_files *g)
{
	return g && *g->warning.text ? g->warning.text : NULL;
}

bool ghost_files_has(const struct ghost_files *g, dev_t dev, uint64_t inode)
{
	for (const struct ghost *ghost = g->ghosts; ghost; ghost = ghost->hh.next)
		if (file_inode(ghost->original.inode) == inode &&
		    (!dev || ghost->original.dev == file_kernel_dev(dev)))
			return true;
	return false;
}
