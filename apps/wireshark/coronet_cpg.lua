-- SPDX-License-Identifier: BSD-3-Clause
-- The messages of process groups (dataplane/cpg/cpg_wire.h), with long and short
-- headers. A body function takes (cursor, tree, packet, sender) and returns its summary.
--
-- A short header has neither group name nor process id, only a checksum of both. They are looked
-- up among the sender's processes that earlier packets of the capture have named.

local reader = require("coronet_reader")

local M = {}

local NAME_MAX = 128
local SHORT_MARK = "\xc5"
local FNV_BASIS, FNV_PRIME = UInt64(0x84222325, 0xcbf29ce4), UInt64(0x1b3, 0x100)
local PARTS = {[0] = "Whole", "First", "Middle", "Last"}

local f = reader.fields("coronet.cpg", "Process groups (cpg)", {
    group = {"string", "Group"},
    pid = {"uint32", "Process id"},
    reason = {"uint32", "Reason", names = {"Join", "Leave", [5] = "Process down"}},
    length = {"uint32", "Message length"},
    part = {"uint32", "Part", names = PARTS},
    part_length = {"uint32", "Length of this part"},
    payload = {"bytes", "Payload"},
    old_members = {"uint32", "Members of the previous ring"},
    left_count = {"uint32", "Nodes that left"},
    left = {"uint32", "Node that left"},
    lag = {"uint32", "Slow reader", names = {"Slow", "Ready", "Caught up"}},
    short = {"uint8", "Short header", names = PARTS},
    number = {"uint16", "Process number"},
    check = {"uint16", "Checksum of group and process id", hex = true},
})
M.fields = f

-- As cn_hash32() in rings/base/hash.h: FNV-1a with its halves folded.
local function checksum(group, pid)
    local hash = FNV_BASIS
    for i = 1, #group do
        hash = hash:bxor(group:byte(i)) * FNV_PRIME
    end
    return bit.band(bit.bxor(hash:lower(), hash:higher(), pid), 0xffff)
end

local function processes_of(packet, sender)
    return packet:state(("processes of %d"):format(sender))
end

local function describe(process)
    return ("group=%s pid=%d"):format(process.group, process.pid)
end

local function remember(packet, sender, name, pid)
    local process = {group = name:gsub("[^ -~]", "?"), pid = pid}
    processes_of(packet, sender)[checksum(name, pid)] = process
    return describe(process)
end

-- Corosync aligns each of these integers to 8 bytes.
local function padded(r, tree, field)
    local value = r:add(tree, field)
    r:skip(4)
    return value
end

local function group_name(r, tree)
    local length = r:uint(4)
    if length > NAME_MAX then
        reader.malformed("A group name of %d bytes exceeds the limit of %d", length, NAME_MAX)
    end
    r:skip(4)
    local name = r:peek(length)
    r:sub(NAME_MAX):add_bytes(tree, f.group, length)
    return name
end

local function process_event(r, tree, packet, sender, event)
    local name = group_name(r, tree)
    local pid = padded(r, tree, f.pid)
    padded(r, tree, event)
    return remember(packet, sender, name, pid)
end

function M.join_or_leave(r, tree, packet, sender)
    return process_event(r, tree, packet, sender, f.reason)
end

function M.backpressure(r, tree, packet, sender)
    return process_event(r, tree, packet, sender, f.lag)
end

function M.join_list(r, tree, packet, sender)
    local n = 0
    r:skip(8) -- the error code of a response header
    while r:left() > 0 do
        local pid = padded(r, tree, f.pid)
        remember(packet, sender, group_name(r, tree), pid)
        n = n + 1
    end
    return ("processes=%d"):format(n)
end

function M.down_list(r, tree)
    padded(r, tree, f.old_members)
    return "left=" .. r:add_list(tree, f.left, padded(r, tree, f.left_count))
end

function M.message(r, tree, packet, sender)
    local name = group_name(r, tree)
    local length = padded(r, tree, f.length)
    local process = remember(packet, sender, name, padded(r, tree, f.pid))
    r:skip(16) -- node id and connection, which receivers ignore
    r:add_bytes(tree, f.payload, length)
    return ("%s length=%d"):format(process, length)
end

function M.partial_message(r, tree, packet, sender)
    local name = group_name(r, tree)
    local length = padded(r, tree, f.length)
    local part_length = padded(r, tree, f.part_length)
    local process = remember(packet, sender, name, padded(r, tree, f.pid))
    padded(r, tree, f.part)
    r:skip(16) -- node id and connection, which receivers ignore
    r:add_bytes(tree, f.payload, part_length)
    return ("%s length=%d of %d"):format(process, part_length, length)
end

function M.has_short_header(r)
    return r:peek(1) == SHORT_MARK
end

-- Dissects a message for which has_short_header() holds (dataplane/sync/short_headers.h).
function M.short_message(r, tree, packet, sender)
    r:skip(1)
    local part = r:add(tree, f.short)
    local number = r:add(tree, f.number)
    local process = processes_of(packet, sender)[r:add(tree, f.check)]
    if process then
        reader.derived(tree, f.group, process.group)
        reader.derived(tree, f.pid, process.pid)
    end
    if part == 0 then
        reader.derived(tree, f.length, r:left())
    else
        r:add(tree, f.length)
        reader.derived(tree, f.part_length, r:left())
    end
    packet:summarise(tree, "cpg %s %s length=%d", part == 0 and "message" or "partial message",
        process and describe(process) or ("process=%d"):format(number), r:left())
    r:add_bytes(tree, f.payload)
end

return M
