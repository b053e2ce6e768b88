/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies PAM's account rules into a tmpfs that is attached nowhere; see pam_rules.h. */
#include "daemon/admit/pam_rules.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <security/pam_appl.h>
#include <string.h>
#include <strings.h>
#include <sys/mount.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/ini.h"
#include "common/fd.h"
#include "daemon/admit/pam_text.h"

#define SERVICE "mosix"
#define FILE_MAX (1u << 20)

struct question {
	const char *user;
	bool sssd_refuses;
};

/* Nobody could answer a question, and the modules log their messages too. */
static int ignore_messages(int count, const struct pam_message **messages,
			   struct pam_response **ret, void *data)
{
	for (int i = 0; i < count; i++)
		if (messages[i]->msg_style != PAM_ERROR_MSG &&
		    messages[i]->msg_style != PAM_TEXT_INFO)
			return PAM_CONV_ERR;
	*ret = calloc((size_t)count, sizeof(**ret));
	return *ret ? PAM_SUCCESS : PAM_BUF_ERR;
}

/* Returns the descriptor of an empty directory that ends with it, or -1. */
static int make_directory(void)
{
	_cleanup_fd_ int fs = fsopen("tmpfs", FSOPEN_CLOEXEC);

	if (fs < 0 || fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -1;
	return fsmount(fs, FSMOUNT_CLOEXEC, 0);
}

/* Returns a code of PAM. */
static int run_rules(int dir, const char *service, const char *user)
{
	static const struct pam_conv conversation = {.conv = ignore_messages};
	pam_handle_t *pam;
	int r = pam_start_confdir(service, user, &conversation, fd_link(dir).s, &pam);

	if (r != PAM_SUCCESS)
		return r;
	r = pam_set_item(pam, PAM_TTY, SERVICE); /* the origin for pam_access */
	if (r == PAM_SUCCESS)
		r = pam_acct_mgmt(pam, PAM_SILENT);
	pam_end(pam, r);
	return r == PAM_NEW_AUTHTOK_REQD ? PAM_SUCCESS : r;
}

/* Like run_rules(), for the text of a service's file. */
static int run_text(const char *rules, const char *service, const char *user)
{
	_cleanup_fd_ int dir = make_directory();

	/* PAM complains in the log if "other" is missing. */
	if (file_create_at(dir, service, rules, strlen(rules), 0600) < 0 ||
	    file_create_at(dir, "other", "", 0, 0600) < 0)
		return PAM_AUTHINFO_UNAVAIL;
	return run_rules(dir, service, user);
}

/* ------------------------------------------------------------------ SSSD */

/* True if SSSD uses Active Directory, and no setting says what it should think of our service. */
static bool is_unmapped_in_sssd(void)
{
	bool has_ad = false, has_decided = false;
	glob_t files;

	if (glob("/etc/sssd/{sssd,conf.d/*}.conf", GLOB_BRACE, NULL, &files) != 0)
		return false;
	for (size_t i = 0; i < files.gl_pathc; i++) {
		_cleanup_free_ char *text = NULL;

		has_decided |= file_read_at(AT_FDCWD, files.gl_pathv[i], FILE_MAX, &text, NULL) < 0;
		for (char *rest = text; rest;) {
			const struct ini_line l = ini_split(strsep(&rest, "\n"));
			char word[4] = "";

			if (l.kind != INI_VALUE)
				continue;
			if (!strcasecmp(l.name, "access_provider")) {
				has_ad =
					sscanf(l.rest, "%3s", word) == 1 && !strcasecmp(word, "ad");
				has_decided |= !has_ad;
			}
			has_decided |=
				!strcasecmp(l.name, "ad_gpo_default_right") ||
				(strcasestr(l.name, "ad_gpo_map_") && strstr(l.rest, SERVICE));
		}
	}
	globfree(&files);
	return has_ad && !has_decided;
}

/* Runs @module, which is pam_sss with its arguments, as the only rule. */
static bool sssd_admits(void *data, const char *module)
{
	_cleanup_free_ char *rule = NULL;
	struct question *q = data;
	int r;

	if (asprintf(&rule, "account required %s\n", module) < 0)
		return false;
	r = run_text(rule, is_unmapped_in_sssd() ? "sshd" : SERVICE, q->user);
	q->sssd_refuses = r != PAM_SUCCESS && r != PAM_USER_UNKNOWN;
	return r == PAM_SUCCESS;
}

/* ------------------------------------------------------------------ the copy */

/* Looks where PAM does. A file that is missing there is missing in the copy too. */
static bool copy_file(struct pam_text *c, const char *name, int to, const char *new_name)
{
	static const char *const dirs[] = {"/etc/pam.d", "/usr/lib/pam.d", "/usr/etc/pam.d"};
	_cleanup_free_ char *text = NULL, *rules = NULL;
	int r = -ENOENT;
	size_t len = 0;
	FILE *out;

	for (size_t i = 0; r == -ENOENT && i < ARRAY_SIZE(dirs); i++) {
		_cleanup_fd_ int dir = open(dirs[i], O_PATH | O_CLOEXEC);

		r = dir < 0 ? -errno : file_read_at(dir, name, FILE_MAX, &text, NULL);
	}
	out = r < 0 ? NULL : open_memstream(&rules, &len);
	if (!out)
		return r == -ENOENT;
	pam_text_adapt(c, text, out);
	return fclose(out) == 0 && file_create_at(to, new_name, rules, len, 0600) == 0;
}

/* Returns a code of PAM. Without @ask_sssd, that is PAM_INCOMPLETE if the rules get to pam_sss. */
static int run_copy(struct question *q, bool skips_gaps, bool ask_sssd)
{
	_cleanup_fd_ int dir = make_directory();
	const struct fd_link path = fd_link(dir);
	struct pam_text c = {.dir = path.s,
			     .skips_gaps = skips_gaps,
			     .sssd_admits = ask_sssd ? sssd_admits : NULL,
			     .data = q};
	/* PAM takes the rules of "other" if the service has none. */
	bool is_whole =
		copy_file(&c, SERVICE, dir, SERVICE) && copy_file(&c, "other", dir, "other");

	for (size_t i = 0; is_whole && i < c.count; i++) {
		char number[24];

		snprintf(number, sizeof(number), "%zu", i);
		is_whole = copy_file(&c, c.included[i], dir, number);
	}
	return is_whole ? run_rules(dir, SERVICE, q->user) : PAM_AUTHINFO_UNAVAIL;
}

enum pam_verdict pam_rules_ask(const char *user)
{
	/* Linux-PAM 1.5 reads this as one rule, and 1.7 as two. */
	const int gap =
		run_text("account required pam_permit.so \\\n\naccount required pam_deny.so\n",
			 SERVICE, user);
	struct question q = {.user = user};
	int r = gap == PAM_AUTHINFO_UNAVAIL ? gap : run_copy(&q, gap == PAM_SUCCESS, false);

	/* The rules let local users skip SSSD, so that they need not wait while it hangs. */
	if (r == PAM_INCOMPLETE || r == PAM_MODULE_UNKNOWN)
		r = run_copy(&q, gap == PAM_SUCCESS, true);
	if (r == PAM_AUTHINFO_UNAVAIL)
		return VERDICT_UNKNOWN;
	if (r == PAM_SUCCESS)
		return VERDICT_ADMITTED;
	return q.sssd_refuses ? VERDICT_REFUSED_BY_SSSD : VERDICT_REFUSED;
}
