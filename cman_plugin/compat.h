/* SPDX-License-Identifier: GPL-2.0-only */
/* Compatibility wrappers for the supported kernels; see include/Makefile.compat. */
#ifndef _CMAN_COMPAT_H
#define _CMAN_COMPAT_H

#include <crypto/blake2s.h>
#include <linux/hrtimer.h>
#include <linux/kmsg_dump.h>
#include <linux/netdevice.h>
#include <net/udp_tunnel.h>

/* In newer kernels, linux/kernel.h no longer includes linux/hex.h. */
#ifdef VCS_HAVE_HEX_H
#include <linux/hex.h>
#endif

/* struct blake2s_ctx was named blake2s_state before 6.19. */
#ifndef VCS_HAVE_BLAKE2S_CTX
#define blake2s_ctx blake2s_state
#endif

/* hrtimer_setup() was added in 6.13. */
#ifndef VCS_HAVE_HRTIMER_SETUP
static inline void
cman_hrtimer_setup(struct hrtimer *timer,
		   enum hrtimer_restart (*function)(struct hrtimer *timer),
		   clockid_t clock, enum hrtimer_mode mode)
{
	hrtimer_init(timer, clock, mode);
	timer->function = function;
}
#else
#define cman_hrtimer_setup hrtimer_setup
#endif

/* Depending on the kernel, the UDP tunnel API takes either a struct socket or a struct sock. */
#define cman_tunnel_socket(function, type, socket)			\
	__builtin_choose_expr(__same_type(function, type), (socket)->sk, socket)

static inline void cman_setup_tunnel(struct net *net, struct socket *socket,
				     struct udp_tunnel_sock_cfg *cfg)
{
	setup_udp_tunnel_sock(net,
			      cman_tunnel_socket(setup_udp_tunnel_sock,
						 void(struct net *, struct sock *,
						      struct udp_tunnel_sock_cfg *),
						 socket), cfg);
}

static inline void cman_release_tunnel(struct socket *socket)
{
	udp_tunnel_sock_release(cman_tunnel_socket(udp_tunnel_sock_release,
						   void(struct sock *), socket));
}

/* Since 6.17 the UDP tunnel xmit functions take IP control block flags; cman passes 0. */
#ifndef VCS_HAVE_UDP_TUNNEL_IPCB_FLAGS
#define cman_udp_tunnel_xmit_skb udp_tunnel_xmit_skb
#define cman_udp_tunnel6_xmit_skb udp_tunnel6_xmit_skb
#else
#define cman_udp_tunnel_xmit_skb(...) udp_tunnel_xmit_skb(__VA_ARGS__, 0)
#define cman_udp_tunnel6_xmit_skb(...) udp_tunnel6_xmit_skb(__VA_ARGS__, 0)
#endif

/* Since 6.12, a kmsg dumper gets the reason as part of a structure. */
#ifdef VCS_HAVE_KMSG_DUMP_DETAIL
#define cman_dump_arg struct kmsg_dump_detail *
#define cman_dump_reason(arg) ((arg)->reason)
#else
#define cman_dump_arg enum kmsg_dump_reason
#define cman_dump_reason(arg) (arg)
#endif

static inline bool cman_netdev_is_lltx(const struct net_device *dev)
{
#ifdef NETIF_F_LLTX	/* before 6.12 */
	return dev->features & NETIF_F_LLTX;
#else
	return dev->lltx;
#endif
}

/* @dev must be an Ethernet device: for an IP tunnel, @stack would hold a route to release. */
static inline int cman_fill_forward_path(const struct net_device *dev, const u8 *mac,
					 struct net_device_path_stack *stack)
{
#ifdef VCS_HAVE_FORWARD_PATH_CTX
	struct net_device_path_ctx ctx = { .dev = dev };

	memcpy(ctx.daddr, mac, sizeof(ctx.daddr));
	return dev_fill_forward_path(&ctx, stack);
#else
	return dev_fill_forward_path(dev, mac, stack);
#endif
}

#endif /* _CMAN_COMPAT_H */
