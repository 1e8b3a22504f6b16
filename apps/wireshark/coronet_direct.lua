-- SPDX-License-Identifier: BSD-3-Clause
-- A direct datagram between the members of a group (dataplane/cpg/direct_wire.h).

local reader = require("coronet_reader")

local M = {SUBTYPE = 0x31}

local f = reader.fields("coronet.direct", "Direct datagram", {
    ring_rep = {"uint32", "Ring representative"},
    ring_seq = {"uint64", "Ring sequence number"},
    position = {"uint64", "Position of the sending node"},
    joined = {"uint32", "Position of the sender's join"},
    number = {"uint16", "Sender's number"},
    check = {"uint16", "Check", hex = true},
    to_pid = {"uint32", "Receiving process (0: the node's only member)"},
    data = {"bytes", "Data"},
})
M.fields = f

-- Consumes all that follows the common header.
function M.dissect(r, parent, packet, header)
    local tree = r:subtree(parent, f.tree)
    for _, field in ipairs({f.ring_rep, f.ring_seq, f.position, f.joined}) do
        r:add(tree, field)
    end
    local number = r:add(tree, f.number)
    r:add(tree, f.check)
    r:add(tree, f.to_pid)
    local length = r:left()
    r:add_bytes(tree, f.data, length)
    packet:summarise(tree, "Direct node=%d sender=%d len=%d", header.node, number, length)
end

return M
