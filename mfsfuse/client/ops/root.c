/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The root of the mount, which mosix-mfs answers without any server. It has a directory for each
 * node, named by its number, and a symbolic link to that with the node's name.
 *
 * Users see ".home" in the root as /mfs, and jobs see ".home-N" of their home node. In those
 * directories the node's own tree is a symbolic link to "/". Otherwise a file would have a second
 * name on its own node, with another device number, and cp(1) or mv(1) would destroy it when given
 * both names.
 */
#include "mfsfuse/client/ops/root.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/number.h"
#include "mfsfuse/client/cache/entries.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/ops/readdir.h"

#define HOME ".home"

static bool is_link(fuse_ino_t ino)
{
	return ino >= CLIENT_INO_LINK && ino < CLIENT_INO_HOME;
}

/* Returns true for the root and for each ".home-N". */
static bool is_root(fuse_ino_t ino)
{
	return ino == FUSE_ROOT_ID || (ino > CLIENT_INO_HOME && ino < CLIENT_INO_FIRST);
}

/* Returns the node whose tree is a link to "/" in this directory, or 0 for none. */
static uint32_t home_of(fuse_ino_t ino)
{
	return ino > CLIENT_INO_HOME && ino < CLIENT_INO_FIRST ? (uint32_t)(ino - CLIENT_INO_HOME)
							       : 0;
}

/* Returns @home, or 0 if it is unknown or is this node, which may have been renumbered. */
static uint32_t other_home(uint32_t home)
{
	struct peer *p = peer_find(home);

	return !p || peer_is_self(p) ? 0 : home;
}

static int link_target(uint32_t number, char *ret, size_t size)
{
	return number ? snprintf(ret, size, "%u", number) : snprintf(ret, size, "/");
}

static void link_stat(uint32_t number, struct stat *st)
{
	char target[16];

	*st = (struct stat){
		.st_ino = CLIENT_INO_LINK + number,
		.st_mode = S_IFLNK | 0777,
		.st_nlink = 1,
		.st_size = link_target(number, target, sizeof(target)),
	};
}

static void root_stat(fuse_ino_t ino, struct stat *st)
{
	*st = (struct stat){.st_ino = ino, .st_mode = S_IFDIR | 0755, .st_nlink = 2};
}

/* Parses a node number without sign or leading zeros. Returns 0 if @s is none. */
static uint32_t parse_number(const char *s)
{
	const int64_t n = number_parse(s, 1, NODE_MAX);

	return n < 0 || *s == '0' ? 0 : (uint32_t)n;
}

static void reply_link(fuse_req_t req, uint32_t number)
{
	struct fuse_entry_param e = {.ino = CLIENT_INO_LINK + number, .generation = 1};

	link_stat(number, &e.attr);
	fuse_reply_entry(req, &e);
}

void root_reply_peer(fuse_req_t req, struct peer *p, double entry_seconds)
{
	_cleanup_inode_ struct inode *i = p ? inode_of_peer(p) : NULL;
	struct mfs_attr a;

	if (!i) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	a = inode_attr(i);
	reply_entry_cached(req, i, &a, entry_seconds, 0.0);
}

static void reply_root(fuse_req_t req, fuse_ino_t ino)
{
	struct fuse_entry_param e = {.ino = ino, .generation = 1};

	root_stat(ino, &e.attr);
	fuse_reply_entry(req, &e);
}

/* Returns the node of ".home" or ".home-N", or 0 for any other name. */
static uint32_t parse_home(const char *name)
{
	if (strncmp(name, HOME, strlen(HOME)) != 0)
		return 0;
	name += strlen(HOME);
	return *name == '-' ? parse_number(name + 1) : *name ? 0 : client.self;
}

/*
 * A node that has left the table can still be reached by its number, because something may be
 * mounted below it.
 */
void root_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	uint32_t number = parse_number(name), home = parse_home(name);
	struct peer *p = number ? peer_find(number) : peer_by_name(name);
	const uint32_t view = other_home(home_of(parent));

	if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
		reply_root(req, strcmp(name, ".") == 0 ? parent : FUSE_ROOT_ID);
	} else if (home && parent == FUSE_ROOT_ID && (home == client.self || peer_find(home))) {
		reply_root(req, CLIENT_INO_HOME + home);
	} else if (number && number == home_of(parent)) {
		reply_link(req, 0);
	} else if (!p) {
		fuse_reply_err(req, ENOENT);
	} else if (number) {
		root_reply_peer(req, view ? peer_view(p, view) : p, 0.0);
	} else {
		reply_link(req, p->number);
	}
}

bool root_getattr(fuse_req_t req, fuse_ino_t ino)
{
	struct stat st;

	if (is_root(ino))
		root_stat(ino, &st);
	else if (is_link(ino))
		link_stat((uint32_t)(ino - CLIENT_INO_LINK), &st);
	else
		return false;
	fuse_reply_attr(req, &st, 0.0);
	return true;
}

bool root_readlink(fuse_req_t req, fuse_ino_t ino)
{
	char target[16];

	if (!is_link(ino))
		return false;
	link_target((uint32_t)(ino - CLIENT_INO_LINK), target, sizeof(target));
	fuse_reply_readlink(req, target);
	return true;
}

/* ------------------------------------------------------------------ listing */

static bool add_entry(struct entries *l, const char *name, uint64_t ino, mode_t mode, off_t next)
{
	const struct fuse_entry_param e = {.attr = {.st_ino = ino, .st_mode = mode}};

	return entries_add(l, name, &e, next);
}

/* Offsets: 1 and 2 follow the dots, 4 * node + 1 a node's number, 4 * node + 2 its name. */
static bool add_node(struct entries *l, const struct peer *p, uint32_t home, off_t off)
{
	bool own = p->number == home;
	off_t base = 4 * (off_t)p->number;
	char number[16], name[NODE_NAME_MAX];

	peer_name(p, name);
	snprintf(number, sizeof(number), "%u", p->number);
	if (off < base + 1 &&
	    !add_entry(l, number, own ? CLIENT_INO_LINK : CLIENT_INO_PEER + p->number,
		       own ? S_IFLNK : S_IFDIR, base + 1))
		return false;
	if (off < base + 2 && *name && !parse_number(name) &&
	    !add_entry(l, name, CLIENT_INO_LINK + p->number, S_IFLNK, base + 2))
		return false;
	return true;
}

void root_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, bool plus)
{
	_cleanup_free_ char *buf = malloc(size);
	struct entries l = {.req = req, .buf = buf, .size = size, .plus = plus};
	struct peer *p;

	if (!buf) {
		fuse_reply_err(req, ENOMEM);
		return;
	}
	if (off < 1 && !add_entry(&l, ".", ino, S_IFDIR, 1))
		goto out;
	if (off < 2 && !add_entry(&l, "..", FUSE_ROOT_ID, S_IFDIR, 2))
		goto out;
	if (!is_root(ino))
		goto out;
	p = peer_after(off < 4 ? 0 : (uint32_t)(off / 4) - 1);
	while (p && add_node(&l, p, home_of(ino), off))
		p = peer_after(p->number);
out:
	fuse_reply_buf(req, buf, l.used);
}
