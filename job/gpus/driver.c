/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the libraries that a program outside of a job would get; see driver.h. */
#include "job/gpus/driver.h"

#include <fcntl.h>

#include "common/array.h"
#include "common/fd.h"

static bool is_of_driver(const char *name)
{
	static const char *const prefixes[] = {"libcuda.so", "libcudadebugger.so", "libnvidia-",
					       "libnvcuvid.so", "libnvoptix.so"};

	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (!strncmp(name, prefixes[i], strlen(prefixes[i])))
			return !strchr(name, '/');
	return false;
}

void driver_find(struct driver *ret)
{
	static const char *const programs[] = {"/usr/local/bin/nvidia-smi", "/usr/bin/nvidia-smi"};
	struct ld_cache cache = {0};
	struct ld_library l;
	size_t size;

	*ret = (struct driver){0};
	if (file_read_at(AT_FDCWD, LD_CACHE_FILE, LD_CACHE_BYTES_MAX, &ret->cache, &size) == 0)
		(void)ld_cache_parse(ret->cache, size, &cache);
	for (uint32_t i = 0; i < cache.count && ret->count < DRIVER_LIBRARIES_MAX; i++) {
		if (!ld_cache_get(&cache, i, &l) || !is_of_driver(l.name) || !path_exists(l.path))
			continue;
		if (!ret->count || strcmp(l.name, ret->libraries[ret->count - 1].name) != 0)
			ret->libraries[ret->count++] = l;
		ret->has_cuda |= !strcmp(l.name, "libcuda.so.1");
	}
	for (size_t i = 0; i < ARRAY_SIZE(programs) && !ret->smi; i++)
		if (path_exists(programs[i]))
			ret->smi = programs[i];
}

void driver_done(struct driver *d)
{
	free(d->cache);
}
