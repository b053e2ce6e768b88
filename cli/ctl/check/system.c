/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl check: reports on criu, SELinux, AppArmor and GPUs (daemon/check/system.h). */
#include <string.h>

#include "cli/ctl/check/judge_priv.h"
#include "common/word_list.h"

static const char *system_fact(const struct checked_node *n, const char *key)
{
	return report_text(json_object_get(n->report, "system"), key);
}

static const char *source_of_criu(const struct checked_node *n)
{
	static const char *const with_dnf[] = {"fedora",    "rhel", "centos", "rocky",
					       "almalinux", "ol",   NULL};
	const char *id = system_fact(n, "id");

	if (n->criu_cause == CAUSE_UNTESTED_CRIU)
		return "";
	if (!strcmp(id, "debian") && !strcmp(system_fact(n, "version"), "12"))
		return " On Debian 12, build it from Debian 14's source package.";
	if (!strcmp(id, "ubuntu"))
		return " On Ubuntu: add-apt-repository ppa:criu/ppa && apt-get install criu.";
	if (word_list_has(with_dnf, id))
		return " With dnf: dnf install criu && dnf upgrade criu.";
	return "";
}

static void judge_criu(const struct checked_node *n, struct findings *f)
{
	const bool is_of_kernel = n->criu_cause == CAUSE_KERNEL;

	if (!n->criu_problem || !*n->criu_problem)
		return;
	finding_add(f, "criu", false, format_text("jobs cannot move to or from %s", n->name),
		    is_of_kernel ? format_text("%s See doc/manual/versions.md.", n->criu_problem)
				 : format_text("%s%s See \"Getting criu\" in doc/manual/setup.md.",
					       n->criu_problem, source_of_criu(n)));
}

/* These findings are hints, because the administrator's policy may allow all that MOSIX needs. */
static void judge_selinux(const struct checked_node *n, struct findings *f)
{
	const char *type = system_fact(n, "context"); /* USER:ROLE:TYPE:LEVEL */

	if (strcmp(system_fact(n, "selinux"), "1") != 0)
		return;
	for (int i = 0; i < 2 && type; i++)
		type = strchr(type, ':') ? strchr(type, ':') + 1 : NULL;
	if (!type)
		type = "unconfined_service_t";
	finding_add(
		f, "security", true,
		format_text("SELinux is enforcing on %s, and MOSIX has no policy for it: starts "
			    "and moves may be denied",
			    n->name),
		format_text("on %s, 'ausearch -m avc -ts recent' shows denials; allow them with "
			    "audit2allow, or: semanage permissive -a %.*s",
			    n->name, (int)strcspn(type, ":"), type));
}

static void judge_apparmor(const struct checked_node *n, struct findings *f)
{
	const char *profile = system_fact(n, "apparmor");

	if (!strstr(profile, " (enforce)") && !strstr(profile, " (kill)"))
		return;
	finding_add(
		f, "security", true,
		format_text("AppArmor confines mosixd and its jobs on %s with the profile %s: "
			    "starts and moves may be denied",
			    n->name, profile),
		format_text("on %s, 'journalctl -k -g apparmor' shows denials; run aa-complain on "
			    "the profile's file, or lift the profile of the container around MOSIX",
			    n->name));
}

static void judge_gpus(const struct checked_node *n, struct findings *f)
{
	const json_t *list = json_object_get(json_object_get(n->report, "system"), "gpus");
	bool lacks_cuda = false;

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *card = json_array_get(list, i);
		const char *missing = report_text(card, "missing");

		lacks_cuda |= json_is_true(json_object_get(card, "lacks_cuda"));
		if (!*missing)
			continue;
		finding_add(
			f, "gpus", false,
			format_text("jobs cannot have the GPU %s (%s) of %s: /dev/%s is missing",
				    report_text(card, "device"), report_text(card, "model"),
				    n->name, missing),
			format_text(
				"on %s, %s; see doc/manual/gpus.md", n->name,
				strstr(missing, "nvidia")
					? "run at each boot: nvidia-smi; nvidia-modprobe -u -c 0"
					: "see what dmesg says about amdgpu"));
	}
	if (lacks_cuda)
		finding_add(
			f, "gpus", false,
			format_text("%s has NVIDIA cards, but no libcuda.so.1", n->name),
			format_text("on %s, install the libraries of the driver, and run ldconfig",
				    n->name));
}

/* criu saves the context of each process, and refuses to restore it without SELinux. */
static void judge_mixed_selinux(const struct checked_node *nodes, size_t count, struct findings *f)
{
	struct node_names with = {0}, without = {0};

	for (size_t i = 0; i < count; i++)
		if (json_object_get(nodes[i].report, "system"))
			names_add(*system_fact(&nodes[i], "selinux") ? &with : &without,
				  nodes[i].name);
	if (!with.count || !without.count)
		return;
	finding_add(f, "security", true,
		    format_text("SELinux is on at %s, but not at %s: criu may refuse moves in that "
				"direction",
				with.text, without.text),
		    format_text("boot %s with selinux=0, or keep each job on one kind of node with "
				"mosix-run --on",
				with.text));
}

void judge_systems(const struct checked_node *nodes, size_t count, struct findings *f)
{
	for (size_t i = 0; i < count; i++) {
		judge_criu(&nodes[i], f);
		judge_selinux(&nodes[i], f);
		judge_apparmor(&nodes[i], f);
		judge_gpus(&nodes[i], f);
	}
	judge_mixed_selinux(nodes, count, f);
}
