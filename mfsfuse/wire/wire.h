/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The protocol of /mfs between a client (mosix-mfs) and a server (mosix-mfsd).
 *
 * Both sides send frames: a header of MFS_HDR_SIZE bytes, then `len` bytes of body. Integers are
 * little-endian. A request carries the credentials of the calling process and a number (xid) that
 * its reply repeats; replies come in any order. File data is the whole body of a WRITE request and
 * of a READ reply, so that it can go from file to socket without being touched. The first request
 * of a connection is HELLO; the server refuses another MOSIX_PROTOCOL than its own. Operations from
 * MFS_OP_CALLBACK on go from server to client.
 *
 * A handle (struct mfs_fh) identifies an inode. It holds all that the server needs to find the
 * inode again, even after a restart. For the same reason the client chooses the number that
 * identifies an open file: it can reopen the file under the same number.
 *
 * The comments on operations read "request -> reply". node, file, a, b and c are fields of struct
 * mfs_hdr; everything else is in the body.
 */
#ifndef MOSIX_MFSFUSE_WIRE_WIRE_H
#define MOSIX_MFSFUSE_WIRE_WIRE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/pack.h"

#define MFS_HDR_SIZE 104
#define MFS_FH_SIZE 40
#define MFS_FH_DATA 24
#define MFS_ATTR_SIZE 144
#define MFS_SETATTR_ROOM 64
#define MFS_SESSION_SIZE 16

#define MFS_NAME_MAX 255u
#define MFS_TARGET_MAX 4095u    /* of a symbolic link */
#define MFS_XATTR_MAX 65536u    /* a value, or a list of names */
#define MFS_DATA_MAX (1u << 20) /* of one READ, WRITE or READDIR */
#define MFS_BODY_MAX (MFS_DATA_MAX + 4096u)
#define MFS_RUN_HEAD 8u /* before the data of each run in a PATCH */
#define MFS_LIST_MAX (MFS_DATA_MAX / 16)
#define MFS_FIRST_BYTES_MAX (128u << 10)
#define MFS_WORKING_DIRS_MAX 1024u
#define MFS_STAT_SECONDS 600
#define MFS_MIRROR_MS 2000
#define MFS_MIRROR_BYTES (1u << 20)

/* The client's kernel adds this to the flags of an OPEN when it opens a file for execution. */
#define FMODE_EXEC 0x20

enum mfs_op {
	MFS_OP_NONE = 0,
	MFS_OP_HELLO = 1,
	MFS_OP_PING = 2,   /* body: u64 xid… of requests that the client will never resend */
	MFS_OP_CANCEL = 3, /* a: xid of a waiting lock request; no reply of its own */
	MFS_OP_FORGET = 4, /* body: fh… */

	MFS_OP_LOOKUP = 10,   /* node: directory; body: name -> attr */
	MFS_OP_PARENT = 11,   /* node: directory -> attr of ".." */
	MFS_OP_GETATTR = 12,  /* node, file if open -> attr */
	MFS_OP_SETATTR = 13,  /* node, file, body: struct mfs_setattr -> attr */
	MFS_OP_READLINK = 14, /* -> target */
	MFS_OP_ACCESS = 15,   /* a: R_OK… -> with MFS_GRANT_ATTR: attr */
	MFS_OP_STATFS = 16,   /* -> struct mfs_statfs */

	MFS_OP_MKNOD = 20,   /* a: mode, b: makedev() of Linux's new encoding; name -> attr */
	MFS_OP_MKDIR = 21,   /* a: mode; name -> attr */
	MFS_OP_SYMLINK = 22, /* body: string name, string target -> attr */
	MFS_OP_LINK = 23,    /* node, file; body: fh of the directory, string name -> attr */
	MFS_OP_UNLINK = 24,  /* name */
	MFS_OP_RMDIR = 25,   /* name */
	/*
	 * a: flags; body: fh of new directory, string old, string new -> a: grants for the new name
	 */
	MFS_OP_RENAME = 26,

	/* OPEN and CREATE also have c: enum mfs_map_check -> a: 1 = the file must not be mapped. */
	MFS_OP_OPEN = 30,      /* file: new number, a: flags -> attr */
	MFS_OP_CREATE = 31,    /* file, a: flags, b: mode; name -> attr */
	MFS_OP_TMPFILE = 32,   /* file, a: flags, b: mode -> attr */
	MFS_OP_REOPEN = 33,    /* like OPEN, for a file already open; b: ms without a connection */
	MFS_OP_OPENDIR = 34,   /* file: new number */
	MFS_OP_RELEASE = 35,   /* file */
	MFS_OP_READ = 36,      /* file, a: offset, b: size -> data */
	MFS_OP_WRITE = 37,     /* file, a: offset; data -> a: bytes written */
	MFS_OP_READDIR = 38,   /* file or 0, a: offset, b: size -> a: 1 = no more; entries */
	MFS_OP_FSYNC = 39,     /* file, a: 1 = data only */
	MFS_OP_FALLOCATE = 40, /* file, a: mode, b: offset, c: length */
	MFS_OP_LSEEK = 41,     /* file, a: offset, b: whence -> a: offset */
	MFS_OP_COPY = 42, /* file, a: offset, b: length, c: offset out; body: u64 file out -> a */
	/*
	 * file, a: lock owner, whose record locks on the inode end; b: 0, or the lock owner that
	 * stands for the open file itself. The locks of that owner end with RELEASE.
	 */
	MFS_OP_FLUSH = 43,
	/*
	 * file, a: offset; body: {u32 offset relative to a, u32 length,
	 * data}…
	 */
	MFS_OP_PATCH = 44,
	/*
	 * Only root may send this. file, a: 1 = readers may be left out -> a: how others have the
	 * file open (enum mfs_use).
	 */
	MFS_OP_USES = 45,
	MFS_OP_ANSWER = 46, /* answers ASK. a: its number, b: 1 = yes; no reply */
	/*
	 * Like READDIR, with attributes (struct mfs_listed). b, at most
	 * MFS_LIST_MAX, limits the size of the entries without their attributes.
	 */
	MFS_OP_LIST = 47,

	MFS_OP_SETXATTR = 50,    /* a: flags; body: string name, value */
	MFS_OP_GETXATTR = 51,    /* a: size, 0 = size only; name -> a: size, value */
	MFS_OP_LISTXATTR = 52,   /* a: size, 0 = size only -> a: size, names */
	MFS_OP_REMOVEXATTR = 53, /* name */

	MFS_OP_GETLK = 60, /* file, a: owner; body: struct mfs_lock -> struct mfs_lock */
	MFS_OP_SETLK = 61, /* file, a: owner, b: 1 = wait; body: struct mfs_lock */
	/*
	 * file, a: LOCK_SH, …, b: 1 = wait, c: 1 = this client is closing a file that holds a lock
	 */
	MFS_OP_FLOCK = 62,
	/*
	 * Only root may send these two. file, a: owner, b: enum
	 * mfs_holder. OFFER_LOCKS replies with a struct mfs_ticket, which is the body of
	 * JOIN_LOCKS.
	 */
	MFS_OP_OFFER_LOCKS = 63,
	MFS_OP_JOIN_LOCKS = 64,

	/* Delegations. */
	MFS_OP_DELEGATE = 70, /* the client's cache is empty; it accepts grants from now on */
	MFS_OP_RECALLED = 71, /* a: number of a completed recall; no reply */
	MFS_OP_RETURN = 72,   /* asks the server to recall node; no reply */

	/*
	 * Needs read permission on node. a: mask of inotify(7) events to
	 * report; 0 ends the watch. b: also report likely changes of the last b seconds. c: 1 if
	 * b covers the whole gap; else every file counts as changed.
	 */
	MFS_OP_EVENTS = 73,

	/* Only root may send it. struct witness_request -> the same */
	MFS_OP_WITNESS = 77,

	/*
	 * Only root may send it. file, a: the asking job, b: 1 = another job on its node may map
	 * the file -> a: enum mfs_gathering
	 */
	MFS_OP_GATHER = 78,
	/*
	 * The working directories of the client's jobs, which the server holds until the next such
	 * request. body: fh… -> the path of each as a string, which may be empty
	 */
	MFS_OP_WORK_IN = 79,

	MFS_OP_END,
	MFS_OP_CALLBACK = 0x8000, /* server to client, from here on; they have no reply */
	MFS_OP_RECALL = 0x8000,   /* node, a: number, b: enum mfs_recall; name */
	/*
	 * node as in EVENTS, a: event mask; body: a name in that directory, or empty. c: cookie
	 * that pairs the two events of a rename.
	 */
	MFS_OP_EVENT = 0x8001,
	MFS_OP_ASK = 0x8002, /* node, a: number, b: enum mfs_question, c: see there */
};

/* True if the operation may create, rename or change a file. It then names its job in `err`. */
static inline bool mfs_op_is_change(unsigned int op)
{
	return (op >= MFS_OP_MKNOD && op <= MFS_OP_CREATE) || op == MFS_OP_SETATTR ||
	       op == MFS_OP_WRITE || op == MFS_OP_FALLOCATE || op == MFS_OP_COPY ||
	       op == MFS_OP_PATCH || op == MFS_OP_SETXATTR || op == MFS_OP_REMOVEXATTR;
}

enum mfs_question {
	/* Does a program share memory through a mapping of the file? */
	MFS_ASK_MAPPED = 0,
	MFS_ASK_RUNNING = 1, /* Does a process execute the file? */
	/* Ends what MFS_FLAG_WANTS_ALONE has begun. The client first writes its pages back. */
	MFS_ASK_SHARE = 2,
	/* Sends home each job but c that may map the file. Is one of them on its way? */
	MFS_ASK_HOME = 3,
};

enum mfs_holder {
	MFS_HOLDER_NONE = 0,  /* the request does nothing */
	MFS_HOLDER_FILE = 1,  /* of a flock */
	MFS_HOLDER_OWNER = 2, /* of record locks */
};

enum mfs_map_check {
	MFS_MAP_UNCHECKED = 0,
	MFS_MAP_REFUSABLE = 1,   /* the client can keep programs from mapping the file */
	MFS_MAP_UNREFUSABLE = 2, /* it cannot: OPEN gives EBUSY if another node maps the file */
	MFS_MAP_REFUSED = 3,     /* it refuses mappings already */
};

/*
 * Grants, in `b` of a reply, say what the client may cache until the server recalls it. `c` then
 * holds the reply's age. The client must not cache the reply if it has already received a recall
 * with a higher number for the same inode.
 */
enum mfs_grant {
	MFS_GRANT_NAME = 1,  /* the result of looking up the request's name, even if negative */
	MFS_GRANT_ATTR = 2,  /* the directory attributes in the reply */
	MFS_GRANT_FILE = 4,  /* contents and attributes; any user may open the file for reading */
	MFS_GRANT_EXEC = 8,  /* with MFS_GRANT_FILE: any user may execute it */
	MFS_GRANT_LIST = 16, /* any user may open the request's directory for reading */
	MFS_GRANT_OWN = 32,  /* like MFS_GRANT_NAME, but only for the requesting user */
	/*
	 * The attributes of a file or symbolic link, for MFS_STAT_SECONDS. This grant does not
	 * cover the contents, so it does not apply to an open file.
	 */
	MFS_GRANT_STAT = 64,
	MFS_GRANT_WHILE_OPEN = 128, /* OPEN: contents and attributes, until that file is released */
	MFS_GRANT_EMPTY = 256,      /* MKDIR: a recall reports any name that others create in it */
	/*
	 * The client may answer writes to this open file before the server does. Each reply to a
	 * WRITE renews or ends the grant.
	 */
	MFS_GRANT_WRITES = 512,
	/* With MFS_GRANT_FILE: that grant and MFS_GRANT_EXEC let only the file's owner open it. */
	MFS_GRANT_PRIVATE = 1024,
	MFS_GRANT_NO_ACL = 2048, /* with MFS_GRANT_ATTR: that directory has no access ACL */
	/*
	 * For MFS_MIRROR_MS, the file changes only by this session's writes, SETATTR and O_TRUNC.
	 * Only the reply that creates a file begins this grant; see MFS_FLAG_MIRRORED.
	 */
	MFS_GRANT_MIRROR = 4096,
	/*
	 * With MFS_GRANT_FILE: the server does not keep the file, so the client follows each local
	 * open with a REOPEN. MFS_RECALL_ATTR ends this grant too.
	 */
	MFS_GRANT_UNLEASED = 1 << 20,
};

enum mfs_recall {
	MFS_RECALL_NAME = 1, /* the name in the body, in this directory */
	/*
	 * For a directory: its attributes and MFS_GRANT_EMPTY. For a file: every grant but
	 * MFS_GRANT_FILE.
	 */
	MFS_RECALL_ATTR = 2,
	MFS_RECALL_ALL = 4, /* every grant for this directory or file */
};

enum mfs_flag {
	MFS_FLAG_REPLY = 1,
	MFS_FLAG_RESENT = 2, /* resent after a broken connection; may have run already */
	/* OPEN: a small file's whole contents may follow its attributes in the reply. */
	MFS_FLAG_FIRST_BYTES = 4,
	MFS_FLAG_WANTS_WRITES = 8, /* CREATE, WRITE: asks for MFS_GRANT_WRITES */
	MFS_FLAG_BEHIND = 16,      /* later requests for the same mount must wait for it */
	/* With RESENT: only this session has been sent the request, so it knows whether it ran. */
	MFS_FLAG_SAME_SESSION = 32,
	MFS_FLAG_RETAKE = 64, /* SETLK, FLOCK: the client believes that it has this lock already */
	/* OPEN, GETATTR, SETATTR, WRITE: asks for a renewed MFS_GRANT_MIRROR, with attributes. */
	MFS_FLAG_MIRRORED = 128,
	/* WRITE: whether the file has O_APPEND now, which F_SETFL changes. */
	MFS_FLAG_APPENDS = 1024,
	MFS_FLAG_POSITIONED = 2048,
	/* READ: a is 1 in the reply if nobody else will write the file before an MFS_ASK_SHARE. */
	MFS_FLAG_WANTS_ALONE = 4096,
	/* The reply to a WRITE: another append may have come between its parts. */
	MFS_FLAG_TORN = 8192,
	/* With WANTS_WRITES: it is a job's output, which its deputy and callers keep open. */
	MFS_FLAG_OUTPUT = 16384,
};

enum mfs_fh_kind {
	MFS_FH_ROOT = 0,   /* the server's "/" */
	MFS_FH_HANDLE = 1, /* a persistent file handle of the file system */
	MFS_FH_PIN = 2,    /* valid only while the server keeps a descriptor (a pin) */
	MFS_FH_EMPTY = 3,  /* a directory that is shown empty */
	_MFS_FH_N,
};

/* A handle is canonical: unused bytes are zero, so that memcmp() can compare handles. */
struct mfs_fh {
	uint64_t mount;
	uint8_t kind;
	uint8_t len;     /* of data */
	uint16_t type;   /* of the file system's handle */
	uint32_t barred; /* 0 on the wire; the client sets it for inodes with MFS_ATTR_BARRED */
	uint8_t data[MFS_FH_DATA];
};

struct mfs_hdr {
	uint32_t len; /* of the body */
	uint16_t op;
	uint16_t flags;
	uint64_t xid;
	uint32_t err; /* replies: 0 or a positive errno; changes: the job's number at its home */
	uint32_t uid; /* requests: the calling user */
	uint32_t gid;
	uint16_t umask;
	uint16_t home;      /* changes: that home, or 0 if it is the server's node */
	uint64_t file;      /* number of an open file, chosen by the client */
	uint64_t a, b, c;   /* see enum mfs_op; in replies, b and c: see enum mfs_grant */
	struct mfs_fh node; /* the inode that the message is about, not a cluster node */
};

enum mfs_attr_flag {
	MFS_ATTR_FIXED = 1, /* never changes, so the client may cache it for long */
	/* The file changed so recently that another change may leave its mtime the same. */
	MFS_ATTR_RECENT = 2,
	/* A fifo or socket for which the requesting user lacks read or write permission. */
	MFS_ATTR_BARRED = 4,
	MFS_ATTR_NO_XATTRS = 8, /* with MFS_GRANT_STAT: it has no extended attributes */
	MFS_ATTR_PROGRAM =
		16, /* with MFS_GRANT_STAT: it has an x bit, and its mount lacks noexec */
	MFS_ATTR_LATE_ERRORS = 32, /* close(2) may report a failed write, and so does FLUSH */
	MFS_ATTR_CUT_DEVICE = 64,  /* the device's minor number exceeds its twelve bits here */
	/*
	 * The bits above the lowest eight identify the server's device that holds the inode,
	 * because inode numbers are unique only per device.
	 */
	MFS_ATTR_DEVICE_SHIFT = 8,
};

struct mfs_attr {
	struct mfs_fh fh;
	uint64_t ino, size, blocks;
	int64_t atime, mtime, ctime; /* seconds since 1970 */
	uint32_t atime_ns, mtime_ns, ctime_ns;
	uint32_t mode, nlink, uid, gid, rdev;
	uint32_t flags; /* enum mfs_attr_flag */
	uint32_t block; /* not on the wire: the block size that the client shows, or 0 */
};

enum mfs_setattr_valid {
	MFS_SET_MODE = 1,
	MFS_SET_UID = 2,
	MFS_SET_GID = 4,
	MFS_SET_SIZE = 8,
	MFS_SET_ATIME = 16,
	MFS_SET_MTIME = 32,
	MFS_SET_ATIME_NOW = 64,
	MFS_SET_MTIME_NOW = 128,
};

struct mfs_setattr {
	uint32_t valid, mode, uid, gid;
	uint64_t size;
	int64_t atime, mtime; /* seconds since 1970 */
	uint32_t atime_ns, mtime_ns;
};

struct mfs_statfs {
	uint64_t bsize, frsize, blocks, bfree, bavail, files, ffree, favail, namemax, flag;
};

struct mfs_lock {
	uint32_t type; /* F_RDLCK, F_WRLCK, F_UNLCK */
	uint32_t pid;
	uint64_t start, len; /* len 0 = to the end of the file */
};

struct mfs_hello {
	uint64_t delegates; /* replies: the server can grant (enum mfs_grant) */
	uint64_t epoch; /* the server's; 0 = unknown. It changes when a restart loses all state */
	uint8_t session[MFS_SESSION_SIZE];
	uint32_t node;    /* the sender's number; 0 = not known */
	uint32_t resumed; /* replies: the server still had the session */
	/*
	 * Replies: a changed era means that a power cut has lost data that was not yet on disk. 0 =
	 * unknown.
	 */
	uint64_t era;
	/* Requests: the session serves the jobs of this home, whose exports bind it too. 0 = none.
	 */
	uint64_t home;
	/* Replies: the session lacks a lock that the client believes it has. */
	uint64_t must_retake;
	uint64_t journal; /* requests: NodeInfo.journal of the client's node; 0 = not known */
};

/* Writes a u16 length, then the bytes: at most 65535 of them. */
void mfs_put_string(struct packer *o, const char *s, size_t len);
/* Returns a pointer into the body; the string is not terminated. */
const char *mfs_get_string(struct unpacker *in, size_t *ret_len);

void mfs_hdr_pack(const struct mfs_hdr *h, uint8_t ret[MFS_HDR_SIZE]);
/* Returns 0, or -EPROTO if the length exceeds MFS_BODY_MAX or the handle is not canonical. */
int mfs_hdr_unpack(const uint8_t buf[MFS_HDR_SIZE], struct mfs_hdr *ret);

void mfs_put_fh(struct packer *o, const struct mfs_fh *fh);
void mfs_get_fh(struct unpacker *in, struct mfs_fh *fh);
void mfs_put_attr(struct packer *o, const struct mfs_attr *a);
void mfs_get_attr(struct unpacker *in, struct mfs_attr *a);
void mfs_put_setattr(struct packer *o, const struct mfs_setattr *s);
void mfs_get_setattr(struct unpacker *in, struct mfs_setattr *s);
void mfs_put_statfs(struct packer *o, const struct mfs_statfs *s);
void mfs_get_statfs(struct unpacker *in, struct mfs_statfs *s);
void mfs_put_lock(struct packer *o, const struct mfs_lock *l);
void mfs_get_lock(struct unpacker *in, struct mfs_lock *l);
/* A hello begins with MOSIX_PROTOCOL. */
void mfs_put_hello(struct packer *o, const struct mfs_hello *h);
/* Returns 0, -EPROTO, or -EPROTONOSUPPORT for another number. */
int mfs_get_hello(struct unpacker *in, struct mfs_hello *h);

/*
 * Validates a name from a peer; all such names go through here. The name must be a single path
 * component other than "." and "..". Copies it with a NUL to @ret (MFS_NAME_MAX + 1 bytes). Returns
 * 0, -EINVAL or -ENAMETOOLONG.
 */
int mfs_parse_name(const char *p, size_t len, char *ret);

/*
 * Validates a recall and copies its name, or "" if it has none, to @ret_name (MFS_NAME_MAX + 1
 * bytes). Returns 0 or -EPROTO.
 */
int mfs_parse_recall(const struct mfs_hdr *h, const uint8_t *body, char *ret_name);

/* Validates an event and copies its name, like mfs_parse_recall(). */
int mfs_parse_event(const struct mfs_hdr *h, const uint8_t *body, char *ret_name);

/* Directory entries: {u64 ino, u64 next offset, u16 length, u8 type, name}. */
#define MFS_DIRENT_SIZE 19u
struct mfs_dirent {
	uint64_t ino, off;
	uint16_t name_len;
	uint8_t type;
	const char *name; /* not terminated */
};
/* Returns false if the entry does not fit. */
bool mfs_put_dirent(struct packer *o, const struct mfs_dirent *d);
/* Returns 1 for an entry, 0 at the end, or -EPROTO. */
int mfs_get_dirent(struct unpacker *in, struct mfs_dirent *ret);

/* An entry of MFS_OP_LIST: {entry, u8 kind, attributes unless it is MFS_LISTED_NAME}. */
enum mfs_listed_kind {
	MFS_LISTED_NAME = 0,
	MFS_LISTED_ATTR = 1, /* the reply's name grant covers this entry */
	MFS_LISTED_STAT = 2, /* the same, and MFS_GRANT_STAT */
};
struct mfs_listed {
	struct mfs_dirent entry;
	uint8_t kind;
	struct mfs_attr attr;
};
void mfs_put_listed(struct packer *o, const struct mfs_listed *l);
/* Returns 1 for an entry, 0 at the end, or -EPROTO. */
int mfs_get_listed(struct unpacker *in, struct mfs_listed *ret);

/* This byte follows the inode number in a handle of MFS_FH_EMPTY. It is set for /run. */
constexpr unsigned int MFS_EMPTY_IS_SERVED = sizeof(uint64_t);

/* False if the server would never find @name in the directory @fh. */
static inline bool mfs_may_be_in(const struct mfs_fh *fh, const char *name)
{
	return fh->kind != MFS_FH_EMPTY || fh->type || fh->data[MFS_EMPTY_IS_SERVED] ||
	       !strcmp(name, "shm");
}

static inline bool mfs_fh_equal(const struct mfs_fh *a, const struct mfs_fh *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

#endif
