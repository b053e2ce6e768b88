/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A FUSE file system with the empty files 1 to 100, whose inode numbers take all 64 bits. */
#define FUSE_USE_VERSION 31
#include <errno.h>
#include <fuse3/fuse.h>
#include <stdio.h>
#include <stdlib.h>

#define FILES 100

static struct stat stat_of(unsigned long number)
{
	return (struct stat){.st_ino = (number + 1) * 0x9e3779b97f4a7c15,
			     .st_mode = number ? S_IFREG | 0644 : S_IFDIR | 0755,
			     .st_nlink = 1};
}

static int get_attributes(const char *path, struct stat *ret, struct fuse_file_info *file)
{
	const unsigned long number = strtoul(path + 1, NULL, 10);

	if (path[1] && (number == 0 || number > FILES))
		return -ENOENT;
	*ret = stat_of(number);
	return 0;
}

static int list(const char *path, void *buf, fuse_fill_dir_t add, off_t offset,
		struct fuse_file_info *file, enum fuse_readdir_flags flags)
{
	for (unsigned long number = 1; number <= FILES; number++) {
		const struct stat st = stat_of(number);
		char name[16];

		snprintf(name, sizeof(name), "%lu", number);
		add(buf, name, &st, 0, 0);
	}
	return 0;
}

static void *start(struct fuse_conn_info *connection, struct fuse_config *config)
{
	config->use_ino = 1;
	return NULL;
}

int main(int argc, char **argv)
{
	static const struct fuse_operations operations = {
		.getattr = get_attributes, .readdir = list, .init = start};

	return fuse_main(argc, argv, &operations, NULL);
}
