-- SPDX-License-Identifier: BSD-3-Clause
-- The context that the layers share while one captured datagram is dissected: its Info column, its
-- expert information, and the reassembly of knet fragments and SEGMENT packets.

local reader = require("coronet_reader")

local M = {}

-- Sequence numbers wrap, so fragments older than this are of an earlier message [s].
local FRAGMENT_LIFETIME = 1
-- A frame can pack hundreds of messages; the Info column names the first few.
local SUMMARIES_MAX = 6

M.experts = {
    malformed = ProtoExpert.new("coronet.malformed", "Malformed packet",
        expert.group.MALFORMED, expert.severity.ERROR),
    truncated = ProtoExpert.new("coronet.truncated", "Packet truncated by the capture",
        expert.group.UNDECODED, expert.severity.NOTE),
    undecoded = ProtoExpert.new("coronet.undecoded", "Data not decoded",
        expert.group.UNDECODED, expert.severity.WARN),
}

local Packet = {}
Packet.__index = Packet

-- `capture` is a table that lives as long as the capture file is open.
function M.new(pinfo, capture)
    return setmetatable({pinfo = pinfo, capture = capture, summaries = {}}, Packet)
end

-- A table of this name that persists from packet to packet.
function Packet:state(name)
    self.capture[name] = self.capture[name] or {}
    return self.capture[name]
end

-- Adds a phrase to the Info column and, if given, to the title of a subtree.
function Packet:summarise(tree, format, ...)
    local text = format:format(...)
    self.summaries[#self.summaries + 1] = text
    if tree then
        tree:append_text(": " .. text)
    end
end

function Packet:info()
    local n = #self.summaries
    local text = table.concat(self.summaries, "; ", 1, math.min(n, SUMMARIES_MAX))
    return n > SUMMARIES_MAX and ("%s; %d more"):format(text, n - SUMMARIES_MAX) or text
end

-- Warns if bytes are left after a Totem message.
function M.warn_of_trailing_bytes(r, tree)
    if r:left() > 0 then
        r:range(r:left()) -- reports a truncation instead
        tree:add_proto_expert_info(M.experts.undecoded,
            "Bytes follow the message: if the ring uses an HMAC, set the preference crypto_hash")
    end
end

-- Stores fragment `index` of `count`, from 1, of the message `id` between this packet's addresses.
-- Returns the whole message if this fragment completes it. Fragments may come in any order.
function Packet:reassemble(id, index, count, bytes)
    if index < 1 or index > count then
        reader.malformed("Fragment %d of %d does not exist", index, count)
    end
    local pinfo = self.pinfo
    local complete = self:state("reassembled")
    local position = ("%d %s %d"):format(pinfo.number, id, index)
    if pinfo.visited then
        return complete[position]
    end
    local pending = self:state("fragments")
    local key = ("%s %s %s %d"):format(tostring(pinfo.src), tostring(pinfo.dst), id, count)
    local set = pending[key]
    if not set or pinfo.rel_ts - set.time > FRAGMENT_LIFETIME then
        set = {missing = count, time = pinfo.rel_ts}
        pending[key] = set
    end
    if not set[index] then
        set[index], set.missing = bytes, set.missing - 1
    end
    if set.missing == 0 then
        complete[position], pending[key] = table.concat(set), nil
    end
    return complete[position]
end

return M
