-- SPDX-License-Identifier: BSD-3-Clause
-- The payload of an MCAST (dataplane/totem/pack_wire.h): several messages, of which the first may
-- have begun in the sender's previous frame and the last may continue in its next.
--
-- Fragment numbers are not unique, so they cannot tell whether the capture lacks a frame. The
-- sender's previous frame is therefore found by walking down the ring's sequence numbers, and a
-- message is reassembled only if that walk meets no gap.

local reader = require("coronet_reader")
local services = require("coronet_services")

local M = {}

local f = reader.fields("coronet.packing", "Packed messages", {
    invited = {"uint32", "Member that may offer the next frame (0: none)"},
    fragmented = {"uint8", "Last message continues (fragment number)"},
    continuation = {"uint8", "First message is continued (fragment number)"},
    count = {"uint16", "Messages"},
    length = {"uint16", "Length"},
    fragment = {"bytes", "Fragment"},
    begins_in = {"framenum", "Reassembled message begins in"},
    interleaved = {"framenum", "Passes the unfinished message of"},
    incomplete = {"none", "The beginning of this message is not in the capture"},
})
M.fields = f

-- The record of a ring's frame, shared by all its copies: {ring, seq, sender, first_seen}. If the
-- frame ends in an unfinished message, dissect() adds `tail`, and `tail_begins` if it begins there.
-- If it has only whole messages, dissect() sets `is_whole`.
function M.frame(packet, ring_id, seq, sender)
    local ring = packet:state("ring " .. ring_id)
    ring[seq] = ring[seq] or
        {ring = ring, seq = seq, sender = sender, first_seen = packet.pinfo.number}
    return ring[seq]
end

local function previous_of_sender(frame)
    local previous = frame
    repeat
        previous = frame.ring[previous.seq - 1]
    until not previous or previous.sender == frame.sender
    return previous
end

-- The sender's frame with the unfinished message before this frame, or nil. One interleaved frame
-- of whole messages may stand between two fragments.
local function previous_fragment(frame)
    local previous = previous_of_sender(frame)
    if previous and previous.is_whole and not frame.is_whole then
        previous = previous_of_sender(previous)
    end
    return previous and previous.tail and previous
end

-- The message that ends with `last` in this frame, and its first frame; nil if a part is missing.
local function reassemble(frame, last)
    local reversed = {last}
    repeat
        frame = previous_fragment(frame)
        if not frame then
            return nil
        end
        reversed[#reversed + 1] = frame.tail
    until frame.tail_begins
    local parts = {}
    for i = 1, #reversed do
        parts[i] = reversed[#reversed + 1 - i]
    end
    return table.concat(parts), frame
end

local function last_fragment(r, tree, parent, packet, frame)
    local bytes = r:peek()
    r:add_bytes(tree, f.fragment)
    local whole, first = reassemble(frame, bytes)
    if not whole then
        tree:add(f.incomplete.proto):set_generated()
        packet:summarise(nil, "last fragment")
        return
    end
    reader.derived(tree, f.begins_in, first.first_seen)
    local message = reader.of_string(whole, "Reassembled message")
    message.little_endian = r.little_endian
    services.dissect(message, parent, packet, frame.sender)
end

-- Consumes the payload of `frame`, a result of M.frame().
function M.dissect(r, parent, packet, frame)
    local tree = r:subtree(parent, f.tree)
    r:add(tree, f.invited) -- Corosync's version and type, both 0
    local continues = r:add(tree, f.fragmented) ~= 0
    local is_continued = r:add(tree, f.continuation) ~= 0
    local count = r:add(tree, f.count)
    local lengths = {}
    for i = 1, count do
        lengths[i] = r:add(tree, f.length)
    end
    frame.is_whole = not continues and not is_continued
    local passed = frame.is_whole and previous_fragment(frame)
    if passed then
        reader.derived(tree, f.interleaved, passed.first_seen)
        packet:summarise(nil, "interleaved")
    end
    for i, length in ipairs(lengths) do
        local part = r:sub(length)
        local begins = i > 1 or not is_continued
        if i == count and continues then
            local bytes = part:peek()
            packet:summarise(nil, begins and "first fragment" or "fragment")
            part:add_bytes(tree, f.fragment)
            frame.tail, frame.tail_begins = bytes, begins
        elseif begins then
            services.dissect(part, parent, packet, frame.sender)
        else
            last_fragment(part, tree, parent, packet, frame)
        end
    end
end

return M
