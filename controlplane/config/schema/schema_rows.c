/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The table of configuration keys (see schema.h), as data. Names, types, defaults and ranges of
 * Corosync's keys are those of corosync.conf(5), version 3.1.10; the others are Coronet's own.
 */
#include "controlplane/config/conf.h"
#include "controlplane/config/schema/schema.h"

_Static_assert(sizeof(struct cn_conf) <= UINT16_MAX, "offsets of fields are 16 bits wide");

#define CONF(field) .owner = CN_SCHEMA_OF_CONF, .offset = (uint16_t)offsetof(struct cn_conf, field)
#define LINK(field) \
	.owner = CN_SCHEMA_OF_LINK, .offset = (uint16_t)offsetof(struct cn_conf_link, field)
#define NODE(field) \
	.owner = CN_SCHEMA_OF_NODE, .offset = (uint16_t)offsetof(struct cn_conf_node, field)
#define LOG(field) \
	.owner = CN_SCHEMA_OF_LOG, .offset = (uint16_t)offsetof(struct cn_conf_log, field)

#define PORT(field) \
	.owner = CN_SCHEMA_OF_PORT, .offset = (uint16_t)offsetof(struct cn_conf_port, field)

#define U8          .type = CN_SCHEMA_U8
#define U16         .type = CN_SCHEMA_U16
#define U32         .type = CN_SCHEMA_U32
#define I32         .type = CN_SCHEMA_I32
#define U64         .type = CN_SCHEMA_U64
#define STR         .type = CN_SCHEMA_STR
#define WORD(list)  .type = CN_SCHEMA_WORD, .words = list
#define BOOL(list)  .type = CN_SCHEMA_BOOL, .words = list
#define RESTART     .when = CN_SCHEMA_START
#define RELOAD      .when = CN_SCHEMA_RELOAD
#define RUNTIME     .when = CN_SCHEMA_RUNTIME
#define FLAGS(list) .flags = (list)
#define ZERO        CN_SCHEMA_ZERO_DEFAULT
#define LENIENT     CN_SCHEMA_LENIENT
#define OLD         CN_SCHEMA_OBSOLETE
#define IDLE        CN_SCHEMA_NO_EFFECT
#define KEPT        CN_SCHEMA_KEPT
#define BARE        CN_SCHEMA_BARE
#define HASH        CN_SCHEMA_HASH
#define SWITCH      CN_SCHEMA_SWITCH

#define NO_YES        "no|yes"
#define NO_YES_OFF_ON "no|yes|off|on"
#define OFF_ON        "off|on"
/* The first eight in the order of syslog's numbers; the ninth is another name of the fourth. */
#define PRIORITIES "emerg|alert|crit|err|warning|notice|info|debug|error"
/* In the order of syslog's numbers. Those without a name in Corosync are left out. */
#define FACILITIES                                                                                \
	"kern|user|mail|daemon|auth|syslog|lpr|news|uucp|cron|authpriv|ftp|local0|local1|local2|" \
	"local3|local4|local5|local6|local7"

const struct cn_schema_section cn_schema_sections[] = {
	{"totem", "The protocol: transport, timeouts, flow control, encryption."},
	{"totem.interface.#", "One link. Written as `interface { linknumber: N ... }`; several "
			      "sections with one number merge."},
	{"nodelist.node.#",
		"One node of the cluster, in a `node { }` section of `nodelist`. Every node "
		"that may ever join must be listed, this host included."},
	{"quorum", "Votes and quorum."},
	{"quorum.device", "A quorum device, which votes from outside the cluster."},
	{"logging", "Where messages go."},
	{"logging.logger_subsys.*",
		"The same keys for one subsystem. Written as `logger_subsys { subsys: NAME ... "
		"}`. For keys that are missing here, those of `logging` apply."},
	{"logging.logging_daemon",
		"The same keys for another program, `logging_daemon { name: NAME ... }`. The "
		"name `corosync` means this daemon."},
	{"uidgid.#",
		"Who may attach besides root. There may be several `uidgid { }` sections, also "
		"in files of the directory `uidgid.d` beside the configuration file."},
	{"system", "The daemon's process."},
	{"ipc", "Coronet's own: the memory shared with clients."},
	{"coronet", "Coronet's own: settings that have no name in Corosync."},
	{"resources", "Limits of the host, and its watchdog. When set as keys, these act at run "
		      "time, except for the watchdog."},
	{"nozzle", "A network device over the cluster's links (knet). None is created; the daemon "
		   "warns of that."},
	{"pload", "Corosync's load generator. Has no effect."},
	{"dpdk", "Coronet's own: the transport over DPDK poll-mode drivers, `transport: dpdk`."},
	{"dpdk.port.#",
		"One port of the `dpdk` section. Written as `port { linknumber: N ... }`. Port "
		"N is link N, so the nodes need a `ringN_addr`."},
	{"rdma", "Coronet's own: the transport over RDMA verbs (InfiniBand, RoCE), `transport: "
		 "rdma`. It uses the port that has the node's `ring0_addr`, and that of "
		 "`ring1_addr` as a standby. `device`, `port` and `gid_index` are about link 0, "
		 "the other keys about both."},
};
const size_t cn_schema_sections_n = CN_ARRAY_LEN(cn_schema_sections);

const struct cn_schema_row cn_schema_rows[] = {
	/* Totem. */
	{"totem.version", U32, RESTART, .min = 2, .max = 2, .deflt_doc = "none, must be written",
		.help = "Version of the file format."},
	{"totem.cluster_name", STR, RESTART, CONF(totem.cluster_name),
		.help = "Name of the cluster. `udp` makes its multicast address from it."},
	{"totem.cluster_uuid", STR, RELOAD,
		.help = "Identifies the cluster for pcs, which writes it. The daemon only keeps "
			"it."},
	{"totem.transport", WORD("knet|udpu|udp|dpdk|rdma"), RESTART, CONF(totem.transport),
		.deflt = "knet",
		.help = "How packets travel: `knet` over up to 8 links, with encryption if that is "
			"configured; `udpu` to each node separately; `udp` by multicast; `dpdk` "
			"without the kernel (see the `dpdk` section); `rdma` through an RDMA "
			"device "
			"(see the `rdma` section)."},
	{"totem.config_version", U64, RUNTIME, CONF(totem.config_version), .deflt_doc = "absent",
		.help = "Version number of this file. A node that joins with a lower number "
			"than the others leaves again."},
	{"totem.nodeid", U32, RESTART, FLAGS(IDLE), .help = "No effect: the nodelist has the ids."},
	{"totem.failure_detection", WORD("heartbeat|classic"), RESTART, .deflt = "heartbeat",
		CONF(detector.mode),
		.help = "Coronet's own. `heartbeat`: all nodes exchange heartbeats, the end of a "
			"daemon is reported at once, and a ring is formed only of nodes that all "
			"reach each other. `classic`: only the timeouts of the token and of "
			"consensus find a failure, as in Corosync."},
	{"totem.patience", WORD("auto|short|corosync"), RUNTIME, .deflt = "auto",
		CONF(detector.patience),
		.help = "Coronet's own. How long a silent member stays in the ring, and counts "
			"towards quorum. `short`: for `token`. `corosync`: for the token and "
			"consensus timeouts, which grow with the nodes. `auto` means `corosync`. "
			"The shortest patience among the members applies."},
	{"totem.token", U32, RUNTIME, .unit = "ms", .deflt = "3000", CONF(totem.token_ms),
		FLAGS(ZERO),
		.help = "With the short `patience`, a node that is silent for this time is "
			"dropped. At least 30; 2 with heartbeats, `idle: spin` and an exclusive "
			"`poll_core`."},
	{"totem.token_coefficient", U32, RUNTIME, .unit = "ms", .deflt = "650",
		CONF(totem.token_coefficient_ms), FLAGS(0),
		.help = "Added to `token` for each node beyond the second. Among nodes that send "
			"heartbeats, it lengthens the short `patience` only if this key is "
			"written."},
	{"totem.token_warning", U32, RUNTIME, .unit = "%", .deflt = "75", .max = 100,
		CONF(totem.token_warning_percent),
		.help = "Part of the token timeout after which a late token is reported. 0: "
			"never."},
	{"totem.token_retransmits_before_loss_const", U32, RUNTIME, .deflt = "4",
		CONF(totem.token_retransmits), FLAGS(ZERO),
		.help = "How many retransmit timeouts pass before the token is considered lost."},
	{"totem.token_retransmit", U32, RUNTIME, .unit = "ms", .min = 30, .max = UINT32_MAX,
		.deflt_doc = "token / (token_retransmits_before_loss_const + 0.2)",
		CONF(totem.token_retransmit_ms), FLAGS(ZERO),
		.help = "Time after which the token is sent again; less after a recent loss."},
	{"totem.hold", U32, RUNTIME, .unit = "ms", .min = 14, .max = UINT32_MAX,
		.deflt_doc = "0.8 * token_retransmit - 10", CONF(totem.hold_ms), FLAGS(ZERO),
		.help = "How long the representative holds the token of an idle ring. The holder "
			"of a parked token asks all members to acknowledge at least this often."},
	{"totem.token_lease", U32, RUNTIME, .unit = "ms", .min = 0, .max = 1000, .deflt = "5",
		CONF(totem.lease_ms),
		.help = "Coronet's own. A sender keeps the token, and sends without waiting for so "
			"long after all members have last acknowledged. A node that is cut off "
			"delivers to itself what was submitted up to this long after the cut. At "
			"most `hold` is used. 0 on any node: the token always rotates."},
	{"totem.join", U32, RUNTIME, .unit = "ms", .min = 30, .max = UINT32_MAX, .deflt = "50",
		CONF(totem.join_ms), FLAGS(ZERO), .help = "Time between two join messages."},
	{"totem.send_join", U32, RUNTIME, .unit = "ms", .deflt = "0", CONF(totem.send_join_ms),
		.help = "Join messages are delayed by a random time of up to this length."},
	{"totem.consensus", U32, RUNTIME, .unit = "ms", .min = 30, .max = UINT32_MAX,
		.deflt_doc = "1.2 * token", CONF(totem.consensus_ms), FLAGS(ZERO),
		.help = "How long to wait for agreement on the members. At least `join`. Among "
			"nodes that send heartbeats, it adds to the wait for a silent node only if "
			"this key is written."},
	{"totem.merge", U32, RUNTIME, .unit = "ms", .min = 30, .max = UINT32_MAX, .deflt = "200",
		CONF(totem.merge_ms), FLAGS(ZERO),
		.help = "How often a ring looks for others; with multicast only without traffic."},
	{"totem.downcheck", U32, RUNTIME, .unit = "ms", .min = 30, .max = UINT32_MAX,
		.deflt = "1000", CONF(totem.downcheck_ms), FLAGS(ZERO),
		.help = "Time between two checks of an interface that is down."},
	{"totem.max_network_delay", U32, RUNTIME, .unit = "ms", .min = 30, .max = UINT32_MAX,
		.deflt = "50", CONF(totem.max_network_delay_ms), FLAGS(ZERO),
		.help = "Longest delay of a packet; used with `heartbeat_failures_allowed`."},
	{"totem.fail_recv_const", U32, RUNTIME, .unit = "rotations", .deflt = "2500",
		CONF(totem.fail_recv_rotations), FLAGS(ZERO),
		.help = "If this node makes no progress for so many rotations, although others "
			"send again what it lacks, a new ring forms. If nobody can send a "
			"missing packet again, the ring ends after 50 rotations, whatever this "
			"value is. A node that the quorum needs first waits twice the patience. If "
			"all members have Corosync's patience, any other first waits for three "
			"heartbeat intervals, or for the link delay in a recovery or if it misses "
			"a member's heartbeats too."},
	{"totem.seqno_unchanged_const", U32, RUNTIME, .unit = "rotations", .deflt = "30",
		CONF(totem.seqno_unchanged_rotations), FLAGS(ZERO),
		.help = "After so many rotations without traffic the token is held."},
	{"totem.heartbeat_failures_allowed", U32, RUNTIME, .deflt = "0",
		CONF(totem.heartbeat_failures_allowed),
		.help = "If not 0, the ring is considered lost after this number times "
			"`token_retransmit`, plus `max_network_delay`, without a token, if "
			"that is less than `token`. That time then also replaces `token` as the "
			"limit of a node's silence. It does not count Coronet's heartbeats."},
	{"totem.window_size", U32, RUNTIME, .unit = "messages",
		.deflt_doc = "50; more once every member has announced that it can take more",
		CONF(totem.window_size), FLAGS(ZERO),
		.help = "Packets that all nodes together may send in one rotation. This and "
			"`max_messages` together may be at most 16384, as in Corosync. At most "
			"4096 are used."},
	{"totem.max_messages", U32, RUNTIME, .unit = "messages",
		.deflt_doc = "17; more once every member has announced that it can take more",
		CONF(totem.max_messages), FLAGS(ZERO),
		.help = "Packets that one node may send in one rotation."},
	{"totem.accelerated_window", I32, RUNTIME, .unit = "messages", .min = 0, .max = 4096,
		.deflt = "-1", .deflt_doc = "all but the first; 15 if one packet reaches all nodes",
		CONF(totem.accelerated_window),
		.help = "Coronet's own. How many packets a node may send after it has passed "
			"the token on, so that the next node can already send. 0: the token is "
			"sent last, as in Corosync."},
	{"totem.pacing_rate", U32, RUNTIME, .unit = "Mbit/s", .min = 100, .max = 1600000,
		.deflt_doc = "no pacing", CONF(totem.pacing_mbit), FLAGS(ZERO),
		.help = "Coronet's own. Sends a visit's packets at this rate instead of back to "
			"back, for switches whose buffers a burst overflows. Set it a little below "
			"the slowest port of any node. Turns `accelerated_window` off."},
	{"totem.miss_count_const", U32, RUNTIME, .deflt = "5", CONF(totem.miss_count), FLAGS(ZERO),
		.help = "Visits of the token before a missing packet is requested. If this key is "
			"not written, congestion control uses 2 where a hop takes over 0.25 ms."},
	{"totem.netmtu", U32, RESTART, .unit = "bytes", .min = 100, .max = UINT32_MAX,
		.deflt_doc = "the MTU of the interface, headers included; except for `rdma` at "
			     "most 1500",
		CONF(totem.netmtu), FLAGS(ZERO),
		.help = "Longest packet, without IP and UDP headers. A message that is sent "
			"for the first time has 45 bytes less, because in a recovery it "
			"travels behind a second header. With `transport: dpdk` the limit is "
			"what fits into 8 fragments: 11832 bytes over IPv4 with the default "
			"`dpdk.port.mtu`."},
	{"totem.ip_version", WORD("ipv4|ipv6|ipv4-6|ipv6-4"), RESTART, CONF(totem.ip_version),
		.deflt_doc = "`ipv4` with udp, else `ipv6-4`",
		.help = "Which kind of address a host name is resolved to: one kind only, or "
			"the first kind preferred."},
	{"totem.ip_dscp", U8, RESTART, .max = 63, .deflt = "0", CONF(totem.ip_dscp),
		FLAGS(CN_SCHEMA_DSCP),
		.help = "DSCP of the packets that this node sends, for switches and routers that "
			"prioritise by it. With `rdma`, `rdma.traffic_class` takes precedence."},
	{"totem.link_mode", WORD("passive|active|rr"), RESTART, CONF(totem.link_mode),
		.deflt = "passive",
		.help = "How packets are distributed over several links. `passive`: the working "
			"link "
			"with the highest `knet_link_priority`, among equals the lowest number. "
			"`active`: all "
			"working links. `rr`: the working links in turn (knet)."},
	{"totem.secauth", BOOL(OFF_ON), RELOAD, CONF(totem.secauth), .deflt = "off", FLAGS(LENIENT),
		.help = "`on` means `crypto_cipher: aes256` and `crypto_hash: sha256`."},
	{"totem.crypto_model", STR, RELOAD, .words = "nss|openssl", CONF(totem.crypto_model),
		.deflt = "nss",
		.help = "Has no effect: OpenSSL serves for both, whose packets are the same."},
	{"totem.crypto_cipher", STR, RELOAD, .words = "none|aes128|aes192|aes256",
		CONF(totem.crypto_cipher), .deflt = "none",
		.help = "Encrypts packets (knet, rdma); needs a hash."},
	{"totem.crypto_hash", STR, RELOAD, .words = "none|md5|sha1|sha256|sha384|sha512",
		CONF(totem.crypto_hash), .deflt = "none",
		.help = "Authenticates packets (knet, rdma); see [Security](../security.md)."},
	{"totem.keyfile", STR, RELOAD, CONF(totem.keyfile), .deflt_doc = "/etc/corosync/authkey",
		.help = "File with the key, of at least 128 bytes; the first 4096 count. Each "
			"reload "
			"reads it again. A pipe is read only at the start, which waits 30 s for "
			"it."},
	{"totem.key", STR, RELOAD, FLAGS(KEPT),
		.help = "The key itself, at least 127 characters, unless `keyfile` is written. "
			"Shown "
			"as `(secret)`."},
	{"totem.clear_node_high_bit", BOOL(NO_YES), RESTART, CONF(totem.clear_node_high_bit),
		.deflt = "no", FLAGS(LENIENT),
		.help = "Clear the highest bit of a node id that is derived from an address."},
	{"totem.block_unlisted_ips", BOOL(NO_YES), RUNTIME, CONF(totem.block_unlisted_ips),
		.deflt = "yes", FLAGS(LENIENT),
		.help = "Drop packets from addresses that are not in the nodelist. With `udp`, "
			"and with `dpdk.form: udp`, they are always dropped, because a node "
			"that is not in the list cannot get a token."},
	{"totem.cancel_token_hold_on_retransmit", BOOL(NO_YES), RUNTIME,
		CONF(totem.cancel_token_hold_on_retransmit), .deflt = "no", FLAGS(LENIENT | IDLE),
		.help = "No effect: a token that carries requests for missing packets is never "
			"held."},
	{"totem.threads", U32, RESTART, FLAGS(IDLE), .help = "No effect."},
	{"totem.vsftype", STR, RESTART, FLAGS(IDLE), .help = "No effect."},
	{"totem.knet_pmtud_interval", U32, RUNTIME, .unit = "s", .deflt = "30",
		CONF(knet.pmtud_interval_s), FLAGS(ZERO),
		.help = "Time between two searches for the path MTU (knet)."},
	{"totem.knet_mtu", U32, RUNTIME, .unit = "bytes", .deflt = "0", CONF(knet.mtu),
		.help = "MTU of all links, with the IP header; 576 to 65535 are used. 0: each "
			"path is probed (knet)."},
	{"totem.knet_compression_model", STR, RELOAD,
		.words = "zlib|lz4|lz4hc|lzo2|lzma|bzip2|zstd", .deflt_doc = "no compression",
		CONF(knet.compression_model),
		.help = "How Corosync nodes compress (knet). Coronet reads their packets, and "
			"sends its own uncompressed."},
	{"totem.knet_compression_threshold", U32, RELOAD, .unit = "bytes", .deflt = "0",
		CONF(knet.compression_threshold), FLAGS(IDLE),
		.help = "No effect: Coronet does not compress."},
	{"totem.knet_compression_level", I32, RELOAD, .deflt = "0", CONF(knet.compression_level),
		FLAGS(IDLE), .help = "No effect: Coronet does not compress."},
	{"totem.rrp_mode", STR, RESTART, FLAGS(IDLE), .help = "No effect since Corosync 3."},
	{"totem.rrp_token_expired_timeout", U32, RESTART, FLAGS(IDLE), .help = "No effect."},
	{"totem.rrp_problem_count_timeout", U32, RESTART, FLAGS(IDLE), .help = "No effect."},
	{"totem.rrp_problem_count_threshold", U32, RESTART, FLAGS(IDLE), .help = "No effect."},
	{"totem.rrp_problem_count_mcast_threshold", U32, RESTART, FLAGS(IDLE),
		.help = "No effect."},
	{"totem.rrp_autorecovery_check_timeout", U32, RESTART, FLAGS(IDLE), .help = "No effect."},
	{"totem.window_frames", U32, RESTART, .unit = "frames", .min = 128, .max = 16384,
		.deflt = "4096", CONF(totem.window_frames),
		.help = "Coronet's own. Received packets that can be kept until all nodes have "
			"them. Each takes about 2 KiB in each of two windows."},
	{"totem.poll_core", I32, RESTART, .min = 0, .max = 4095, .deflt = "-1",
		.deflt_doc = "not pinned", CONF(totem.poll_core),
		.help = "Coronet's own. Processor to which the poll thread is pinned."},
	{"totem.poll_core_exclusive", BOOL(NO_YES), RESTART, .deflt = "no",
		CONF(totem.poll_core_exclusive),
		.help = "Coronet's own. `yes` says that nothing else runs on `poll_core` (with "
			"DPDK, on the `poll_core` of each port). Then a thread that never "
			"sleeps may have real-time priority there."},
	{"totem.idle", WORD("spin|yield|block"), RESTART, .deflt = "block", CONF(totem.idle),
		.help = "Coronet's own. What the poll thread does when idle: `spin` keeps the "
			"whole processor, `yield` lets other programs run, `block` sleeps."},
	{"totem.hot_ring", BOOL(NO_YES), RESTART, .deflt = "yes", CONF(totem.hot_ring),
		.help = "Coronet's own. While every member has `idle: spin` or `yield`, the ring "
			"is hot: it stays ready to send, and repairs a loss within round trips. "
			"That takes about 10,000 packets a second to and from one member. `no` on "
			"any node turns it off."},
	{"totem.congestion_control", BOOL(NO_YES), RESTART, .deflt = "yes",
		CONF(totem.congestion_control),
		.help = "Coronet's own. Senders keep no more frames in flight than the network "
			"carries without loss or long queues, and short messages pass long ones. "
			"`no` on any node turns both off, and so "
			"does a member that runs Corosync."},
	{"totem.busy_poll", U32, RESTART, .unit = "us", .min = 0, .max = 10000, .deflt = "100",
		CONF(totem.busy_poll_us),
		.help = "Coronet's own. With `idle: block`, how long the poll thread busy-polls "
			"before it sleeps. 0: not at all, and a real-time thread never leaves "
			"its scheduling class."},
	{"totem.udp_offload", BOOL(NO_YES), RESTART, .deflt = "yes", CONF(totem.udp_offload),
		.help = "Coronet's own. Let the kernel split and join UDP datagrams."},
	/* Interface. */
	{"totem.interface.#.bindnetaddr", STR, RESTART, FLAGS(IDLE),
		.deflt_doc = "own address on the link",
		.help = "No effect: the nodelist has the address."},
	{"totem.interface.#.ringnumber", STR, RESTART, FLAGS(IDLE | BARE),
		.help = "No effect since Corosync 3: `linknumber` numbers the link."},
	{"totem.interface.#.mcastaddr", STR, RESTART, LINK(mcastaddr),
		.deflt_doc = "derived from `cluster_name`", FLAGS(BARE),
		.help = "Multicast group (udp)."},
	{"totem.interface.#.broadcast", BOOL(NO_YES), RESTART, LINK(broadcast), .deflt = "no",
		FLAGS(LENIENT),
		.help = "Send to 255.255.255.255 instead of a multicast group. The default "
			"port is then 5405 + 2 * link (udp)."},
	{"totem.interface.#.mcastport", U16, RESTART, LINK(port), .deflt_doc = "5405 + link",
		FLAGS(ZERO),
		.help = "UDP port, for every transport. A link that a reload adds gets its port at "
			"once."},
	{"totem.interface.#.ttl", U8, RESTART, LINK(ttl), .deflt = "1",
		.help = "How many routers a multicast may pass (udp). Other transports accept "
			"only 1."},
	{"totem.interface.#.knet_link_priority", U8, RUNTIME, LINK(knet_link_priority),
		.deflt = "1",
		.help = "With `link_mode: passive`, the working link with the highest number here "
			"carries the ring (knet). Other transports accept only 1."},
	{"totem.interface.#.knet_ping_interval", U32, RUNTIME, .unit = "ms",
		LINK(knet_ping_interval_ms), FLAGS(ZERO),
		.deflt_doc = "token / (2 * knet_pong_count)", .help = "Time between pings (knet)."},
	{"totem.interface.#.knet_ping_timeout", U32, RUNTIME, .unit = "ms",
		LINK(knet_ping_timeout_ms), FLAGS(ZERO), .deflt_doc = "token / knet_pong_count",
		.help = "A link is down after so long without an answer (knet)."},
	{"totem.interface.#.knet_ping_precision", U32, RUNTIME, LINK(knet_ping_precision),
		FLAGS(ZERO), .deflt = "2048",
		.help = "Number of answers from which the mean latency is computed (knet)."},
	{"totem.interface.#.knet_pong_count", U32, RUNTIME, LINK(knet_pong_count), FLAGS(ZERO),
		.deflt = "2",
		.help = "Further answers that a link needs to be up again, if it failed while "
			"another worked; any other link is up at its first answer (knet). At most "
			"255 are used."},
	{"totem.interface.#.knet_transport", STR, RELOAD, .words = "udp|sctp", LINK(knet_transport),
		.deflt = "udp", .help = "Protocol below knet. `sctp` is refused."},
	{"totem.interface.#.member.#", STR, RESTART, FLAGS(OLD | IDLE),
		.help = "the nodelist has the addresses"},
	/* Nodelist. */
	{"nodelist.node.#.ring#_addr", STR, RELOAD, FLAGS(BARE),
		.help = "Address or host name on link N, 0 to 7, without a port."},
	{"nodelist.node.#.nodeid", U32, RELOAD, NODE(nodeid),
		.deflt_doc = "derived from the IPv4 address of link 0 (udp, udpu)",
		.help = "Id of the node; unique, not 0. With knet at most 65535."},
	{"nodelist.node.#.name", STR, RELOAD, NODE(name),
		.help = "Name of the node. The local node is found by comparing it with the "
			"host's name."},
	{"nodelist.node.#.quorum_votes", U32, RELOAD, NODE(quorum_votes), .deflt = "1",
		.help = "Votes of the node."},
	{"nodelist.node.#.watch_addr", STR, RELOAD, NODE(watch.text),
		.deflt_doc = "none; with `rdma` the node's `ring0_addr`",
		.help = "Coronet's own. An IP address that the host's kernel has, and no link of "
			"the ring. Nodes that have one [report a daemon's "
			"end](daemon.md#watch-addresses) to each other there, which a dedicated "
			"DPDK card cannot."},
	/* Quorum. */
	{"quorum.provider", STR, RESTART, .deflt_doc = "none: always quorate",
		FLAGS(BARE | CN_SCHEMA_ANYCASE),
		.help = "`corosync_votequorum`: votes are counted."},
	{"quorum.expected_votes", U32, RUNTIME, .deflt_doc = "sum of quorum_votes",
		.help = "Votes of the whole cluster."},
	{"quorum.votes", U32, RUNTIME, .deflt_doc = "1",
		.help = "Votes of this node, if there is no nodelist."},
	{"quorum.two_node", U8, RUNTIME, .deflt_doc = "0", FLAGS(SWITCH),
		.help = "1: of two nodes, one is enough for quorum."},
	{"quorum.wait_for_all", U8, RESTART, .deflt_doc = "as two_node", FLAGS(SWITCH),
		.help = "1: there is no quorum until all nodes have been seen at the same time "
			"once."},
	{"quorum.last_man_standing", U8, RESTART, .deflt_doc = "0", FLAGS(SWITCH),
		.help = "1: expected votes are reduced to the nodes that are left."},
	{"quorum.last_man_standing_window", U32, RESTART, .unit = "ms", .deflt_doc = "10000",
		.help = "How long `last_man_standing` waits before it does so."},
	{"quorum.auto_tie_breaker", U8, RESTART, .deflt_doc = "0", FLAGS(SWITCH),
		.help = "1: if the cluster splits into two equal halves, one of them keeps "
			"quorum."},
	{"quorum.auto_tie_breaker_node", STR, RESTART, .deflt_doc = "lowest",
		.help = "The half with this node keeps quorum: `lowest`, `highest`, or a list "
			"of node ids."},
	{"quorum.allow_downscale", U8, RESTART, .deflt_doc = "0", FLAGS(SWITCH),
		.help = "1: nodes that leave cleanly are no longer counted."},
	{"quorum.expected_votes_tracking", U8, RESTART, .deflt_doc = "0", FLAGS(SWITCH),
		.help = "1: the highest expected votes are remembered, in `system.state_dir`."},
	{"quorum.leaving_timeout", U32, RESTART, FLAGS(IDLE), .help = "No effect."},
	{"quorum.cancel_wait_for_all", U8, RUNTIME, FLAGS(SWITCH),
		.help = "Set to 1 at run time, it ends the wait of `wait_for_all`."},
	{"quorum.device.model", STR, RUNTIME, .deflt_doc = "no device", .help = "Kind of device."},
	{"quorum.device.votes", U32, RUNTIME, .deflt_doc = "nodes - 1",
		.help = "Votes of the device."},
	{"quorum.device.timeout", U32, RUNTIME, .unit = "ms", .deflt_doc = "10000",
		.help = "If the device does not vote for this time, it is considered dead."},
	{"quorum.device.sync_timeout", U32, RUNTIME, .unit = "ms", .deflt_doc = "30000",
		.help = "The same time while members change."},
	{"quorum.device.master_wins", U8, RUNTIME, .deflt_doc = "0", FLAGS(SWITCH),
		.help = "For the device's program."},
	{"quorum.device.**", STR, RUNTIME, .help = "For the device's program."},
	/* Logging. */
	{"logging.to_stderr", BOOL(NO_YES_OFF_ON), RUNTIME, CONF(logging.all.to_stderr),
		.deflt = "yes", .help = "Write to standard error."},
	{"logging.to_syslog", BOOL(NO_YES_OFF_ON), RUNTIME, CONF(logging.all.to_syslog),
		.deflt = "yes", .help = "Write to syslog."},
	{"logging.to_logfile", BOOL(NO_YES_OFF_ON), RUNTIME, CONF(logging.all.to_logfile),
		.deflt = "no", .help = "Write to `logfile`."},
	{"logging.to_file", BOOL(NO_YES_OFF_ON), RUNTIME, CONF(logging.all.to_logfile), FLAGS(OLD),
		.help = "write to_logfile instead"},
	{"logging.logfile", STR, RUNTIME, CONF(logging.all.logfile), .help = "The log file."},
	{"logging.logfile_priority", WORD(PRIORITIES), RUNTIME, CONF(logging.all.logfile_priority),
		.deflt = "info", FLAGS(CN_SCHEMA_ANYCASE),
		.help = "Least important messages that are written to `logfile`."},
	{"logging.syslog_priority", WORD(PRIORITIES), RUNTIME, CONF(logging.all.syslog_priority),
		.deflt = "info", FLAGS(CN_SCHEMA_ANYCASE),
		.help = "Least important messages that are written to syslog and standard "
			"error."},
	{"logging.syslog_level", WORD(PRIORITIES), RUNTIME, CONF(logging.all.syslog_priority),
		FLAGS(CN_SCHEMA_ANYCASE | OLD), .help = "write syslog_priority instead"},
	{"logging.syslog_facility", WORD(FACILITIES), RUNTIME, CONF(logging.all.syslog_facility),
		.deflt = "daemon", .help = "Facility of syslog."},
	{"logging.debug", WORD("off|on|trace"), RUNTIME, CONF(logging.all.debug), .deflt = "off",
		.help = "Log debug messages too."},
	{"logging.timestamp", WORD("off|on|hires"), RUNTIME, CONF(logging.timestamp),
		.deflt = "hires",
		.help = "Put the time before each line; `hires`: with milliseconds."},
	{"logging.fileline", BOOL(OFF_ON), RUNTIME, CONF(logging.fileline), .deflt = "off",
		FLAGS(IDLE), .help = "No effect: the manual lists every log message."},
	{"logging.function_name", BOOL(OFF_ON), RUNTIME, CONF(logging.function_name),
		.deflt = "off", FLAGS(IDLE),
		.help = "No effect, for the same reason as `fileline`."},
	{"logging.blackbox", BOOL(OFF_ON), RUNTIME, CONF(logging.blackbox), .deflt = "on",
		FLAGS(IDLE),
		.help = "No effect: the flight recorders cost nothing and are always on."},
	{"logging.logger_subsys.*.subsys", STR, RUNTIME, .deflt_doc = "none, must be written",
		.help = "Name of the subsystem."},
	{"logging.logger_subsys.*.to_stderr", BOOL(NO_YES_OFF_ON), RUNTIME, LOG(to_stderr),
		.help = "As above."},
	{"logging.logger_subsys.*.to_syslog", BOOL(NO_YES_OFF_ON), RUNTIME, LOG(to_syslog),
		.help = "As above."},
	{"logging.logger_subsys.*.to_logfile", BOOL(NO_YES_OFF_ON), RUNTIME, LOG(to_logfile),
		.help = "As above."},
	{"logging.logger_subsys.*.to_file", BOOL(NO_YES_OFF_ON), RUNTIME, LOG(to_logfile),
		FLAGS(OLD), .help = "write to_logfile instead"},
	{"logging.logger_subsys.*.logfile", STR, RUNTIME, LOG(logfile), .help = "As above."},
	{"logging.logger_subsys.*.logfile_priority", WORD(PRIORITIES), RUNTIME,
		LOG(logfile_priority), FLAGS(CN_SCHEMA_ANYCASE), .help = "As above."},
	{"logging.logger_subsys.*.syslog_priority", WORD(PRIORITIES), RUNTIME, LOG(syslog_priority),
		FLAGS(CN_SCHEMA_ANYCASE), .help = "As above."},
	{"logging.logger_subsys.*.syslog_level", WORD(PRIORITIES), RUNTIME, LOG(syslog_priority),
		FLAGS(CN_SCHEMA_ANYCASE | OLD), .help = "write syslog_priority instead"},
	{"logging.logger_subsys.*.syslog_facility", WORD(FACILITIES), RUNTIME, LOG(syslog_facility),
		FLAGS(IDLE), .help = "No effect: a process has only one facility."},
	{"logging.logger_subsys.*.debug", WORD("off|on|trace"), RUNTIME, LOG(debug),
		.help = "As above."},
	{"logging.logging_daemon.**", STR, RUNTIME, .help = "Kept for that program."},
	/* Uidgid. */
	{"uidgid.#.uid", STR, RELOAD, FLAGS(BARE | HASH), .help = "User by name or number."},
	{"uidgid.#.gid", STR, RELOAD, FLAGS(BARE | HASH), .help = "Group by name or number."},
	/* System. */
	{"system.qb_ipc_type", STR, RESTART, .words = "native|shm|socket", .deflt_doc = "native",
		FLAGS(IDLE), .help = "No effect: clients attach through shared rings."},
	{"system.sched_rr", BOOL(NO_YES), RESTART, CONF(system.sched_rr), .deflt = "yes",
		.help = "Real-time priority for the daemon's threads."},
	{"system.priority", STR, RESTART, CONF(system.priority), .deflt_doc = "unchanged",
		FLAGS(BARE | CN_SCHEMA_ANYCASE),
		.help = "A nice value from -20 to 19, or `max` or `min`. Used if `sched_rr` is "
			"off."},
	{"system.helper_cpus", STR, RESTART, CONF(system.helper_cpus),
		.deflt_doc = "those of the process, or the control CPUs of an application's DPDK",
		.help = "Coronet's own. The CPUs of all the node's threads that have no "
			"`poll_core`, like `0,4-7`. Poll cores are left out, if others remain."},
	{"system.move_to_root_cgroup", WORD("no|yes|auto"), RESTART,
		CONF(system.move_to_root_cgroup), .deflt = "auto",
		.help = "Move the daemon to the root control group. `auto`: only if real-time "
			"priority needs it."},
	{"system.allow_knet_handle_fallback", BOOL(NO_YES), RESTART,
		CONF(system.allow_knet_handle_fallback), .deflt = "no",
		.help = "No effect: knet needs no privileges here."},
	{"system.state_dir", STR, RESTART, CONF(system.state_dir),
		.deflt_doc = "`STATE_DIRECTORY` if that is set; else /var/lib/coronet, or one for "
			     "the user and the runtime directory",
		.help = "Directory for data that must survive the daemon's end."},
	/* Ipc. */
	{"ipc.hugepages", WORD("auto|yes|no"), RESTART, CONF(ipc.hugepages), .deflt = "auto",
		.help = "Put frames, and the queues of groups, on hugepages. `auto`: if the host "
			"has some."},
	{"ipc.hugepage_budget", U32, RESTART, .unit = "MiB", .max = 65536, .deflt = "64",
		CONF(ipc.hugepage_budget_mib),
		.help = "Hugepages for clients' queues. Each libcpg handle or libcoronet group "
			"takes 4 MiB while the budget lasts; further ones, and all other "
			"handles, use normal pages."},
	{"ipc.prefault_budget", U32, RESTART, .unit = "MiB", .max = 65536, .deflt = "320",
		CONF(ipc.prefault_budget_mib),
		.help = "With `idle: spin` or `yield`, the node makes its memory resident at the "
			"start, so that the poll thread takes no page fault. It does the same with "
			"5 MiB of queues for each libcpg handle or libcoronet group, while this "
			"budget lasts. Both take at most a quarter of the memory that the host "
			"and the control group have left. 0: all pages come at their first use."},
	{"ipc.client_backlog", U32, RESTART, .unit = "MiB", .min = 2, .max = 65536, .deflt = "64",
		CONF(ipc.client_backlog_mib),
		.help = "Undelivered data that is kept for one slow client. When half of this "
			"is used, the senders of its group are slowed; beside Corosync, "
			"the whole ring."},
	{"ipc.client_patience", U32, RESTART, .unit = "ms", .deflt = "10000",
		CONF(ipc.client_patience_ms),
		.help = "A client that slows senders is cut off if it takes less than 512 KiB "
			"in this time. 0: it never slows anybody, and is cut off when "
			"`client_backlog` is full."},
	{"coronet.sync_timeout", U32, RESTART, .unit = "ms", .deflt = "30000",
		CONF(sync_timeout_ms),
		.help = "Members that hold up a synchronisation for this time are left out of "
			"the ring, if all others are Coronet nodes. The time is at least "
			"`totem.token` plus `consensus` plus 1 s, and a quorum device's "
			"`sync_timeout` plus 5 s. 0: never."},
	{"coronet.crypto_gcm", BOOL(NO_YES), RELOAD, CONF(crypto_gcm), .deflt = "no",
		.help = "Encrypts data with [AES-GCM](../security.md#aes-gcm), which is faster, "
			"between nodes that both set this (knet, rdma). Needs "
			"`totem.crypto_cipher`, which gives the key length and serves all other "
			"nodes."},
	{"coronet.crypto_ipsec_mb", BOOL(NO_YES), RESTART, CONF(crypto_ipsec_mb), .deflt = "yes",
		.help = "Uses the library [IPsec-MB](../security.md#ipsec-mb) where it is "
			"installed and can run. With `no` it is not loaded, and OpenSSL does all "
			"encryption."},
	{"coronet.**", STR, RESTART, FLAGS(KEPT), .help = "Reserved."},
	/* Parts that come later. */
	{"resources.watchdog_device", STR, RESTART, .deflt_doc = "no watchdog",
		.help = "Device of the watchdog, which resets this host if the daemon hangs. "
			"Empty or `off`: none."},
	{"resources.watchdog_timeout", U32, RESTART, .unit = "s", .deflt_doc = "6",
		.help = "Time after which the watchdog resets the host, 2 to 120. The daemon "
			"resets the watchdog's timer twice in this time."},
	{"resources.system.*.poll_period", U64, RESTART, .unit = "ms", .deflt_doc = "3000",
		.help = "Time between two measurements of `memory_used` or `load_15min`, 500 "
			"to 120000."},
	{"resources.process.*.poll_period", U64, RESTART, .unit = "ms",
		.help = "Written by programs that use libsam."},
	{"resources.**", STR, RESTART,
		.help = "`system.memory_used.max` (per cent) and `system.load_15min.max` are "
			"limits. `recovery` says what happens when a limit is exceeded or a "
			"program fails: `none`, `watchdog` or `quit` (the watchdog resets the "
			"host), `reboot`, `shutdown`."},
	{"nozzle.name", STR, RELOAD, FLAGS(IDLE), .help = "Name of the device."},
	{"nozzle.ipaddr", STR, RELOAD, FLAGS(IDLE), .help = "Its network address."},
	{"nozzle.ipprefix", STR, RELOAD, FLAGS(IDLE), .help = "Length of the network prefix."},
	{"nozzle.macaddr", STR, RELOAD, FLAGS(IDLE), .deflt_doc = "54:54:01:00:00:00",
		.help = "Its first four bytes."},
	{"pload.**", STR, RESTART, FLAGS(KEPT | IDLE), .help = "No effect."},
	{"dpdk.form", WORD("udpu|udp|knet"), RESTART, CONF(dpdk.form), .deflt = "udpu",
		.help = "How packets travel: `udpu` to each node separately, `udp` by "
			"multicast, `knet` in knet's format, with its encryption. Nodes with "
			"kernel sockets that share the ring must use "
			"this as their `transport`."},
	{"dpdk.memory", U32, RESTART, CONF(dpdk.memory_mib), .unit = "MiB", .min = 32, .max = 65536,
		.deflt = "256",
		.help = "Memory that DPDK may take for frames, from hugepages or, without them, "
			"from normal pages. At start the log line `frames:` says how much DPDK "
			"needs."},
	{"dpdk.hugepages", WORD("auto|yes|no"), RESTART, CONF(dpdk.hugepages), .deflt = "auto",
		.help = "`auto`: use them if the process can have enough, otherwise normal pages, "
			"with a warning. A card without an IOMMU needs hugepages."},
	{"dpdk.fallback", WORD("none|udp"), RESTART, CONF(dpdk.fallback), .deflt = "none",
		.help = "What to do if DPDK or the port cannot be used. `none`: exit with the "
			"reason. `udp`: use the kernel's UDP in the same form, with a warning."},
	{"dpdk.link_switch", U32, RESTART, CONF(dpdk.link_switch_ms), .unit = "ms", .min = 1,
		.max = 10000, .deflt = "10",
		.help = "With two ports: if nothing is heard for this time after a token, not "
			"even from its receiver, the token is repeated on the other link. If a "
			"node does not answer on one link for four times as long, but answers on "
			"the other, the silent link is not used. Must be well below "
			"`totem.token`."},
	{"dpdk.control_dscp", I32, RESTART, CONF(dpdk.control_dscp), .min = 0, .max = 63,
		.deflt = "-1", .deflt_doc = "totem.ip_dscp", FLAGS(CN_SCHEMA_DSCP),
		.help = "DSCP of tokens and membership packets, so that a congested switch can "
			"forward them before data."},
	{"dpdk.telemetry", BOOL(NO_YES), RESTART, CONF(dpdk.telemetry), .deflt = "no",
		.help = "Open DPDK's telemetry socket."},
	{"dpdk.eal_args", STR, RESTART, CONF(dpdk.eal_args), .deflt_doc = "none",
		FLAGS(BARE | HASH),
		.help = "Further arguments for DPDK, like `--iova-mode=va --socket-mem 0,512`. "
			"Those that contradict the daemon's own are refused."},
	{"dpdk.port.#.device", STR, RESTART, PORT(device), .deflt_doc = "none, must be written",
		FLAGS(BARE | HASH),
		.help = "A network interface like `eth0`, which the node shares with the kernel "
			"through AF_XDP; "
			"a PCI address like `0000:3b:00.0`, bound to vfio-pci or "
			"uio_pci_generic (a ConnectX: to its kernel driver); or a virtual device. "
			"Driver arguments follow after commas, as in "
			"`net_af_packet0,iface=eth0`. A bond of two cards is "
			"`net_bonding0,mode=802.3ad,member=ADDRESS,member=ADDRESS`, or has "
			"`mode=active-backup`."},
	{"dpdk.port.#.address", STR, RESTART, PORT(address),
		.deflt_doc = "the node list's, with the interface's prefix length, or /24 or /64",
		FLAGS(BARE),
		.help = "Address and prefix length, like `10.77.0.1/24`. The address "
			"determines which node of the nodelist this host is."},
	{"dpdk.port.#.gateway", STR, RESTART, PORT(gateway),
		.deflt_doc = "none; on a shared interface the kernel's", FLAGS(BARE),
		.help = "Router to nodes in other networks."},
	{"dpdk.port.#.vlan", U16, RESTART, PORT(vlan), .min = 0, .max = 4094, .deflt = "0",
		.help = "VLAN tag of all frames; 0: untagged."},
	{"dpdk.port.#.control_priority", U8, RESTART, PORT(control_priority), .min = 0, .max = 7,
		.deflt = "0",
		.help = "VLAN priority (802.1p) of tokens and membership packets; other frames "
			"have 0. Needs `vlan`."},
	{"dpdk.port.#.mtu", U32, RESTART, PORT(mtu), .unit = "bytes", .min = 1280, .max = 9000,
		.deflt = "1500",
		.help = "Longest IP packet. Longer ones are sent in fragments. All nodes and "
			"switches of the network must support this length."},
	{"dpdk.port.#.speed", U32, RESTART, PORT(speed_mbps), .unit = "Mbit/s", .min = 10,
		.max = 800000, .deflt = "0", .deflt_doc = "the card chooses",
		.help = "The only speed that the card offers to the switch, like `25000`. Not for "
			"an interface or a ConnectX, which `ethtool` sets."},
	{"dpdk.port.#.autoneg", BOOL(NO_YES), RESTART, PORT(autoneg), .deflt = "yes",
		.help = "`no`: `speed` is forced instead of negotiated."},
	{"dpdk.port.#.fec", WORD("keep|off|auto|baser|rs"), RESTART, PORT(fec), .deflt = "keep",
		.help = "Forward error correction of the link, which must match the switch's. "
			"`keep`: as the card has it."},
	{"dpdk.port.#.pause_frames", WORD("keep|off"), RESTART, PORT(pause_frames), .deflt = "keep",
		.help = "`off`: the card neither sends nor obeys Ethernet pause frames, which hold "
			"up the token too. `keep`: as its driver has it."},
	{"dpdk.port.#.queues", U8, RESTART, PORT(queues), .min = 1, .max = 2, .deflt = "1",
		.help = "Receive queues. 2: the token has its own, so a burst of other frames "
			"cannot make the port lose it. If the device cannot recognise tokens "
			"(with `form: udp` by the address, with `udpu` by the message type or "
			"`dpdk.control_dscp`), the log says so and one queue is used. With 2, "
			"`idle: "
			"block` sleeps for 50 us at a time."},
	{"dpdk.port.#.poll_core", I32, RESTART, PORT(poll_core), .min = 0, .max = 4095,
		.deflt = "-1", .deflt_doc = "port 0: totem.poll_core; port 1: any",
		.help = "Processor of the port's poll thread. Each port needs its own; the "
			"thread of port 0 also drives the ring."},
	{"dpdk.port.#.idle", WORD("spin|yield|block"), RESTART, PORT(idle), .deflt = "block",
		.deflt_doc = "totem.idle",
		.help = "What the poll thread does when idle, as with `totem.idle`. `block` "
			"sleeps until the device's receive interrupt, or for 50 us at a time "
			"if it has none."},
	{"rdma.data", WORD("auto|multicast|rc"), RESTART, CONF(rdma.data), .deflt = "auto",
		.help = "How messages to all nodes travel. `multicast`: once for all. `rc`: "
			"once for each node, over its connection. `auto`: by multicast if the "
			"device supports it. Nodes that are not connected yet are always "
			"looked for by multicast, if the device supports it and there is a "
			"group (`cluster_name`, `mcastaddr`)."},
	{"rdma.device", STR, RESTART, CONF(rdma.device),
		.deflt_doc = "the one that has the node's address", FLAGS(BARE),
		.help = "Name of the device, like `mlx5_0` or `rxe0`. It is an error if the "
			"node's address is on another device."},
	{"rdma.port", U8, RESTART, CONF(rdma.port), .min = 0, .max = 254, .deflt = "0",
		.deflt_doc = "the one that has the node's address",
		.help = "Physical port of the device, from 1. It is an error if the node's "
			"address is on another port."},
	{"rdma.gid_index", I32, RESTART, CONF(rdma.gid_index), .min = -1, .max = 254, .deflt = "-1",
		.deflt_doc = "that of the node's address",
		.help = "Index of the source address in the port's table of GIDs. All nodes "
			"must use entries of the same kind (RoCE v1 or v2)."},
	{"rdma.pkey", I32, RESTART, CONF(rdma.pkey), .min = -1, .max = 65535, .deflt = "-1",
		.deflt_doc = "that of the node's network device",
		.help = "Partition key, as in the port's table; 65535 is the default key."},
	{"rdma.service_level", U8, RESTART, CONF(rdma.service_level), .min = 0, .max = 15,
		.deflt = "0", .help = "Service level of all packets. 0: the fabric chooses."},
	{"rdma.traffic_class", U8, RESTART, CONF(rdma.traffic_class), .min = 0, .max = 255,
		.deflt = "0",
		.help = "Traffic class (on RoCE v2 the DSCP and ECN byte). 0: `totem.ip_dscp` if "
			"that is set, else the system's."},
	{"rdma.control_service_level", U8, RESTART, CONF(rdma.control_service_level), .min = 0,
		.max = 15, .deflt = "0",
		.help = "Service level of tokens and membership packets while data goes by "
			"multicast. 0: that of data."},
	{"rdma.control_dscp", U8, RESTART, CONF(rdma.control_dscp), .min = 0, .max = 63,
		.deflt = "0", FLAGS(CN_SCHEMA_DSCP),
		.help = "DSCP of tokens and membership packets on RoCE v2 while data goes by "
			"multicast. 0: that of data."},
	{"rdma.ack_timeout", U8, RESTART, CONF(rdma.ack_timeout), .min = 8, .max = 22,
		.deflt = "14",
		.help = "A packet that is not acknowledged is sent again after 4.096 us * 2^n; "
			"14 means 67 ms."},
	{"rdma.retry_count", U8, RESTART, CONF(rdma.retry_count), .min = 1, .max = 6, .deflt = "5",
		.help = "How often a packet is sent again before the peer is considered gone. "
			"7 is not allowed, because on some devices it means for ever."},
};
const size_t cn_schema_rows_n = CN_ARRAY_LEN(cn_schema_rows);
