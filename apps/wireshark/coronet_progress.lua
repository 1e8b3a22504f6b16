-- SPDX-License-Identifier: BSD-3-Clause
-- The progress record of a group's member (dataplane/cpg/progress_wire.h).

local reader = require("coronet_reader")

local M = {SUBTYPE = 0x30}

local NAME_MAX, RECORD_MAX = 128, 64

local f = reader.fields("coronet.progress", "Progress record", {
    ring_seq = {"uint64", "Ring sequence number"},
    joined = {"uint64", "Position of the member's join"},
    serial = {"uint64", "Serial number"},
    ring_rep = {"uint32", "Ring representative"},
    pid = {"uint32", "Process"},
    name_length = {"uint8", "Length of the group's name"},
    length = {"uint8", "Length of the record"},
    group = {"string", "Group"},
    record = {"bytes", "Record"},
})
M.fields = f

-- Consumes the body.
function M.dissect(r, parent, packet, header)
    local tree = r:subtree(parent, f.tree)
    r:add(tree, f.ring_seq)
    r:add(tree, f.joined)
    r:add(tree, f.serial)
    r:add(tree, f.ring_rep)
    local pid = r:add(tree, f.pid)
    local name_length = r:add(tree, f.name_length)
    local length = r:add(tree, f.length)
    if name_length > NAME_MAX or length == 0 or length > RECORD_MAX then
        reader.malformed("A name of %d bytes and a record of %d", name_length, length)
    end
    local start, name = r.pos, r:peek(name_length):gsub("[^ -~]", "?")
    r:range(name_length)
    r:add_since(start, tree, f.group, name)
    r:add_bytes(tree, f.record, length)
    packet:summarise(tree, "Progress node=%d pid=%d group=%s", header.node, pid, name)
end

return M
