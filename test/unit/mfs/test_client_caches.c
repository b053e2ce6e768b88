/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests what mosix-mfs caches under delegations, and what it drops again. The test plays the kernel
 * through libfuse, and it plays the server and the peer's thread on a pair of sockets. Each test
 * has a node of its own, and works in that node's "/".
 */
#include <poll.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <linux/fuse.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/stream.h"
#include "mfsfuse/client/base/mounts.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/delegating.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/ops/data.h"
#include "mfsfuse/client/ops/inode.h"
#include "mfsfuse/client/ops/lookup.h"
#include "mfsfuse/client/ops/names.h"
#include "mfsfuse/client/ops/shared_pages.h"
#include "mfsfuse/client/session/forgetting.h"
#include "mfsfuse/client/session/recalls.h"
#include "mfsfuse/client/transport/peers.h"
#include "test/unit/harness.h"

#define ALICE 1001
#define BOB 1002
#define FIRST_AGE 100 /* of the reply to MFS_OP_DELEGATE */

static const struct fuse_lowlevel_ops operations = {
	.lookup = client_lookup,
	.getattr = client_getattr,
	.mkdir = client_mkdir,
	.write = client_write,
	.fsync = client_fsync,
};

static int kernel_fd, server_fd;
static struct peer *peer;
static struct inode *top;

static const struct mfs_attr a_file = {
	.fh = {.kind = MFS_FH_HANDLE, .len = 1, .data = {1}}, .mode = S_IFREG | 0644, .size = 7};
static const struct mfs_attr a_directory = {.fh = {.kind = MFS_FH_HANDLE, .len = 1, .data = {2}},
					    .mode = S_IFDIR | 0755};

/* ------------------------------------------------------------------ the kernel */

struct message {
	struct fuse_out_header h;
	union {
		struct fuse_entry_out entry;
		struct fuse_attr_out attr;
		struct fuse_notify_inval_inode_out inode;
		struct {
			struct fuse_notify_inval_entry_out name;
			char text[MFS_NAME_MAX + 1];
		};
	};
};

static ssize_t io_read(int fd, void *buf, size_t len, void *data)
{
	return read(fd, buf, len);
}

static ssize_t io_writev(int fd, struct iovec *v, int count, void *data)
{
	return writev(fd, v, count);
}

static void kernel_asks(uint32_t opcode, uint64_t inode, uint32_t uid, const void *body, size_t len)
{
	struct {
		struct fuse_in_header h;
		uint8_t body[256];
	} m = {.h = {.len = (uint32_t)(sizeof(m.h) + len),
		     .opcode = opcode,
		     .unique = 2,
		     .nodeid = inode,
		     .uid = uid,
		     .gid = uid}};

	memcpy(m.body, body, len);
	fuse_session_process_buf(client.se, &(struct fuse_buf){.size = m.h.len, .mem = &m});
}

static void look_up(uint32_t uid, const struct inode *dir, const char *name)
{
	kernel_asks(FUSE_LOOKUP, dir->id, uid, name, strlen(name) + 1);
}

static void get_attributes(uint64_t inode)
{
	const struct fuse_getattr_in in = {0};

	kernel_asks(FUSE_GETATTR, inode, ALICE, &in, sizeof(in));
}

static void make_directory(const struct inode *dir, const char *name)
{
	struct {
		struct fuse_mkdir_in in;
		char name[16];
	} m = {.in.mode = 0755};

	snprintf(m.name, sizeof(m.name), "%s", name);
	kernel_asks(FUSE_MKDIR, dir->id, ALICE, &m, sizeof(m));
}

/* Returns an answer or a notification that the kernel must have got by now. */
static struct message kernel_got(void)
{
	struct message m = {0};

	assert_true(recv(kernel_fd, &m, sizeof(m), MSG_DONTWAIT) >= (ssize_t)sizeof(m.h));
	return m;
}

/* The same for one that another thread sends. */
static struct message kernel_awaits(void)
{
	assert_int_equal(fd_poll(kernel_fd, POLLIN, 30000), POLLIN);
	return kernel_got();
}

/* Returns the seconds for which the kernel may cache the name that it has just looked up. */
static uint64_t name_seconds(void)
{
	return kernel_got().entry.entry_valid;
}

static void assert_name_expired(const char *name)
{
	const struct message m = kernel_got();

	assert_int_equal(m.h.error, FUSE_NOTIFY_INVAL_ENTRY);
	assert_int_equal(m.name.parent, top->id);
	assert_int_equal(m.name.flags, FUSE_EXPIRE_ONLY);
	assert_string_equal(m.text, name);
}

static void assert_inode_dropped(uint64_t inode, bool with_pages)
{
	const struct message m = kernel_got();

	assert_int_equal(m.h.error, FUSE_NOTIFY_INVAL_INODE);
	assert_int_equal(m.inode.ino, inode);
	assert_int_equal(m.inode.off >= 0, with_pages);
}

/* ------------------------------------------------------------------ the server */

/* Waits for the next request, which must be @op. */
static struct mfs_hdr server_gets(enum mfs_op op)
{
	uint8_t buf[MFS_HDR_SIZE + MFS_NAME_MAX];
	struct mfs_hdr h;

	assert_int_equal(fd_read_full(server_fd, buf, MFS_HDR_SIZE), 0);
	assert_int_equal(mfs_hdr_unpack(buf, &h), 0);
	assert_int_equal(h.op, op);
	assert_int_equal(fd_read_full(server_fd, buf, h.len), 0);
	return h;
}

static struct call *take_call(uint64_t xid)
{
	struct peer *p = peer;
	struct call *c;

	pthread_mutex_lock(&p->lock);
	c = call_find(p, xid);
	if (c)
		call_remove(c);
	pthread_mutex_unlock(&p->lock);
	assert_non_null(c);
	return c;
}

/* Answers the request @xid with @a or, if that is NULL, with ENOENT. */
static void server_replies(uint64_t xid, const struct mfs_attr *a, uint64_t grants, uint64_t age)
{
	const struct mfs_hdr h = {.xid = xid, .b = grants, .c = age};
	uint8_t body[MFS_ATTR_SIZE];
	struct packer out = packer_on(body, sizeof(body));

	if (a)
		mfs_put_attr(&out, a);
	call_finish(take_call(h.xid), a ? 0 : ENOENT, &h, body, out.len);
}

/* Answers the next request, which must be @op. */
static void server_answers(enum mfs_op op, const struct mfs_attr *a, uint64_t grants, uint64_t age)
{
	server_replies(server_gets(op).xid, a, grants, age);
}

/* Sends a recall and waits for its acknowledgement. */
static void server_recalls(const struct mfs_fh *fh, uint64_t what, const char *name, uint64_t age)
{
	const struct mfs_hdr h = {.op = MFS_OP_RECALL,
				  .len = (uint32_t)strlen(name),
				  .node = *fh,
				  .a = age,
				  .b = what};

	assert_int_equal(deleg_recall(peer, &h, (const uint8_t *)name), 0);
	assert_int_equal(server_gets(MFS_OP_RECALLED).a, age);
}

/* Alice looks @name up in "/", and the server has to answer. Returns what the kernel gets. */
static struct message look_up_at_server(const char *name, const struct mfs_attr *a, uint64_t grants,
					uint64_t age)
{
	look_up(ALICE, top, name);
	server_answers(MFS_OP_LOOKUP, a, grants, age);
	return kernel_got();
}

static void assert_not_cached(uint32_t uid, const struct inode *dir, const char *name)
{
	look_up(uid, dir, name);
	server_answers(MFS_OP_LOOKUP, NULL, 0, 0);
	assert_int_equal(kernel_got().h.error, -ENOENT);
}

/* ------------------------------------------------------------------ set-up */

static int start_client(void **state)
{
	static const struct fuse_custom_io io = {.read = io_read, .writev = io_writev};
	const struct fuse_init_in init = {.major = FUSE_KERNEL_VERSION,
					  .minor = 38,
					  .flags = FUSE_INIT_EXT,
					  .flags2 = FUSE_HAS_EXPIRE_ONLY >> 32};
	char name[] = "test", *argv[] = {name, NULL};
	struct fuse_args args = FUSE_ARGS_INIT(1, argv);
	int fds[2];

	client.expires_absence = true;
	client.mountpoint = "";
	inodes_on_free(forget_inode);
	assert_int_equal(state_open(memfd_create("state", MFD_CLOEXEC)), 0);
	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds), 0);
	kernel_fd = fds[0];
	client.se = fuse_session_new(&args, &operations, sizeof(operations), NULL);
	fuse_opt_free_args(&args);
	assert_non_null(client.se);
	assert_int_equal(fuse_session_custom_io(client.se, &io, sizeof(io), fds[1]), 0);
	kernel_asks(FUSE_INIT, 0, 0, &init, sizeof(init));
	assert_int_equal(kernel_got().h.error, 0);
	deleg_allow(true);
	deleg_take_over();
	return 0;
}

static int connect_new_node(void **state)
{
	static uint32_t number;
	int fds[2];

	assert_int_equal(peer_configure(&(struct node_config){.number = ++number, .name = ""}), 0);
	peer = peer_find(number);
	top = inode_of_peer(peer);
	test_socketpair(fds);
	server_fd = fds[0];
	assert_int_equal(stream_new_plain(&peer->stream, fds[1]), 0);
	deleg_connected(peer, true);
	server_answers(MFS_OP_DELEGATE, &a_file, 0, FIRST_AGE);
	return 0;
}

/* A test must have read all that the client has sent. */
static int check_silence(void **state)
{
	char byte;

	assert_int_equal(recv(server_fd, &byte, 1, MSG_DONTWAIT), -1);
	assert_int_equal(recv(kernel_fd, &byte, 1, MSG_DONTWAIT), -1);
	return 0;
}

/* ------------------------------------------------------------------ names */

static void test_name_without_grant_is_not_cached(void **state)
{
	const struct message m = look_up_at_server("d", &a_directory, 0, FIRST_AGE);

	assert_int_not_equal(m.entry.nodeid, 0);
	assert_int_equal(m.entry.entry_valid, 0);
	assert_not_cached(ALICE, top, "d");
}

static void test_granted_name_is_answered_for_everybody(void **state)
{
	const struct message first =
		look_up_at_server("d", &a_directory, MFS_GRANT_NAME, FIRST_AGE);
	struct message again;

	assert_int_equal(first.entry.entry_valid, CACHED_SECONDS);
	look_up(BOB, top, "d");
	again = kernel_got();
	assert_int_equal(again.entry.nodeid, first.entry.nodeid);
	assert_int_equal(again.entry.entry_valid, CACHED_KNOWN_SECONDS);
}

/* The kernel would trust the size in the answer. */
static void test_file_without_granted_attributes_is_looked_up_again(void **state)
{
	look_up_at_server("f", &a_file, MFS_GRANT_NAME, FIRST_AGE);
	assert_not_cached(ALICE, top, "f");
}

static void test_own_grant_is_kept_from_kernel_and_other_users(void **state)
{
	const struct message m = look_up_at_server("d", &a_directory, MFS_GRANT_OWN, FIRST_AGE);

	assert_int_equal(m.entry.entry_valid, 0);
	look_up(ALICE, top, "d");
	assert_int_equal(name_seconds(), 0);
	assert_not_cached(BOB, top, "d");
}

static void test_recall_expires_only_its_name(void **state)
{
	look_up_at_server("one", NULL, MFS_GRANT_NAME, FIRST_AGE);
	look_up_at_server("two", NULL, MFS_GRANT_NAME, FIRST_AGE);
	server_recalls(&top->fh, MFS_RECALL_NAME, "one", FIRST_AGE + 1);
	assert_name_expired("one");
	assert_not_cached(ALICE, top, "one");
	look_up(ALICE, top, "two");
	assert_int_equal(name_seconds(), CACHED_SECONDS);
}

static void test_recall_of_directory_expires_all_names(void **state)
{
	look_up_at_server("one", NULL, MFS_GRANT_NAME, FIRST_AGE);
	look_up_at_server("two", NULL, MFS_GRANT_NAME, FIRST_AGE);
	assert_true(deleg_may_access(top, BOB, X_OK));
	server_recalls(&top->fh, MFS_RECALL_ALL, "", FIRST_AGE + 1);
	assert_name_expired("one");
	assert_name_expired("two");
	assert_inode_dropped(top->id, true);
	assert_false(deleg_may_access(top, BOB, X_OK));
	assert_not_cached(ALICE, top, "two");
}

static void test_reply_that_a_recall_has_overtaken_grants_nothing(void **state)
{
	server_recalls(&top->fh, MFS_RECALL_NAME, "late", FIRST_AGE + 2);
	assert_int_equal(look_up_at_server("late", NULL, MFS_GRANT_NAME, FIRST_AGE + 1).h.error,
			 -ENOENT);
	assert_int_equal(
		look_up_at_server("late", NULL, MFS_GRANT_NAME, FIRST_AGE + 2).entry.entry_valid,
		CACHED_SECONDS);
}

static void test_late_reply_does_not_hide_a_cached_name_from_its_recall(void **state)
{
	uint64_t slow;

	look_up(ALICE, top, "new");
	slow = server_gets(MFS_OP_LOOKUP).xid;
	server_recalls(&top->fh, MFS_RECALL_NAME, "new", FIRST_AGE + 1);
	assert_int_equal(
		look_up_at_server("new", &a_file, MFS_GRANT_NAME, FIRST_AGE + 1).entry.entry_valid,
		CACHED_SECONDS);
	server_replies(slow, NULL, MFS_GRANT_NAME, FIRST_AGE);
	assert_int_equal(kernel_got().h.error, -ENOENT);
	server_recalls(&top->fh, MFS_RECALL_NAME, "new", FIRST_AGE + 2);
	assert_name_expired("new");
}

static void test_late_reply_does_not_undo_an_own_change(void **state)
{
	uint64_t slow;

	look_up(ALICE, top, "d");
	slow = server_gets(MFS_OP_LOOKUP).xid;
	make_directory(top, "d");
	server_answers(MFS_OP_MKDIR, &a_directory, MFS_GRANT_NAME, FIRST_AGE);
	assert_int_equal(kernel_got().h.error, 0);
	server_replies(slow, NULL, MFS_GRANT_NAME, FIRST_AGE);
	assert_int_equal(kernel_got().h.error, -ENOENT);
	assert_int_not_equal(
		look_up_at_server("d", &a_directory, MFS_GRANT_NAME, FIRST_AGE).entry.nodeid, 0);
}

static void test_lost_delegations_are_dropped_before_new_ones_begin(void **state)
{
	look_up_at_server("one", NULL, MFS_GRANT_NAME, FIRST_AGE);
	deleg_lost(peer);
	server_answers(MFS_OP_DELEGATE, &a_file, 0, FIRST_AGE + 10);
	assert_name_expired("one");
	assert_inode_dropped(top->id, true);
	assert_false(deleg_may_access(top, BOB, X_OK));
	/* This reply dates from the earlier delegations. */
	assert_int_equal(look_up_at_server("one", NULL, MFS_GRANT_NAME, FIRST_AGE + 9).h.error,
			 -ENOENT);
}

/* ------------------------------------------------------------------ attributes */

static void test_attributes_are_answered_until_their_recall(void **state)
{
	const uint64_t file =
		look_up_at_server("f", &a_file, MFS_GRANT_STAT, FIRST_AGE).entry.nodeid;
	struct message m;

	get_attributes(file);
	m = kernel_got();
	assert_int_equal(m.attr.attr.size, a_file.size);
	assert_in_range(m.attr.attr_valid, 1, MFS_STAT_SECONDS);
	server_recalls(&a_file.fh, MFS_RECALL_ATTR, "", FIRST_AGE + 1);
	assert_inode_dropped(file, false);
	get_attributes(file);
	server_answers(MFS_OP_GETATTR, &a_file, 0, FIRST_AGE + 1);
	assert_int_equal(kernel_got().attr.attr_valid, 0);
}

static void test_recall_covers_an_inode_that_is_not_known_yet(void **state)
{
	server_recalls(&a_file.fh, MFS_RECALL_ATTR, "", FIRST_AGE + 1);
	assert_int_equal(
		look_up_at_server("f", &a_file, MFS_GRANT_STAT, FIRST_AGE).entry.attr_valid, 0);
}

/* The server sends no recall for a client's own change. */
static void test_own_change_ends_the_grant_of_directory_attributes(void **state)
{
	const struct mfs_attr of_top = {.mode = S_IFDIR | 0755};

	get_attributes(top->id);
	server_answers(MFS_OP_GETATTR, &of_top, MFS_GRANT_ATTR, FIRST_AGE);
	assert_int_equal(kernel_got().attr.attr_valid, CACHED_SECONDS);
	assert_true(deleg_holds(top));
	make_directory(top, "d");
	assert_false(deleg_holds(top));
	server_answers(MFS_OP_MKDIR, &a_directory, 0, FIRST_AGE);
	assert_int_equal(kernel_got().h.error, 0);
}

/* ------------------------------------------------------------------ mapped pages */

/* Returns a file that is open for writing, with a copy of its first page. */
static struct file *map_file(void)
{
	static const uint8_t zeros[PAGE];
	struct inode *i = inode_get(look_up_at_server("f", &a_file, 0, FIRST_AGE).entry.nodeid);
	struct file *f = file_new(NULL, i, O_RDWR, false);

	assert_true(file_add(f, i));
	assert_int_equal(maps_open(f, &(struct fuse_file_info){0}, false), 0);
	pages_take(i, ALICE, 0, zeros, PAGE, PAGE);
	assert_int_equal(page_copies_count(i), 1);
	return f;
}

static void sync_file(const struct file *f)
{
	const struct fuse_fsync_in in = {.fh = file_handle(f)};

	kernel_asks(FUSE_FSYNC, f->inode->id, ALICE, &in, sizeof(in));
	server_answers(MFS_OP_FSYNC, &a_file, 0, FIRST_AGE);
}

static void test_fsync_drops_pages_unless_the_file_is_locked_now(void **state)
{
	struct file *f = map_file();

	inode_lock_taken(f->inode);
	f->rec->flock = LOCK_SH;
	sync_file(f);
	assert_int_equal(kernel_got().h.unique, 2);
	f->rec->flock = 0;
	sync_file(f);
	assert_int_equal(kernel_awaits().h.error, FUSE_NOTIFY_INVAL_INODE);
	assert_int_equal(kernel_awaits().h.error, FUSE_NOTIFY_INVAL_INODE);
	assert_int_equal(kernel_awaits().h.unique, 2);
	assert_int_equal(page_copies_count(f->inode), 0);
}

/* This test has no mount through which the client could call stat(), so it shifts the mtime. */
static void test_stat_distrusts_pages_that_are_still_being_dropped(void **state)
{
	struct inode *i = map_file()->inode;

	inode_doubt_pages(i);
	i->page_drops = 1;
	i->has_pages = false;
	get_attributes(i->id);
	server_answers(MFS_OP_GETATTR, &a_file, 0, FIRST_AGE);
	assert_int_not_equal(kernel_awaits().attr.attr.mtimensec, a_file.mtime_ns);
}

static void test_failed_write_back_is_repeated_whole(void **state)
{
	const struct file *f = map_file();
	const struct {
		struct fuse_write_in in;
		uint8_t data[8];
	} m = {{.fh = file_handle(f), .size = 8, .write_flags = FUSE_WRITE_CACHE}, {1}};
	struct mfs_hdr h;

	kernel_asks(FUSE_WRITE, f->inode->id, 0, &m, sizeof(m));
	h = server_gets(MFS_OP_PATCH);
	assert_int_equal(h.len, MFS_RUN_HEAD + 1);
	server_replies(h.xid, NULL, 0, FIRST_AGE);
	assert_int_equal(kernel_got().h.error, -ENOENT);
	kernel_asks(FUSE_WRITE, f->inode->id, 0, &m, sizeof(m));
	h = server_gets(MFS_OP_PATCH);
	assert_int_equal(h.len, MFS_RUN_HEAD + sizeof(m.data));
	server_replies(h.xid, &a_file, 0, FIRST_AGE);
	assert_int_equal(kernel_got().h.error, 0);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, connect_new_node, check_silence)
	const struct CMUnitTest tests[] = {
		TEST(test_name_without_grant_is_not_cached),
		TEST(test_granted_name_is_answered_for_everybody),
		TEST(test_file_without_granted_attributes_is_looked_up_again),
		TEST(test_own_grant_is_kept_from_kernel_and_other_users),
		TEST(test_recall_expires_only_its_name),
		TEST(test_recall_of_directory_expires_all_names),
		TEST(test_reply_that_a_recall_has_overtaken_grants_nothing),
		TEST(test_late_reply_does_not_hide_a_cached_name_from_its_recall),
		TEST(test_late_reply_does_not_undo_an_own_change),
		TEST(test_lost_delegations_are_dropped_before_new_ones_begin),
		TEST(test_attributes_are_answered_until_their_recall),
		TEST(test_recall_covers_an_inode_that_is_not_known_yet),
		TEST(test_own_change_ends_the_grant_of_directory_attributes),
		TEST(test_fsync_drops_pages_unless_the_file_is_locked_now),
		TEST(test_stat_distrusts_pages_that_are_still_being_dropped),
		TEST(test_failed_write_back_is_repeated_whole),
	};

	return cmocka_run_group_tests(tests, start_client, NULL);
}
