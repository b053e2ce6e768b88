/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers mosixctl checkpoint --verify and --info. mosix-verify does all that may block. */
#ifndef MOSIX_DAEMON_API_VERIFY_REQUEST_H
#define MOSIX_DAEMON_API_VERIFY_REQUEST_H

#include "daemon/base/clients.h"
#include "proto/mosix.pb-c.h"

/* @m may be NULL. */
void verify_request(const struct client *c, const Mosix__VerifyRequest *m);
/* Ends the work for the client with this serial. */
void verify_client_gone(uint64_t client);

#endif
