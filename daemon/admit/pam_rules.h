/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks the account rules of /etc/pam.d/mosix about a user. A node's rules are written for logins,
 * and PAM lets no caller change what a rule does. So it gets a copy with three differences:
 *
 * - A password that is due counts as a success of its rule. Debian's rules would end there, and
 *   skip later ones that refuse the user.
 * - pam_faillock does not run. Its account step refuses nobody, and clears the failed logins.
 * - With Active Directory, SSSD refuses everybody a service that sssd.conf maps to no logon right.
 *   While that file leaves ours unmapped, pam_sss passes the users whom it passes for sshd.
 *
 * It blocks, and needs root.
 */
#ifndef MOSIX_DAEMON_ADMIT_PAM_RULES_H
#define MOSIX_DAEMON_ADMIT_PAM_RULES_H

enum pam_verdict {
	VERDICT_ADMITTED,
	VERDICT_REFUSED,
	VERDICT_REFUSED_BY_SSSD,
	VERDICT_UNKNOWN, /* a database does not answer, or the rules cannot be copied */
};

enum pam_verdict pam_rules_ask(const char *user);

#endif
