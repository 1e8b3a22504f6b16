-- SPDX-License-Identifier: BSD-3-Clause
-- The failure detector's packets: heartbeats (dataplane/detector/heartbeat/heartbeat.h), and the
-- probes and segments of path MTU discovery (path_wire.h).

local reader = require("coronet_reader")

local M = {}

local HEARTBEAT, ENDED, PROBE, PROBE_ASK, PROBE_ANSWER, SEGMENT = 0x10, 0x11, 0x12, 0x13, 0x14, 0x15
local LAST_RESERVED = 0x1f
local KINDS = {[HEARTBEAT] = "Heartbeat", [ENDED] = "Daemon ended", [PROBE] = "Probe",
    [PROBE_ASK] = "Probe query", [PROBE_ANSWER] = "Probe answer", [SEGMENT] = "Segment"}
local DIGESTS = 12
local TRAILER, LIST_HASH, COMPACT = 0x10, 0x400, 0x800
local PATIENCE = 0x20

local f = reader.fields("coronet.detector", "Failure detector", {
    kind = {"uint8", "Kind", names = KINDS, hex = true},
    incarnation = {"uint64", "Incarnation", hex = true},
    seq = {"uint32", "Heartbeat number"},
    flags = {"uint16", "Flags", bits = {
        {0x1, "multicast", "Sent by multicast"},
        {0x2, "periodic", "Periodic"},
        {0x4, "agreed", "All chosen nodes have chosen the same"},
        {0x8, "quorate", "Quorate"},
        {0x10, "trailer", "Periodic count and losses follow"},
        {0x20, "asks", "Asks for a heartbeat"},
        {0x40, "withdrawn", "Gives its quorum up"},
        {0x80, "hung", "Its control thread hangs"},
        {0x100, "tie_breaker", "Wins a tie of votes"},
        {0x200, "choice_wins_tie", "The chosen nodes win a tie"},
        {0x400, "has_list_hash", "Reads compact rows"},
        {0x800, "compact", "Its row is compact"}}},
    list_hash = {"uint32", "Hash of the configured node ids", hex = true},
    run = {"uint32", "Run of configured nodes"},
    slow = {"uint8", "Round trip above 65 ms"},
    beat = {"uint16", "Periodic heartbeats sent"},
    needed = {"uint32", "Votes needed for quorum"},
    more_flags = {"uint8", "Further flags", bits = {
        {0x1, "tentative", "Agreed, but not decided yet"},
        {0x2, "reports_quorum", "Reports quorum, even if its ring has ended"},
        {0x4, "suspended", "Its clients are told that there is no quorum"},
        {0x8, "can_yield", "Its ring can yield to a second quorum"},
        {0x10, "ring_claims", "Another member reports quorum"},
        {0x20, "has_patience", "Its patience follows"},
        {0xc0, "rival", "Hears a second quorum"}}},
    patience = {"uint32", "Patience with a silent member [ms]"},
    grants_patience = {"uint8", "Last flags", bits = {
        {0x1, "leases", "Its leases last as long as its patience"},
        {0x2, "wants_probes", "Asks for the probes of watchers"},
        {0x4, "sends_probes", "Has a watcher"},
        {0x8, "uses_links", "Its watcher sends to the ring's addresses"}}},
    quorum_age = {"uint32", "Age of the last ring with quorum (1: this one; 0: none)"},
    loss_count = {"uint8", "Paths with loss"},
    loss_entry = {"uint16", "Index among the peers"},
    loss = {"uint8", "Loss [%]"},
    votes = {"uint32", "Votes"},
    choice_votes = {"uint32", "Votes of the chosen nodes"},
    choice_present = {"uint32", "Most chosen nodes that already share a ring"},
    ring = {"string", "Ring"},
    paused = {"uint32", "Recent pause [ms]"},
    config_version = {"uint64", "Configuration version"},
    digests = {"bytes", "Configuration digests"},
    peer_count = {"uint16", "Peers heard"},
    peer = {"uint32", "Peer"},
    path = {"uint8", "Path", bits = {
        {0x01, "unicast", "Its unicast packets arrive"},
        {0x02, "heard", "All its packets arrive"},
        {0x04, "accepted", "It may share a ring with the sender"},
        {0x08, "chosen", "It is in the ring that the sender wants"},
        {0x10, "held", "It is held down after failures"},
        {0x20, "other_nodes", "Its nodelist differs"},
        {0x40, "overdue", "Its heartbeat is overdue"},
        {0x80, "expired", "Its lease to the sender has ended"}}},
    rtt = {"uint16", "Round-trip time [us]"},
    mtu = {"uint16", "Path MTU, if reduced"},
    clean = {"uint8", "Clean shutdown"},
    target = {"uint32", "Target"},
    search = {"uint32", "Search"},
    round = {"uint32", "Round"},
    length = {"uint16", "Probe length"},
    message = {"uint32", "Segmented message"},
    total = {"uint16", "Message length"},
    step = {"uint16", "Segment length"},
    index = {"uint16", "Segment index"},
    data = {"bytes", "Data"},
})
M.fields = f

local function leb128(r)
    local value, weight = 0, 1
    for _ = 1, 5 do
        local byte = r:uint(1)
        value, weight = value + byte % 128 * weight, weight * 128
        if byte < 128 then
            return value
        end
    end
    return reader.malformed("A node id is longer than 5 bytes")
end

-- Each node id is sent as the difference to the previous one.
local function peers(r, tree)
    local node, ids = 0, {}
    for i = 1, r:add(tree, f.peer_count) do
        local start = r.pos
        node = node + leb128(r)
        if node > 0xffffffff then
            reader.malformed("A node id exceeds 32 bits")
        end
        local peer = r:add_since(start, tree, f.peer, node)
        r:add(peer, f.path)
        r:add(peer, f.rtt)
        r:add(peer, f.mtu)
        ids[i] = ("%d"):format(node)
    end
    return table.concat(ids, " ")
end

-- A compact row: runs of equal paths, in the order of the configured nodes. Returns their number.
local function runs(r, tree)
    local count = 0
    while true do
        local start = r.pos
        local word = leb128(r)
        local length, form = math.floor(word / 3), word % 3
        if length == 0 then
            return count
        elseif length > 0xffff then
            reader.malformed("A run is longer than any node list")
        end
        local run = r:add_since(start, tree, f.run, length)
        if form >= 1 then -- otherwise it is like the run before the last
            r:add(run, f.path)
        end
        if form == 2 then
            r:add(run, f.slow)
            r:add(run, f.mtu)
        end
        count = count + 1
    end
end

local function has(flags, flag)
    return flags % (2 * flag) >= flag
end

local function heartbeat(r, tree, packet, header)
    r:add(tree, f.incarnation)
    r:add(tree, f.seq)
    local flags = r:add(tree, f.flags)
    r:add(tree, f.votes)
    r:add(tree, f.choice_votes)
    r:add(tree, f.choice_present)
    r:add_ring_id(tree, f.ring)
    r:add(tree, f.paused)
    r:add(tree, f.config_version)
    r:add_bytes(tree, f.digests, 2 * DIGESTS)
    local heard = peers(r, tree)
    if has(flags, COMPACT) then
        packet:summarise(tree, "Heartbeat node=%d runs=%d", header.node, runs(r, tree))
    else
        packet:summarise(tree, "Heartbeat node=%d hears=[%s]", header.node, heard)
    end
    if has(flags, TRAILER) then
        r:add(tree, f.beat)
        local start = r.pos
        r:add_since(start, tree, f.quorum_age, leb128(r))
        start = r.pos
        r:add_since(start, tree, f.needed, leb128(r))
        local more_flags = r:add(tree, f.more_flags)
        for _ = 1, r:add(tree, f.loss_count) do
            r:add(tree, f.loss_entry)
            r:add(tree, f.loss)
        end
        if has(flags, LIST_HASH) then
            r:add(tree, f.list_hash)
        end
        if has(more_flags, PATIENCE) then
            start = r.pos
            r:add_since(start, tree, f.patience, leb128(r))
            if r:left() > 0 then
                r:add(tree, f.grants_patience)
            end
        end
    end
end

local function ended(r, tree, packet, header)
    local is_probe = tostring((r:add(tree, f.incarnation))) == "0"
    local how = r:add(tree, f.clean) ~= 0 and "cleanly" or "by a crash or kill"
    if is_probe then
        packet:summarise(tree, "Watcher's probe node=%d", header.node)
    else
        packet:summarise(tree, "Daemon ended node=%d %s", header.node, how)
    end
end

local function probe(r, tree, packet, header)
    local target = r:add(tree, f.target)
    r:add(tree, f.search)
    r:add(tree, f.round)
    packet:summarise(tree, "%s target=%d length=%d", KINDS[header.subtype], target,
        (r:add(tree, f.length)))
    if header.subtype == PROBE then
        r:skip(r:left()) -- padding
    end
end

local function segment(r, tree, packet, header)
    local id = r:add(tree, f.message)
    local total = r:add(tree, f.total)
    local step = r:add(tree, f.step)
    local index = r:add(tree, f.index)
    if step == 0 or index * step >= total then
        reader.malformed("Segment %d lies outside its message", index)
    end
    local count, length = math.ceil(total / step), math.min(step, total - index * step)
    packet:summarise(tree, "Segment %d of %d", index + 1, count)
    local bytes = r:peek(length)
    r:add_bytes(tree, f.data, length)
    local whole =
        packet:reassemble(("segment %d %d"):format(header.node, id), index + 1, count, bytes)
    return whole and reader.of_string(whole, "Reassembled segments")
end

local BODIES = {[HEARTBEAT] = heartbeat, [ENDED] = ended, [PROBE] = probe, [PROBE_ASK] = probe,
    [PROBE_ANSWER] = probe, [SEGMENT] = segment}

-- True if a HOLD CANCEL of this subtype is the detector's.
function M.owns(subtype)
    return subtype >= HEARTBEAT and subtype <= LAST_RESERVED
end

-- Consumes the body. Returns a cursor on the Totem message that it completes, if it is a segment.
function M.dissect(r, parent, packet, header)
    local tree = r:subtree(parent, f.tree)
    reader.derived(tree, f.kind, header.subtype)
    if BODIES[header.subtype] then
        return BODIES[header.subtype](r, tree, packet, header)
    end
    packet:summarise(tree, "Detector packet 0x%x", header.subtype)
    return r:add_bytes(tree, f.data)
end

return M
