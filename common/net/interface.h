/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates and configures network devices in the caller's network namespace, with libnl, and enters
 * other namespaces. Functions return 0 or a negative errno unless their comment says otherwise.
 */
#ifndef MOSIX_COMMON_NET_INTERFACE_H
#define MOSIX_COMMON_NET_INTERFACE_H

#include <stddef.h>
#include <stdint.h>
#include <linux/virtio_net.h>

struct nl_msg;

#define TUN_MTU 1500
/* Each packet of a TUN device begins with this header, so that it can be up to 64 KiB long. */
#define TUN_HEADER sizeof(struct virtio_net_hdr)

/*
 * Moves the calling thread into the network namespace @ns. Returns a descriptor of its former
 * namespace for netns_leave(), or a negative errno.
 */
int netns_enter(int ns);
/* Returns to the namespace *@former and closes it, unless it is negative. For _cleanup_(). */
void netns_leave(int *former);
/* True if the socket @fd is not of the caller's network namespace. */
bool netns_is_other(int fd);

/* Sets a value in /proc/sys/net, such as "ipv4/ip_forward". */
int net_setting_write(const char *name, const char *value);
/* Returns such a value, or a negative errno. */
int net_setting_read(const char *name);

/* Opens a TUN device, creating it if necessary. Returns a non-blocking descriptor. */
int tun_open(const char *name);

/* Switches a device on. Sets its MTU too, unless @mtu is 0. */
int interface_up(unsigned int index, uint32_t mtu);
/* Sets the speed that a TUN device reports, in Mbit/s. It does not limit the device. */
int interface_claim_speed(const char *name, uint16_t speed);
/* Gives a device an address of @family in a pool (common/net/job_address.h). */
int interface_add_address(unsigned int index, int family, uint32_t address, uint32_t prefix);
int interface_add_default_route(unsigned int index, int family);
/* Lets packets from a device reach ::1 once NAT has given them that address. */
int interface_add_loopback_route(unsigned int index);
/* Makes each address of the family a local one. */
int interface_take_all_addresses(unsigned int index, int family);
/* Gives a device the queueing discipline to which tc filters attach, unless it has it. */
int interface_add_filter_hook(unsigned int index);
int interface_remove(unsigned int index);

/* Begins a request that consists of @header. Returns NULL when out of memory. */
struct nl_msg *netlink_message(int type, int flags, const void *header, size_t len);
/* Sends a NETLINK_ROUTE request, which may be NULL, waits for the result, and frees it. */
int netlink_route_request(struct nl_msg *m);

#endif
