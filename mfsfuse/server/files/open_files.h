/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes, finds and frees the files that clients have open. The last reference ends the file's
 * grants, offers and gates.
 */
#ifndef MOSIX_MFSFUSE_SERVER_FILES_OPEN_FILES_H
#define MOSIX_MFSFUSE_SERVER_FILES_OPEN_FILES_H

#include "common/cleanup.h"
#include "mfsfuse/server/session/request.h"
#include "mfsfuse/server/sharing/writers.h"
#include "mfsfuse/wire/wire.h"

struct new_file {
	int fd;
	int flags;
	struct writer *writer; /* or NULL */
	bool may_map;          /* the client lets programs map it */
	uint64_t grants;       /* the grants in the reply */
	uint32_t absent_ms;    /* for how long the client has had no connection */
	uint32_t uid;          /* of the opener; 0 after an upgrade */
};

/*
 * Adds an open file to the session. Takes ownership of descriptor and writer, even on failure.
 * Returns -EEXIST if @id is in use.
 */
int served_file_add(struct session *s, uint64_t id, const struct mfs_fh *node,
		    const struct new_file *n);
/* Finds an open file and takes a reference. Returns 0 or -EBADF. */
int served_file_get(struct session *s, uint64_t id, struct served_file **ret);
/* The same for any open file of the inode. */
int served_file_get_by_node(struct session *s, const struct mfs_fh *node, struct served_file **ret);
void served_file_put(struct session *s, struct served_file *f);
void served_file_release(struct session *s, uint64_t id);
void served_files_free(struct session *s);
/* Returns the error that close(2) would report now, as NFS does for a full disk. */
int served_file_flush(const struct served_file *f);
/*
 * Call this before deleting or replacing @name in the directory @dir, whose handle is @fh. A client
 * sends RELEASE only after close() has returned, so on NFS this waits briefly for it.
 */
void served_file_await_release(struct session *s, const struct mfs_fh *fh, int dir,
			       const char *name);

struct file_ref {
	struct session *s;
	struct served_file *f;
};
void file_ref_done(struct file_ref *r);
#define _cleanup_file_ref_ _cleanup_(file_ref_done)

/*
 * Finds the request's open file. It must be a directory if @dir is set, and must not be one
 * otherwise.
 */
int request_file(struct request *rq, bool dir, struct file_ref *ret);

#endif
