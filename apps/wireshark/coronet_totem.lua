-- SPDX-License-Identifier: BSD-3-Clause
-- Totem's messages (dataplane/totem/wire_layout.h) and the parked token (park_wire.h). A message is
-- in its sender's byte order, which its magic number reveals.

local detector = require("coronet_detector")
local direct = require("coronet_direct")
local packing = require("coronet_packing")
local progress = require("coronet_progress")
local reader = require("coronet_reader")
local services = require("coronet_services")

local M = {}

local LITTLE_ENDIAN, BIG_ENDIAN = "\x70\xc0\x03", "\xc0\x70\x03" -- magic and version
local TOKEN, MCAST, MERGE_DETECT, JOIN, COMMIT, HOLD_CANCEL = 0, 1, 2, 3, 4, 5
-- Values of the header's `encapsulated` byte.
local RECOVERY, PARKED, OPEN_OFFER = 1, 3, 7
-- Those of a frame that a parked holder has numbered.
local PARKED_KINDS = {[PARKED] = {}, [4] = {}, [5] = {trailer = true}, [6] = {trailer = true},
    [8] = {asks_all = true}, [9] = {asks_all = true, trailer = true}}
local OFFER = 0x80 -- a flag of PARK
local REMARKS = {[RECOVERY] = " recovery", [OPEN_OFFER] = " open offer"}
local COMMIT_MEMBER_LEN = 24

local f = reader.fields("coronet.totem", "Totem", {
    magic = {"uint16", "Magic", hex = true},
    version = {"uint8", "Version"},
    type = {"uint8", "Type", names = {[TOKEN] = "Token", [MCAST] = "MCAST", [JOIN] = "JOIN",
        [MERGE_DETECT] = "MERGE DETECT", [COMMIT] = "Commit token", [HOLD_CANCEL] = "HOLD CANCEL"}},
    subtype = {"uint8", "Subtype (encapsulated)", hex = true},
    node = {"uint32", "Sender"},
    target = {"uint32", "Target (knet and PARK only)"},
    origin = {"uint32", "Originator"},
    ring = {"string", "Ring"},
    ring_seq = {"uint64", "Sequence number of the sender's ring"},
    seq = {"uint32", "Sequence number"},
    token_seq = {"uint32", "Token sequence number"},
    aru = {"uint32", "All received up to (aru)"},
    aru_node = {"uint32", "Node that lowered aru"},
    backlog = {"uint32", "Backlog"},
    fcc = {"uint32", "Frames sent in the last rotation (fcc)"},
    retrans_flag = {"uint32", "Recovery in progress"},
    rtr_count = {"uint32", "Retransmit requests"},
    rtr = {"uint32", "Retransmit request"},
    sender_seq = {"uint32", "Sender's frame counter"},
    guarantee = {"uint32", "Guarantee", names = {[0] = "Agreed", "Safe", "Owed past a gap"}},
    copy_of = {"framenum", "Copy or retransmission of"},
    proc_count = {"uint32", "Proposed members"},
    proc = {"uint32", "Proposed member"},
    failed_count = {"uint32", "Failed nodes"},
    failed = {"uint32", "Failed node"},
    filled = {"uint32", "Entries filled in"},
    member_count = {"uint32", "Members"},
    member = {"uint32", "Member"},
    entry = {"none", "State of a member"},
    old_ring = {"string", "Previous ring"},
    delivered = {"uint32", "Highest delivered"},
    received = {"uint32", "Has all frames of that ring"},
    stable = {"uint32", "Stable up to"},
    stamp = {"uint32", "Timestamp [1.024 us]"},
    echo = {"uint32", "Echoed timestamp [1.024 us]"},
    next_holder = {"uint32", "Token goes to"},
    park = {"uint32", "PARK flags", bits = {
        {0x01, "holder", "Sender holds the token"},
        {0x02, "ask", "Acknowledge at once"},
        {0x04, "ack", "Acknowledgement"},
        {0x08, "want", "Sender wants the token"},
        {0x10, "rotate", "Sender wants the token to rotate"},
        {0x20, "handover", "Hands the token over"},
        {0x40, "relay", "Relays the token to the node that it lists"},
        {0x80, "offer", "Offers a message as the next frame"},
        {0x100, "to_all", "Acknowledges to all members"},
        {0x200, "safe", "The offered message is SAFE"}}},
    offer_len = {"uint32", "Length of the offered message"},
})
M.fields = f

local function token(r, tree, packet)
    local seq = r:add(tree, f.seq)
    r:add(tree, f.token_seq)
    local aru = r:add(tree, f.aru)
    r:add(tree, f.aru_node)
    local ring = r:add_ring_id(tree, f.ring)
    r:add(tree, f.backlog)
    r:add(tree, f.fcc)
    r:add(tree, f.retrans_flag)
    local requests = r:add(tree, f.rtr_count)
    packet:summarise(tree, "Token ring=%s seq=%d aru=%d%s", ring, seq, aru,
        requests > 0 and (" requests=%d"):format(requests) or "")
    for _ = 1, requests do
        r:skip(12) -- the ring id again
        r:add(tree, f.rtr)
    end
end

--- The end of a frame that also hands the parked token over.
local function trailer(r, tree, packet)
    local holder = r:add(tree, f.next_holder)
    r:add(tree, f.token_seq)
    r:add(tree, f.aru)
    r:add(tree, f.echo)
    packet:summarise(nil, "handover to=%d", holder)
end

local function mcast(r, tree, packet, header)
    local parked = PARKED_KINDS[header.subtype]
    local origin = r:add(tree, f.origin)
    local seq = r:add(tree, f.seq)
    r:add(tree, parked and f.stamp or f.sender_seq)
    local ring = r:add_ring_id(tree, f.ring)
    if parked then
        r:add(tree, f.stable)
    else
        r:skip(4)
    end
    r:add(tree, f.guarantee)
    packet:summarise(tree, "MCAST ring=%s seq=%d%s%s", ring, seq,
        parked and (origin == header.node and " parked" or " accepted offer") or
        REMARKS[header.subtype] or "", parked and parked.asks_all and ", asks all" or "")

    local frame = packing.frame(packet, ring, seq, header.node)
    if frame.first_seen ~= packet.pinfo.number then
        reader.derived(tree, f.copy_of, frame.first_seen)
    end
    if header.subtype == RECOVERY then
        M.dissect(r, tree, packet, header.depth + 1)
    else
        packing.dissect(r, header.parent, packet, frame)
    end
    if parked and parked.trailer then
        trailer(r, tree, packet)
    end
end

local function merge_detect(r, tree, packet)
    r:add(tree, f.origin)
    packet:summarise(tree, "MERGE DETECT ring=%s", r:add_ring_id(tree, f.ring))
end

local function join(r, tree, packet, header)
    r:add(tree, f.origin)
    local n_proc = r:add(tree, f.proc_count)
    local n_failed = r:add(tree, f.failed_count)
    r:add(tree, f.ring_seq)
    local proc = r:add_list(tree, f.proc, n_proc)
    local failed = r:add_list(tree, f.failed, n_failed)
    packet:summarise(tree, "%s members=%s failed=%s", header.node == 0 and "Leave" or "JOIN", proc,
        failed)
end

local function commit(r, tree, packet)
    r:add(tree, f.token_seq)
    local ring = r:add_ring_id(tree, f.ring)
    r:skip(4)
    r:add(tree, f.filled)
    local n = r:add(tree, f.member_count)
    packet:summarise(tree, "Commit token ring=%s members=%s", ring, r:add_list(tree, f.member, n))
    for _ = 1, n do
        local entry = r:subtree(tree, f.entry, COMMIT_MEMBER_LEN)
        r:add_ring_id(entry, f.old_ring)
        r:add(entry, f.aru)
        r:add(entry, f.delivered)
        r:add(entry, f.received)
    end
end

local function park(r, tree, packet, header)
    local ring = r:add_ring_id(tree, f.ring)
    local flags = r:add(tree, f.park)
    r:add(tree, f.token_seq)
    local seq = r:add(tree, f.seq)
    local aru = r:add(tree, f.aru)
    r:add(tree, f.stable)
    r:add(tree, f.stamp)
    r:add(tree, f.echo)
    packet:summarise(tree, "PARK ring=%s seq=%d aru=%d%s", ring, seq, aru,
        reader.flag_names(f.park, flags))
    r:add_list(tree, f.rtr, (r:add(tree, f.rtr_count)))
    if flags % (2 * OFFER) >= OFFER then
        services.dissect(r:sub(r:add(tree, f.offer_len)), header.parent, packet, header.node)
    end
end

-- Coronet's own packets pose as HOLD CANCEL, which Corosync ignores if it is for another ring.
local function hold_cancel(r, tree, packet, header)
    if header.subtype == PARKED then
        park(r, tree, packet, header)
    elseif header.subtype == progress.SUBTYPE then
        r:skip(12) -- an empty ring id
        progress.dissect(r, header.parent, packet, header)
    elseif header.subtype == direct.SUBTYPE then
        direct.dissect(r, header.parent, packet, header)
    elseif detector.owns(header.subtype) then
        r:skip(12) -- an empty ring id
        local whole = detector.dissect(r, header.parent, packet, header)
        if whole then
            M.dissect(whole, header.parent, packet, header.depth + 1)
        end
    else
        packet:summarise(tree, "HOLD CANCEL ring=%s", r:add_ring_id(tree, f.ring))
    end
end

local BODIES = {[TOKEN] = token, [MCAST] = mcast, [MERGE_DETECT] = merge_detect, [JOIN] = join,
    [COMMIT] = commit, [HOLD_CANCEL] = hold_cancel}

-- True if a Totem message begins at the cursor.
function M.recognises(r)
    local start = r:peek(#LITTLE_ENDIAN)
    return start == LITTLE_ENDIAN or start == BIG_ENDIAN
end

-- Consumes one message. `depth` counts the Totem messages around it: at most a SEGMENT and a
-- recovery MCAST.
function M.dissect(r, parent, packet, depth)
    local header = {parent = parent, depth = depth or 0}
    if header.depth > 2 then
        reader.malformed("Totem messages are nested too deeply")
    end
    local start, known = r.pos, M.recognises(r)
    local tree = r:subtree(parent, f.tree)
    r.little_endian = r:peek(#LITTLE_ENDIAN) == LITTLE_ENDIAN
    r:add(tree, f.magic)
    r:add(tree, f.version)
    if not known then
        reader.malformed("No Totem message of version 3 at offset %d", start)
    end
    local kind = r:add(tree, f.type)
    header.subtype = r:add(tree, f.subtype)
    header.node = r:add(tree, f.node)
    r:add(tree, f.target)
    local body = BODIES[kind] or reader.malformed("Unknown Totem message type %d", kind)
    body(r, tree, packet, header)
    tree:set_len(math.min(r.pos, r.tvb:len()) - start)
end

return M
