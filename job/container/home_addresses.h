/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a job with its own network use the IPv4 addresses that mean "this machine" at its home. BPF
 * programs on the job's cgroup replace them in its TCP calls, so the sockets have ordinary
 * addresses and move like any others. The programs end with the cgroup.
 *
 * Both functions return 0 or a negative errno.
 */
#ifndef MOSIX_JOB_CONTAINER_HOME_ADDRESSES_H
#define MOSIX_JOB_CONTAINER_HOME_ADDRESSES_H

#include "proto/mosix.pb-c.h"

/* Makes bind() take the job's address for one of home's, to which the host name resolves. */
int home_addresses_allow_bind(const Mosix__JobNetwork *spec, const char *cgroup);
/*
 * Makes connect() take the gateway for loopback if the port is one of spec->home_ports, and
 * getpeername() give loopback again.
 */
int home_addresses_lead_ports(const Mosix__JobNetwork *spec, const char *cgroup);

#endif
