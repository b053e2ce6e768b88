/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies PAM's account rules into a tmpfs that is attached nowhere; see pam_rules.h. */
#include "daemon/admit/pam_rules.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <security/pam_appl.h>
#include <stdbool.h>
#include <string.h>
#include <strings.h>
#include <sys/mount.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/ini.h"
#include "common/fd.h"

#define SERVICE "mosix"
#define BLANKS " \t\r"
#define FILE_MAX (1u << 20)
#define FILES_MAX 32

struct copy {
	const char *user;
	int dir;
	char included[FILES_MAX][PATH_MAX]; /* the copy of each has its index as its name */
	size_t count;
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
static bool sssd_admits(struct copy *c, const char *module)
{
	const char *service = is_unmapped_in_sssd() ? "sshd" : SERVICE;
	_cleanup_fd_ int dir = make_directory();
	_cleanup_free_ char *rule = NULL;
	int r = asprintf(&rule, "account required %s\n", module);

	/* PAM complains in the log if "other" is missing. */
	if (r < 0 || file_create_at(dir, service, rule, (size_t)r, 0600) < 0 ||
	    file_create_at(dir, "other", "", 0, 0600) < 0)
		return false;
	r = run_rules(dir, service, c->user);
	c->sssd_refuses = r != PAM_SUCCESS && r != PAM_USER_UNKNOWN;
	return r == PAM_SUCCESS;
}

/* ------------------------------------------------------------------ the copy */

/* Cuts the next word off *@line. One in square brackets may have blanks, and loses the brackets. */
static char *take_word(char **line)
{
	char *word = *line + strspn(*line, BLANKS);
	const char *ends = *word == '[' ? "]" : BLANKS;

	word += *word == '[';
	*line = word + strcspn(word, ends);
	if (**line)
		*(*line)++ = '\0';
	return word;
}

/* True if the first word of @module is a path of the file @name. */
static bool is_module(const char *module, const char *name)
{
	const size_t end = strcspn(module, BLANKS);
	const char *slash = memrchr(module, '/', end), *file = slash ? slash + 1 : module;

	return file + strlen(name) == module + end && !strncmp(file, name, strlen(name));
}

/* A control without "=", such as "required", treats a due password like a success already. */
static void write_control(FILE *out, const char *control)
{
	const char *success = strstr(control, "success");
	const char *key = success ? success : strstr(control, "default");
	char action[16] = "bad";

	if (key)
		(void)sscanf(key, "%*[a-z] = %15s", action);
	if (strchr(control, '='))
		fprintf(out, "[%s new_authtok_reqd=%s]", control, action);
	else
		fputs(control, out);
}

/* PAM refuses everybody if an included file is missing, as one beyond FILES_MAX is. */
static void write_include(struct copy *c, FILE *out, const char *kind, const char *name)
{
	size_t i = 0;

	while (i < c->count && strcmp(c->included[i], name) != 0)
		i++;
	fprintf(out, "account %s %s/%zu\n", kind, fd_link(c->dir).s, i);
	if (i == c->count && i < FILES_MAX)
		snprintf(c->included[c->count++], sizeof(c->included[0]), "%s", name);
}

static void write_rule(struct copy *c, FILE *out, char *line)
{
	const char *type = take_word(&line), *control = take_word(&line);
	const char *bare_type = type + (*type == '-'), *module = line + strspn(line, BLANKS);

	if (!*type || !strcasecmp(bare_type, "auth") || !strcasecmp(bare_type, "session") ||
	    !strcasecmp(bare_type, "password"))
		return;
	if (!strcasecmp(type, "@include")) {
		write_include(c, out, "include", control);
	} else if (!strcasecmp(control, "include") || !strcasecmp(control, "substack")) {
		write_include(c, out, control, take_word(&line));
	} else {
		/* Other rules may jump over this one, so something must keep its place. */
		if (is_module(module, "pam_faillock.so") ||
		    (is_module(module, "pam_sss.so") && sssd_admits(c, module)))
			module = "pam_permit.so";
		fprintf(out, "%s ", type);
		write_control(out, control);
		fprintf(out, " %s\n", module);
	}
}

/* Returns the next line of *@text without its comment, and with the lines that continue it. */
static char *take_line(char **text)
{
	char *line = *text;

	for (char *end; (end = strpbrk(*text, "#\n")) && *end == '\n'; *text = end) {
		char *last = end;

		while (last > line && strchr(BLANKS, last[-1]))
			last--;
		if (last == line || last[-1] != '\\')
			break;
		last[-1] = *end = ' ';
	}
	(void)strsep(text, "\n");
	line[strcspn(line, "#")] = '\0';
	return line;
}

/* Looks where PAM does. A file that is missing there is missing in the copy too. */
static bool copy_file(struct copy *c, const char *name, const char *new_name)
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
	for (char *rest = text; rest;)
		write_rule(c, out, take_line(&rest));
	return fclose(out) == 0 && file_create_at(c->dir, new_name, rules, len, 0600) == 0;
}

enum pam_verdict pam_rules_ask(const char *user)
{
	_cleanup_fd_ int dir = make_directory();
	struct copy c = {.user = user, .dir = dir};
	/* PAM takes the rules of "other" if the service has none. */
	bool is_whole = copy_file(&c, SERVICE, SERVICE) && copy_file(&c, "other", "other");
	int r;

	for (size_t i = 0; is_whole && i < c.count; i++) {
		char number[24];

		snprintf(number, sizeof(number), "%zu", i);
		is_whole = copy_file(&c, c.included[i], number);
	}
	r = is_whole ? run_rules(dir, SERVICE, user) : PAM_AUTHINFO_UNAVAIL;
	if (r == PAM_AUTHINFO_UNAVAIL)
		return VERDICT_UNKNOWN;
	if (r == PAM_SUCCESS)
		return VERDICT_ADMITTED;
	return c.sssd_refuses ? VERDICT_REFUSED_BY_SSSD : VERDICT_REFUSED;
}
