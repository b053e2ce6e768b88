/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-admit checks one user's account for daemon/base/admission.h, and sends an Admission to
 * descriptor 3. It stays root, because only root may read when an account expires.
 *
 *	mosix-admit UID strict|lenient ALLOWED-USER,... DOUBTED-GID,...
 */
#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <shadow.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/rights/reserved_ids.h"
#include "common/version.h"
#include "daemon/admit/pam_rules.h"
#include "proto/mosix.pb-c.h"

#define DAEMON_FD 3
#define LOOKUP_SECONDS 60
#define DAY_SECONDS 86400

static gid_t groups[NGROUPS_MAX];

static bool has_expired(const char *name)
{
	/* cppcheck-suppress getspnamCalled ; the program has one thread */
	const struct spwd *s = getspnam(name);

	return s && s->sp_expire >= 0 && time(NULL) / DAY_SECONDS >= s->sp_expire;
}

static bool has_group(const Mosix__Admission *a, int64_t gid)
{
	return gid >= 0 && array_has_id(a->groups, a->n_groups, (uint32_t)gid);
}

static bool is_member(const Mosix__Admission *a, const char *group)
{
	/* cppcheck-suppress getgrnamCalled ; the program has one thread */
	const struct group *g = getgrnam(group);

	return has_group(a, g ? g->gr_gid : number_parse(group, 0, UINT32_MAX));
}

static bool is_named(const char *word, uint32_t uid, const char *name, const Mosix__Admission *a)
{
	if (*word == '@')
		return is_member(a, word + 1);
	return (name && !strcmp(word, name)) || number_parse(word, 0, UINT32_MAX) == uid;
}

/* True if the user database says that it has no such user or @group, and has not just failed. */
static bool is_unknown(const char *word)
{
	errno = 0;
	/* cppcheck-suppress [getgrnamCalled, getpwnamCalled] ; the program has one thread */
	if (*word == '@' ? getgrnam(word + 1) != NULL : getpwnam(word) != NULL)
		return false;
	return !errno || errno == ENOENT || errno == ESRCH;
}

/* @name is NULL for a user without an account. Changes @list. */
static bool is_allowed(char *list, uint32_t uid, const char *name, const Mosix__Admission *a)
{
	if (!*list)
		return true;
	for (char *entry; (entry = strsep(&list, ","));) {
		char whole[sizeof((struct conf){0}.allowed_users)];

		snprintf(whole, sizeof(whole), "%s", entry);
		for (char *p = whole; (p = strchr(p, CONF_BARE_BLANK));)
			*p = ' ';
		if (is_named(whole, uid, name, a))
			return true;
		if (!strchr(entry, CONF_BARE_BLANK) || !is_unknown(whole))
			continue;
		for (char *word; (word = strsep(&entry, (char[]){CONF_BARE_BLANK, '\0'}));)
			if (is_named(word, uid, name, a))
				return true;
	}
	return false;
}

/* Fills @a, and sets *@ret_name if there is an account. Returns false if nobody can tell. */
static bool find_account(uint32_t uid, Mosix__Admission *a, char **ret_name)
{
	static char strings[64 << 10];
	struct passwd account, *found = NULL;
	const int error = getpwuid_r(uid, &account, strings, sizeof(strings), &found);
	int count = NGROUPS_MAX;

	if (!found)
		return !error || error == ENOENT || error == ESRCH;
	if (getgrouplist(account.pw_name, account.pw_gid, groups, &count) < 0)
		return false;
	a->has_gid = true;
	a->gid = account.pw_gid;
	a->groups = groups;
	a->n_groups = (size_t)count;
	*ret_name = account.pw_name;
	return true;
}

/* getgrouplist() reports no outage of a directory service, but then its groups are unknown too. */
static void find_lost_groups(char *list, Mosix__Admission *a)
{
	static uint32_t lost[NGROUPS_MAX];
	char *save;

	a->lost_groups = lost;
	for (char *word = strtok_r(list, ",", &save); word; word = strtok_r(NULL, ",", &save)) {
		const int64_t gid = number_parse(word, 0, UINT32_MAX);

		/* cppcheck-suppress getgrgidCalled ; the program has one thread */
		if (gid >= 0 && !has_group(a, gid) && getgrgid((gid_t)gid) &&
		    a->n_lost_groups < NGROUPS_MAX)
			lost[a->n_lost_groups++] = (uint32_t)gid;
	}
}

/* Container tools list whole ranges under names that are no accounts. */
static bool is_subordinate(uid_t id)
{
	_cleanup_file_ FILE *ranges = fopen("/etc/subuid", "re");
	char line[512];

	while (ranges && fgets(line, sizeof(line), ranges)) {
		char *numbers = line;
		const char *name = strsep(&numbers, ":");
		const uint64_t first = numbers ? number_after(numbers, "", 10) : UINT64_MAX;

		if (id < first || id - first >= number_after(numbers, ":", 10) ||
		    !strcmp(name, "root"))
			continue;
		/* cppcheck-suppress getpwnamCalled ; the program has one thread */
		if (number_parse(name, 1, UINT32_MAX) > 0 || getpwnam(name))
			return true;
	}
	return false;
}

/* An account with the ID that owns a job's namespace could enter it, and become root there. */
static bool is_owner_taken(uid_t uid)
{
	if (uid >= OWNER_UID_FIRST && uid < OWNER_UID_FIRST + OWNER_UID_COUNT)
		return true;
	/* cppcheck-suppress getpwuidCalled ; the program has one thread */
	return uid && (getpwuid(owner_uid_of(uid)) || is_subordinate(owner_uid_of(uid)));
}

static bool judge(uint32_t uid, bool is_strict, char *list, Mosix__Admission *a)
{
	enum pam_verdict verdict;
	char *name = NULL;

	if (!find_account(uid, a, &name))
		return false;
	if (!is_allowed(list, uid, name, a)) {
		a->refusal = (char *)"[users] allow in its mosixd.conf does not name that user";
		return true;
	}
	if (is_owner_taken(uid)) {
		a->refusal =
			(char *)"an account there has a user ID that MOSIX reserves; see mosixd(8)";
		return true;
	}
	if (name && has_expired(name)) {
		a->refusal = (char *)"the account has expired there";
		return true;
	}
	verdict = name && is_strict ? pam_rules_ask(name) : VERDICT_ADMITTED;
	if (verdict == VERDICT_REFUSED)
		a->refusal = (char *)"PAM refuses the account there (see /etc/pam.d/mosix)";
	if (verdict == VERDICT_REFUSED_BY_SSSD)
		a->refusal = (char *)"PAM refuses the account there, and so does SSSD; for Active "
				     "Directory, root can set \"ad_gpo_map_batch = +mosix\" in "
				     "sssd.conf; for FreeIPA, allow the HBAC service \"mosix\"";
	return verdict != VERDICT_UNKNOWN;
}

static bool send_answer(const Mosix__Admission *a)
{
	_cleanup_(chan_freep) struct chan *c = NULL;
	struct stream *s;

	return stream_new_plain(&s, DAEMON_FD) >= 0 &&
	       chan_new(&c, s, CHAN_FRAME_MAX, CHAN_FRAME_MAX) >= 0 &&
	       msg_send(c, MOSIX__MSG_TYPE__MSG_NONE, &a->base, -1) >= 0 && chan_flush(c, -1) >= 0;
}

int main(int argc, char **argv)
{
	Mosix__Admission a = MOSIX__ADMISSION__INIT;
	int64_t uid;

	version_exit_if_asked(argc, argv);
	uid = argc == 5 ? number_parse(argv[1], 0, UINT32_MAX) : -1;
	if (uid < 0 || fd_set_cloexec(DAEMON_FD, true) < 0) {
		fputs("mosix-admit is started by mosixd, not by hand\n", stderr);
		return EXIT_FAILURE;
	}
	alarm(LOOKUP_SECONDS);
	if (!judge((uint32_t)uid, !strcmp(argv[2], "strict"), argv[3], &a))
		return EXIT_FAILURE;
	find_lost_groups(argv[4], &a);
	return send_answer(&a) ? EXIT_SUCCESS : EXIT_FAILURE;
}
