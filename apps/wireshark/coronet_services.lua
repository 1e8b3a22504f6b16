-- SPDX-License-Identifier: BSD-3-Clause
-- One ordered message: its group names, the executive header (exec_wire.h), and the bodies of
-- synchronisation and votequorum. Bodies of other services, except cpg, are shown as bytes.

local cpg = require("coronet_cpg")
local reader = require("coronet_reader")

local M = {}

local SERVICE_PLACES = 128
local DEVICE_NAME_LEN = 255

local f = reader.fields("coronet.service", "Service message", {
    group = {"string", "Totem group"},
    id = {"uint32", "Service and function", hex = true},
    name = {"string", "Message"},
    size = {"uint32", "Size"},
    data = {"bytes", "Data"},
})
local sync = reader.fields("coronet.sync", "Synchronisation", {
    ring = {"string", "Ring"},
    service_count = {"uint32", "Services"},
    service = {"uint32", "Service"},
    version = {"uint32", "Announcement version"},
    features = {"uint64", "Features", hex = true},
    window = {"uint32", "Window [frames]"},
    buffer = {"uint32", "Receive buffer [frames]"},
    release = {"uint32", "Release (a byte for each number)", hex = true},
    oldest = {"uint32", "Oldest accepted release", hex = true},
})
local vq = reader.fields("coronet.votequorum", "Votequorum", {
    node = {"uint32", "Node (0: the quorum device)"},
    votes = {"uint32", "Votes"},
    expected_votes = {"uint32", "Expected votes"},
    flags = {"uint32", "Flags", bits = {
        {0x01, "quorate", "Quorate"},
        {0x02, "leaving", "Leaving"},
        {0x04, "wait_for_all", "Waiting for all nodes"},
        {0x08, "first", "Alone since its start"},
        {0x10, "device", "Quorum device registered"},
        {0x20, "device_alive", "Quorum device alive"},
        {0x40, "device_vote", "Quorum device casts its vote"},
        {0x80, "master_wins", "Master wins"}}},
    value = {"uint32", "Value"},
    parameter = {"uint8", "Parameter",
        names = {"Expected votes", "Node votes", "Cancel wait_for_all"}},
    operation = {"uint32", "Operation", names = {[0] = "Unregister", "Register"}},
    device = {"string", "Quorum device"},
    new_device = {"string", "New name"},
    extra_length = {"uint32", "Length of the extra information"},
    extra = {"bytes", "Extra information"},
})
M.fields, M.sync_fields, M.votequorum_fields = f, sync, vq

-- Each of these shows one body, and returns text for the Info column or nothing.

local function barrier(r, tree)
    return "ring=" .. r:add_ring_id(tree, sync.ring)
end

local function service_list(r, tree)
    r:add_ring_id(tree, sync.ring)
    r:skip(4)
    local n = r:add(tree, sync.service_count)
    r:skip(4)
    return r:sub(4 * SERVICE_PLACES):add_list(tree, sync.service, n)
end

local function announcement(r, tree)
    local version = r:add(tree, sync.version)
    r:skip(4)
    r:add(tree, sync.features)
    r:add(tree, sync.window)
    r:add(tree, sync.buffer)
    if version >= 2 then
        r:add(tree, sync.release)
        r:add(tree, sync.oldest)
    end
end

local function node_info(r, tree)
    local node = r:add(tree, vq.node)
    local votes = r:add(tree, vq.votes)
    local expected = r:add(tree, vq.expected_votes)
    return ("node=%d votes=%d expected=%d%s"):format(node, votes, expected,
        reader.flag_names(vq.flags, (r:add(tree, vq.flags))))
end

local function reconfigure(r, tree)
    r:add(tree, vq.node)
    r:add(tree, vq.value)
    r:add(tree, vq.parameter)
end

-- Corosync leaves uninitialised bytes after the name's terminator.
local function device_name(r, tree, field)
    local name = r:sub(DEVICE_NAME_LEN)
    local bytes = name:peek()
    name:add_bytes(tree, field, (bytes:find("\0", 1, true) or DEVICE_NAME_LEN + 1) - 1)
end

local function device_registration(r, tree)
    r:add(tree, vq.operation)
    device_name(r, tree, vq.device)
end

local function device_rename(r, tree)
    device_name(r, tree, vq.device)
    device_name(r, tree, vq.new_device)
end

local function device_extra(r, tree)
    r:add(tree, vq.node)
    r:add_bytes(tree, vq.extra, (r:add(tree, vq.extra_length)))
end

-- {name, subtree, body} by Totem group and id. The upper half of an id is the service.
local MESSAGES = {
    sync = {
        [0] = {"sync barrier", sync.tree, barrier},
        [1] = {"sync service list", sync.tree, service_list},
    },
    a = {
        [0x00000] = {"cmap config version"},
        [0x10001] = {"cfg kill node"},
        [0x10002] = {"cfg shutdown"},
        [0x10003] = {"cfg reload"},
        [0x10004] = {"cfg key change"},
        [0x20000] = {"cpg join", cpg.fields.tree, cpg.join_or_leave},
        [0x20001] = {"cpg leave", cpg.fields.tree, cpg.join_or_leave},
        [0x20002] = {"cpg join list", cpg.fields.tree, cpg.join_list},
        [0x20003] = {"cpg message", cpg.fields.tree, cpg.message},
        [0x20005] = {"cpg down list", cpg.fields.tree, cpg.down_list},
        [0x20006] = {"cpg partial message", cpg.fields.tree, cpg.partial_message},
        [0x50000] = {"votequorum node info", vq.tree, node_info},
        [0x50001] = {"votequorum reconfigure", vq.tree, reconfigure},
        [0x50002] = {"votequorum device registration", vq.tree, device_registration},
        [0x50003] = {"votequorum device rename", vq.tree, device_rename},
        [0x50004] = {"votequorum device information", vq.tree, device_extra},
        [0x280000] = {"feature announcement", sync.tree, announcement},
        [0x280001] = {"shared keys"},
        [0x280002] = {"reload check"},
        [0x280003] = {"cpg backpressure", cpg.fields.tree, cpg.backpressure},
    },
}

-- Consumes the list of group names and returns the last; daemons send exactly one.
local function group_names(r, tree)
    local lengths, name = {}, nil
    for i = 1, r:uint(2) do
        lengths[i] = r:uint(2)
    end
    for _, length in ipairs(lengths) do
        name = r:peek(length)
        r:add_bytes(tree, f.group, length)
    end
    return name
end

-- Dissects the whole message at the cursor, which the node `sender` originated.
function M.dissect(r, parent, packet, sender)
    if cpg.has_short_header(r) then
        return cpg.short_message(r, r:subtree(parent, cpg.fields.tree), packet, sender)
    end
    local tree = r:subtree(parent, f.tree)
    local messages = MESSAGES[group_names(r, tree)]
    if not messages then
        packet:summarise(tree, "message of an unknown group")
        return r:add_bytes(tree, f.data)
    end
    local id = r:add(tree, f.id)
    r:skip(4)
    r:add(tree, f.size)
    r:skip(4)
    local message = messages[id] or {("service message 0x%x"):format(id)}
    local name, layer, body = message[1], message[2], message[3]
    reader.derived(tree, f.name, name)
    if not body then
        packet:summarise(tree, "%s", name)
        return r:add_bytes(tree, f.data)
    end
    local details = body(r, r:subtree(tree, layer), packet, sender)
    return packet:summarise(tree, "%s", details and name .. " " .. details or name)
end

return M
