/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ioctls with which root asks mosix-mfs about an open file. The migration engine (ckpt/) needs
 * them because the local kernel does not have this information. A guest announces its job.
 */
#ifndef MOSIX_COMMON_MFS_IOCTL_H
#define MOSIX_COMMON_MFS_IOCTL_H

#include <stdint.h>
#include <sys/ioctl.h>

#define MFS_LOCKS_MAX 120

struct mfs_record_lock {
	uint32_t type;  /* F_RDLCK, F_WRLCK */
	uint32_t pid;   /* the process that took the lock */
	uint64_t start; /* bytes */
	uint64_t len;   /* 0 = up to the end of the file, even if it grows */
};

struct mfs_locks {
	uint32_t flock; /* LOCK_SH, LOCK_EX, 0 */
	uint32_t count; /* all record locks; only the first MFS_LOCKS_MAX are listed */
	uint32_t files; /* open files, on any server, through which this node holds locks */
	uint32_t padding;
	struct mfs_record_lock list[MFS_LOCKS_MAX];
};

/* Lists the locks that the server holds for this open file. */
#define MFS_IOC_LOCKS _IOR('m', 0x4c, struct mfs_locks)
/*
 * F_OFD_GETLK for the single byte at MFS_LOCK_PROBE + i finds no lock if list[i] is an open file
 * description lock, and a conflict if it is the lock of a process.
 */
#define MFS_LOCK_PROBE INT64_C(0x7fffff6d66730000)

/* Names an offer of locks (mfsfuse/server/locks/offers.h). */
struct mfs_ticket {
	uint8_t bytes[16];
};

#define MFS_OFFER_FLOCK UINT32_MAX
#define MFS_OFFER_NOTHING (UINT32_MAX - 1) /* only asks whether the server takes offers */

struct mfs_offer {
	uint32_t lock; /* the above, or an index into mfs_locks.list: all locks of that owner */
	struct mfs_ticket ticket; /* the result */
};

/* Offers locks of this open file to the job's next copy. */
#define MFS_IOC_OFFER _IOWR('m', 0x4f, struct mfs_offer)

/*
 * The kernel reveals a lock owner only in its own requests. So criu makes the restored process lock
 * the single byte at MFS_LOCK_MARKER + i, which mosix-mfs records without telling the server.
 */
#define MFS_LOCK_MARKER INT64_C(0x7fffff6d67000000)
#define MFS_LOCK_MARKERS (1 << 20)

struct mfs_join {
	struct mfs_ticket ticket;
	uint32_t flock;  /* LOCK_SH or LOCK_EX; 0: the record locks below */
	uint32_t marker; /* the i that their owner has locked */
	uint32_t count;
	struct mfs_record_lock list[MFS_LOCKS_MAX];
};

/* Makes this open file a further holder of offered locks. */
#define MFS_IOC_JOIN _IOW('m', 0x4a, struct mfs_join)

/* Here mosix-mfsd takes requests about locks on its own node. They hold until the connection ends.
 */
#define MFS_LOCKS_SOCK "/run/mosix/mfs-locks.sock"

struct mfs_locks_request {
	enum {
		MFS_LOCKS_OFFER, /* the locks of the descriptor that comes with the request */
		/*
		 * Frees @locks for the descendants of @guest (mfsfuse/server/locks/transfers.h).
		 * Errors: ENOLCK, the ticket is another server's; EBUSY, a program of this node has
		 * the file open, or another client has a lock on it; EOPNOTSUPP, its file system
		 * cannot tell that; EPERM, it is not the own file of @uid. Record locks may have
		 * rivals if a socket for struct mfs_rivals comes with the request.
		 */
		MFS_LOCKS_BORROW,
		MFS_LOCKS_KEEP, /* the loans of this connection are final; there is no reply */
		/*
		 * Offers the POSIX @locks, which one process holds through the descriptor that
		 * comes with the request. Errors: as for MFS_LOCKS_BORROW, but no ENOLCK; and
		 * EEXIST, the descriptor is set up to send signals.
		 */
		MFS_LOCKS_PLEDGE,
		/*
		 * From now on the pledges outlast the connection: they hold until their processes
		 * have ended, or until MFS_LOCKS_KEEP. There is no reply.
		 */
		MFS_LOCKS_BIND,
		/* The reply carries the description that the ticket names. Errors: ENOLCK. */
		MFS_LOCKS_SHARE,
	} kind;
	int32_t guest;
	uint32_t uid; /* of the job */
	struct mfs_join locks;
};

/* The answer is a bool: those who have this file open are stopped until the socket is closed. */
struct mfs_rivals {
	uint64_t device, inode;
};

struct mfs_locks_reply {
	int32_t error;
	struct mfs_ticket ticket; /* of an offer */
};

enum mfs_use {
	MFS_USE_READ = 1,
	MFS_USE_WRITE = 2,
	MFS_USE_GUESSED = 4, /* the server was too busy to look, and assumes a writer */
	MFS_USE_MAP = 8,     /* a process of the server's node shares its pages */
};

/* Reports how processes on other nodes have opened the file, as bits of enum mfs_use. */
#define MFS_IOC_USES _IOR('m', 0x55, uint32_t)
/* Costs far less, but may leave out readers, and may guess. */
#define MFS_IOC_WRITERS _IOR('m', 0x57, uint32_t)

enum mfs_gathering {
	MFS_GATHER_NEEDLESS, /* the job may map the file where it is */
	MFS_GATHER_WAIT,     /* other jobs are on their way home; ask again */
	MFS_GATHER_DONE,     /* the job may map the file at home */
	MFS_GATHER_REFUSED,  /* a program that may map it stays on another node */
};

struct mfs_gather {
	uint64_t job;
	uint32_t shuns_neighbours; /* other jobs on this node count too */
	uint32_t state;            /* enum mfs_gathering: the last result, and then the new one */
};

/* If the job and others would map the file on different nodes, calls those others home. */
#define MFS_IOC_GATHER _IOWR('m', 0x47, struct mfs_gather)
#define MFS_GATHER_SECONDS 40 /* after which nobody waits for them any more */
#define MFS_GATHER_PAUSE_US 100000

#define MFS_PRIMER "primer" /* an empty file at the top of the sealed mount */

#endif
