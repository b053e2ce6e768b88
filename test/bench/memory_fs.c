/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * memory_fs DIRECTORY: the least that FUSE costs. One thread keeps the files in memory, and lets
 * the kernel cache everything for ever. It has only what "tar x" and "git clone" need: it checks
 * no rights and frees no file.
 */
#define FUSE_USE_VERSION FUSE_MAKE_VERSION(3, 17)
#include <fuse_lowlevel.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <uthash.h>

#define FOR_EVER 1e9

/* A name stays in its directory when its file goes, so that a listing keeps its order. */
struct name {
	struct node *node;
	UT_hash_handle hh;
	char text[];
};

struct node {
	struct stat st; /* st_ino is the node's address */
	char *data;
	struct name *names;
};

static struct node root = {
	.st = {.st_ino = FUSE_ROOT_ID, .st_mode = S_IFDIR | 0777, .st_nlink = 1}};

static void *must(void *memory)
{
	if (!memory)
		abort();
	return memory;
}

static struct node *node_of(fuse_ino_t ino)
{
	return ino == FUSE_ROOT_ID ? &root : (struct node *)(uintptr_t)ino;
}

static struct name *name_in(fuse_ino_t dir, const char *text)
{
	const size_t len = strlen(text);
	struct name *name;

	HASH_FIND(hh, node_of(dir)->names, text, len, name);
	if (name)
		return name;
	name = must(calloc(1, sizeof(*name) + len + 1));
	memcpy(name->text, text, len + 1);
	HASH_ADD(hh, node_of(dir)->names, text, len, name);
	return name;
}

static struct fuse_entry_param entry_of(const struct node *n)
{
	struct fuse_entry_param e = {.attr_timeout = FOR_EVER, .entry_timeout = FOR_EVER};

	if (n) {
		e.ino = n->st.st_ino;
		e.attr = n->st;
	}
	return e;
}

static struct fuse_entry_param add_node(fuse_req_t req, struct name *name, mode_t mode)
{
	struct node *n = name->node = must(calloc(1, sizeof(*n)));

	n->st = (struct stat){.st_ino = (uintptr_t)n,
			      .st_mode = mode,
			      .st_nlink = 1,
			      .st_uid = fuse_req_ctx(req)->uid,
			      .st_gid = fuse_req_ctx(req)->gid};
	clock_gettime(CLOCK_REALTIME, &n->st.st_mtim);
	return entry_of(n);
}

static void resize(struct node *n, off_t size)
{
	n->data = must(realloc(n->data, (size_t)size + 1));
	if (size > n->st.st_size)
		memset(n->data + n->st.st_size, 0, (size_t)(size - n->st.st_size));
	n->st.st_size = size;
}

static void on_init(void *data, struct fuse_conn_info *conn)
{
	fuse_set_feature_flag(conn, FUSE_CAP_HANDLE_KILLPRIV_V2);
	fuse_unset_feature_flag(conn, FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_AUTO_INVAL_DATA);
}

static void on_lookup(fuse_req_t req, fuse_ino_t dir, const char *name)
{
	const struct fuse_entry_param e = entry_of(name_in(dir, name)->node);

	fuse_reply_entry(req, &e);
}

static void on_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
	fuse_reply_attr(req, &node_of(ino)->st, FOR_EVER);
}

static void on_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int valid,
		       struct fuse_file_info *fi)
{
	struct node *n = node_of(ino);

	if (valid & FUSE_SET_ATTR_MODE)
		n->st.st_mode = st->st_mode;
	if (valid & FUSE_SET_ATTR_MTIME)
		n->st.st_mtim = st->st_mtim;
	if (valid & FUSE_SET_ATTR_SIZE)
		resize(n, st->st_size);
	on_getattr(req, ino, fi);
}

static void on_mkdir(fuse_req_t req, fuse_ino_t dir, const char *name, mode_t mode)
{
	const struct fuse_entry_param e = add_node(req, name_in(dir, name), S_IFDIR | mode);

	fuse_reply_entry(req, &e);
}

static void on_create(fuse_req_t req, fuse_ino_t dir, const char *name, mode_t mode,
		      struct fuse_file_info *fi)
{
	const struct fuse_entry_param e = add_node(req, name_in(dir, name), mode);

	fuse_reply_create(req, &e, fi);
}

static void on_unlink(fuse_req_t req, fuse_ino_t dir, const char *name)
{
	name_in(dir, name)->node = NULL;
	fuse_reply_err(req, 0);
}

static void on_rename(fuse_req_t req, fuse_ino_t dir, const char *name, fuse_ino_t new_dir,
		      const char *new_name, unsigned int flags)
{
	struct node *n = name_in(dir, name)->node;

	name_in(new_dir, new_name)->node = n;
	on_unlink(req, dir, name);
}

static void on_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t at,
		    struct fuse_file_info *fi)
{
	const struct node *n = node_of(ino);

	if (at < n->st.st_size)
		fuse_reply_buf(req, n->data + at, MIN(size, (size_t)(n->st.st_size - at)));
	else
		fuse_reply_buf(req, NULL, 0);
}

static void on_write(fuse_req_t req, fuse_ino_t ino, const char *data, size_t size, off_t at,
		     struct fuse_file_info *fi)
{
	struct node *n = node_of(ino);

	resize(n, MAX(n->st.st_size, at + (off_t)size));
	memcpy(n->data + at, data, size);
	fuse_reply_write(req, size);
}

static void on_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t at,
		       struct fuse_file_info *fi)
{
	char *out = must(malloc(size));
	size_t used = 0, len;
	off_t next = 0;

	for (const struct name *e = node_of(ino)->names; e; e = e->hh.next) {
		if (++next <= at || !e->node)
			continue;
		len = fuse_add_direntry(req, out + used, size - used, e->text, &e->node->st, next);
		if (len > size - used)
			break;
		used += len;
	}
	fuse_reply_buf(req, out, used);
	free(out);
}

/* After one ENOSYS the kernel sends no further FLUSH, FSYNC or GETXATTR. */
static const struct fuse_lowlevel_ops operations = {
	.init = on_init,
	.lookup = on_lookup,
	.getattr = on_getattr,
	.setattr = on_setattr,
	.mkdir = on_mkdir,
	.create = on_create,
	.unlink = on_unlink,
	.rename = on_rename,
	.read = on_read,
	.write = on_write,
	.readdir = on_readdir,
};

int main(int argc, char **argv)
{
	char option[] = "-oallow_other", *words[] = {argv[0], option, NULL};
	struct fuse_args args = FUSE_ARGS_INIT(2, words);
	struct fuse_session *se = fuse_session_new(&args, &operations, sizeof(operations), NULL);

	if (argc != 2) {
		fputs("usage: memory_fs DIRECTORY\n", stderr);
		return 2;
	}
	return !se || fuse_session_mount(se, argv[1]) || fuse_daemonize(0) || fuse_session_loop(se);
}
