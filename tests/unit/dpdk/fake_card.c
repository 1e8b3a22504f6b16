/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Preloaded into a daemon: gives it two fake cards (fake_ethdev.h) whose wires are the interfaces
 * eth0 and eth1 of its network namespace. CORONET_TEST_CARD names the family, and
 * CORONET_TEST_CARD_DIR a directory for the fake sysfs. Card N breaks when the file breakN appears
 * there; its first reset then fails if the file is not empty.
 */
#include "tests/unit/dpdk/fake_ethdev.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/** Longest delay until a card notices its file [ms]. */
#define CHECK_MS 20

static const char *dir;
static int sockets[FAKE_DEVICES];

__attribute__((constructor)) static void plug(void)
{
	const char *name = secure_getenv("CORONET_TEST_CARD");
	const struct card *card = name != NULL ? card_find(name) : NULL;

	dir = secure_getenv("CORONET_TEST_CARD_DIR");
	fake_require(card != NULL && dir != NULL, "CORONET_TEST_CARD or its directory is wrong");
	fake_plug(card, dir);
}

static void check_break(struct fake_device *d)
{
	char path[512];
	struct stat st;

	(void)snprintf(path, sizeof path, "%s/break%u", dir, d->id);
	if (stat(path, &st) == 0 && unlink(path) == 0) {
		d->reset_failures = st.st_size != 0;
		fake_break(d);
	}
}

/** Moves a frame from the wire to the card, with the VLAN tag that the kernel has taken out.
 * @return false: there was none */
static bool receive(struct fake_device *d)
{
	uint8_t buf[RTE_VLAN_HLEN + FAKE_FRAME];
	uint8_t control[CMSG_SPACE(sizeof(struct tpacket_auxdata))];
	struct iovec iov = {.iov_base = buf + RTE_VLAN_HLEN, .iov_len = FAKE_FRAME - RTE_VLAN_HLEN};
	struct msghdr msg = {.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = control,
		.msg_controllen = sizeof control};
	ssize_t len = recvmsg(sockets[d->id], &msg, MSG_DONTWAIT);
	struct tpacket_auxdata aux;

	if (len <= 0) {
		return false;
	}
	memcpy(&aux, control + CMSG_LEN(0), sizeof aux);
	if ((aux.tp_status & TP_STATUS_VLAN_VALID) == 0) {
		fake_receive(d, iov.iov_base, (uint32_t)len);
		return true;
	}
	memmove(buf, iov.iov_base, 2 * ETH_ALEN);
	memcpy(buf + 2 * ETH_ALEN, (uint16_t[]){htons(ETH_P_8021Q), htons(aux.tp_vlan_tci)},
		RTE_VLAN_HLEN);
	fake_receive(d, buf, (uint32_t)len + RTE_VLAN_HLEN);
	return true;
}

static void *run_wire(void *device)
{
	struct fake_device *d = device;
	struct pollfd fd = {.fd = sockets[d->id], .events = POLLIN};

	while (receive(d) || poll(&fd, 1, CHECK_MS) >= 0) {
		check_break(d);
	}
	return NULL;
}

/** Signals are blocked here, as during all of EAL's start, and so they are in the new thread. */
void fake_wire_open(struct fake_device *d)
{
	struct sockaddr_ll wire = {.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_ALL),
		.sll_ifindex = (int)if_nametoindex(d->id == 0 ? "eth0" : "eth1")};
	int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
	pthread_t thread;

	sockets[d->id] = fd;
	fake_require(setsockopt(fd, SOL_PACKET, PACKET_AUXDATA, &(int){1}, sizeof(int)) == 0,
		"no packet socket");
	fake_require(wire.sll_ifindex != 0 && bind(fd, (void *)&wire, sizeof wire) == 0,
		"the wire's interface is missing");
	fake_require(pthread_create(&thread, NULL, run_wire, d) == 0 && pthread_detach(thread) == 0,
		"the wire's thread does not start");
}

void fake_wire_send(struct fake_device *d, const uint8_t *frame, uint32_t len)
{
	(void)send(sockets[d->id], frame, len, MSG_DONTWAIT); /* a wire may lose frames */
}
