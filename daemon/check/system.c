/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads os-release and the kernel's files about security modules; see system.h. */
#include "daemon/check/system.h"

#include <fcntl.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "job/gpus/discovery.h"
#include "job/gpus/driver.h"

#define FILE_MAX 8192

static bool add_first_line(json_t *o, const char *key, const char *path)
{
	_cleanup_free_ char *text = NULL;

	return file_read_at(AT_FDCWD, path, FILE_MAX, &text, NULL) == 0 &&
	       json_object_set_new(o, key, json_stringn(text, strcspn(text, "\n"))) == 0;
}

/* Adds the value if @line starts with @prefix. These values have no quotes inside. */
static void add_assigned(json_t *o, const char *key, const char *line, const char *prefix)
{
	if (strncmp(line, prefix, strlen(prefix)) != 0)
		return;
	line += strlen(prefix);
	line += strspn(line, "\"'");
	json_object_set_new(o, key, json_stringn(line, strcspn(line, "\"'")));
}

static void add_distribution(json_t *o)
{
	_cleanup_free_ char *text = NULL;

	if (file_read_at(AT_FDCWD, "/etc/os-release", FILE_MAX, &text, NULL) < 0)
		return;
	for (char *rest = text; rest;) {
		const char *line = strsep(&rest, "\n");

		add_assigned(o, "id", line, "ID=");
		add_assigned(o, "version", line, "VERSION_ID=");
	}
}

static void add_gpus(json_t *o)
{
	_cleanup_(driver_done) struct driver driver;
	json_t *list = json_array();
	struct gpu_list l;

	driver_find(&driver);
	gpus_discover(&l);
	for (const struct gpu *g = l.cards; g < l.cards + l.count; g++)
		json_array_append_new(list,
				      json_pack("{sssssssb}", "model", g->model, "device",
						g->device, "missing", g->missing, "lacks_cuda",
						gpu_is_nvidia(g->device) && !driver.has_cuda));
	json_object_set_new(o, "gpus", list);
}

json_t *system_json(void)
{
	json_t *o = json_object();

	add_distribution(o);
	add_gpus(o);
	if (add_first_line(o, "selinux", "/sys/fs/selinux/enforce"))
		(void)add_first_line(o, "context", "/proc/self/attr/current");
	(void)add_first_line(o, "apparmor", "/proc/self/attr/apparmor/current");
	return o;
}
