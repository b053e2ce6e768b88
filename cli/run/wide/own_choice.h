/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Each function returns true if the user has sized a tool's pool in a place that the variable of
 * --wide would override. Projects are searched from the current directory.
 */
#ifndef MOSIX_CLI_RUN_WIDE_OWN_CHOICE_H
#define MOSIX_CLI_RUN_WIDE_OWN_CHOICE_H

bool own_choice_cargo(void);
bool own_choice_cmake(void);
bool own_choice_go(void);
bool own_choice_meson(void);
bool own_choice_python(void);

#endif
