/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads what the drivers of NVIDIA and AMD say about their cards; see discovery.h. */
#include "job/gpus/discovery.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/safe_text.h"
#include "common/system/kernel_file.h"

#define NVIDIA_CARDS "/proc/driver/nvidia/gpus"
#define AMD_CARDS "/sys/class/kfd/kfd/topology/nodes"
#define FIRST_RENDER_MINOR 128u
#define TEXT_SIZE 4096

bool gpu_is_nvidia(const char *device)
{
	return strncmp(device, "nvidia", strlen("nvidia")) == 0;
}

const char *const *gpu_common_devices(const char *device)
{
	static const char *const nvidia[] = {"nvidiactl", "nvidia-uvm", "nvidia-uvm-tools", NULL};
	static const char *const amd[] = {"kfd", NULL};

	return gpu_is_nvidia(device) ? nvidia : amd;
}

bool gpu_is_in_entry(const char *name)
{
	return gpu_is_nvidia(name) || !strcmp(name, "kfd") || !strcmp(name, "dri");
}

/* Returns the text behind @key, which begins a line of @text; or "". */
static const char *find_value(const char *text, const char *key)
{
	for (const char *p = text; (p = strstr(p, key)); p++)
		if (p == text || p[-1] == '\n')
			return p + strlen(key) + strspn(p + strlen(key), " \t");
	return "";
}

static bool read_nvidia(const char *folder, struct gpu *ret)
{
	char text[TEXT_SIZE];
	const char *minor, *model;
	uint64_t number;

	if (!kernel_file_read(folder, "information", text, sizeof(text)))
		return false;
	minor = find_value(text, "Device Minor:");
	model = find_value(text, "Model:");
	if (!number_take(&minor, 10, &number) || number >= CARDS_MAX ||
	    *find_value(text, "GPU Excluded:") == 'Y')
		return false;
	ret->slot = (unsigned int)number;
	snprintf(ret->device, sizeof(ret->device), "nvidia%u", ret->slot);
	snprintf(ret->model, sizeof(ret->model), "%s%.*s",
		 strncmp(model, "NVIDIA ", strlen("NVIDIA ")) != 0 ? "NVIDIA " : "",
		 (int)strcspn(model, "\n"), model);
	return true;
}

/* The topology lists CPUs too. Only some cards know their product name. */
static bool read_amd(const char *folder, struct gpu *ret)
{
	char text[TEXT_SIZE], product[CARD_MODEL_SIZE - sizeof("AMD gfx999ff ") + 1] = "", path[64];
	uint64_t minor, version;
	const char *name;

	if (!kernel_file_read(folder, "properties", text, sizeof(text)))
		return false;
	minor = kernel_file_number(text, "drm_render_minor");
	version = kernel_file_number(text, "gfx_target_version");
	if (!kernel_file_number(text, "simd_count") || minor < FIRST_RENDER_MINOR ||
	    minor >= FIRST_RENDER_MINOR + CARDS_MAX)
		return false;
	/* These count down, which leaves the low slots to NVIDIA. */
	ret->slot = CARDS_MAX - 1 - (unsigned int)(minor - FIRST_RENDER_MINOR);
	snprintf(ret->device, sizeof(ret->device), "dri/renderD%u", (unsigned int)minor);
	snprintf(path, sizeof(path), "/sys/class/drm/renderD%u/device", (unsigned int)minor);
	if (!kernel_file_read(path, "product_name", product, sizeof(product)))
		*product = '\0';
	product[strcspn(product, "\n")] = '\0';
	name = product + (strncmp(product, "AMD ", strlen("AMD ")) != 0 ? 0 : strlen("AMD "));
	snprintf(ret->model, sizeof(ret->model), "AMD gfx%u%x%x%s%s",
		 (unsigned int)(version / 10000 % 1000), (unsigned int)(version / 100 % 100 % 16),
		 (unsigned int)(version % 100 % 16), *name ? " " : "", name);
	return true;
}

static bool has_device(const char *name)
{
	char path[sizeof("/dev/") + GPU_DEVICE_SIZE];
	struct stat st;

	snprintf(path, sizeof(path), "/dev/%s", name);
	return stat(path, &st) == 0 && S_ISCHR(st.st_mode);
}

static const char *find_missing(const char *device)
{
	for (const char *const *name = gpu_common_devices(device); *name; name++)
		if (!has_device(*name))
			return *name;
	return has_device(device) ? "" : device;
}

static void read_cards(const char *top, bool (*read_card)(const char *folder, struct gpu *ret),
		       struct gpu slots[CARDS_MAX])
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;

	if (fd_opendir(AT_FDCWD, top, &dir) < 0)
		return;
	while ((e = readdir(dir))) {
		char folder[PATH_MAX];
		struct gpu g;

		memset(&g, 0, sizeof(g));
		snprintf(folder, sizeof(folder), "%s/%s", top, e->d_name);
		if (e->d_name[0] == '.' || !read_card(folder, &g) || *slots[g.slot].device)
			continue;
		text_make_safe(g.model);
		strlcpy(g.missing, find_missing(g.device), sizeof(g.missing));
		slots[g.slot] = g;
	}
}

void gpus_discover(struct gpu_list *ret)
{
	struct gpu slots[CARDS_MAX] = {0};

	read_cards(NVIDIA_CARDS, read_nvidia, slots);
	read_cards(AMD_CARDS, read_amd, slots);
	memset(ret, 0, sizeof(*ret));
	for (unsigned int i = 0; i < CARDS_MAX; i++)
		if (*slots[i].device)
			ret->cards[ret->count++] = slots[i];
}
