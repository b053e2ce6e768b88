/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps mosix-mfsd from holding a file on NFS that no program uses. NFS renames a deleted file to
 * .nfsNUMBER while any descriptor refers to it, even one with O_PATH, and "rm -r" then fails.
 * Also says what clients may cache there.
 */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_NFS_FILES_H
#define MOSIX_MFSFUSE_SERVER_BASE_NFS_FILES_H

#include <fcntl.h>

/* Too long for the protocol. Unused bytes are zero. */
union nfs_handle {
	struct file_handle fh;
	char bytes[sizeof(struct file_handle) + MAX_HANDLE_SZ];
};

/* Returns the ID of the file's mount, or a negative errno. */
int nfs_handle_of(int fd, union nfs_handle *ret);
/* Opens @dir for nfs_handle_open(), if it is on @mount. Returns it, or a negative errno. */
int nfs_open_directory(int dir, int mount);
/* Returns an O_PATH descriptor or a negative errno. Needs CAP_DAC_READ_SEARCH. */
int nfs_handle_open(int dir, union nfs_handle *handle);

/* False if a mount's @options forbid caching, or if its server wants more than a user's number. */
bool nfs_allows_caching(const char *options);
/* True unless the mode of @fd is known to say all about its permissions. */
bool nfs_may_have_acl(int fd);

#endif
