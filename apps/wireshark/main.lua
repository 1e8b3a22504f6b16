-- SPDX-License-Identifier: BSD-3-Clause
-- Wireshark dissector for Coronet and Corosync 3; docs/troubleshooting.md shows its use.
--
-- This file registers the protocol, and bundle.sh joins it with the modules. Their names are
-- prefixed because all plugins share one namespace.

local cpg = require("coronet_cpg")
local detector = require("coronet_detector")
local direct = require("coronet_direct")
local knet = require("coronet_knet")
local packets = require("coronet_packet")
local packing = require("coronet_packing")
local progress = require("coronet_progress")
local reader = require("coronet_reader")
local services = require("coronet_services")
local totem = require("coronet_totem")

-- Link N uses port 5405 + N. Corosync sends multicasts from the port below.
local DEFAULT_PORTS = "5404-5412"
-- {index, name in corosync.conf, length of the key or the HMAC in bytes}
local CIPHERS = {{1, "none", 0}, {2, "aes128", 16}, {3, "aes192", 24}, {4, "aes256", 32}}
local HASHES = {{1, "none", 0}, {2, "md5", 16}, {3, "sha1", 20}, {4, "sha256", 32},
    {5, "sha384", 48}, {6, "sha512", 64}}

local coronet = Proto("coronet", "Coronet and Corosync cluster protocol")

local function proto_fields(layers)
    local all = {}
    for _, layer in ipairs(layers) do
        for _, field in pairs(layer) do
            all[#all + 1] = field.proto
            for _, flag in ipairs(field.bits) do
                all[#all + 1] = flag
            end
        end
    end
    return all
end

coronet.fields = proto_fields({knet.fields, totem.fields, detector.fields, packing.fields,
    progress.fields, direct.fields, services.fields, services.sync_fields,
    services.votequorum_fields, cpg.fields})
coronet.experts = {packets.experts.malformed, packets.experts.truncated, packets.experts.undecoded}

local prefs = coronet.prefs
prefs.ports = Pref.range("UDP ports", DEFAULT_PORTS, "The ports of all links", 65535)
prefs.crypto_cipher = Pref.enum("crypto_cipher", 0, "As in corosync.conf", CIPHERS, false)
prefs.crypto_hash = Pref.enum("crypto_hash", 0, "As in corosync.conf", HASHES, false)
prefs.keyfile = Pref.string("keyfile", "", "A copy of the cluster's authkey, for decryption")

local capture, crypto
local ports = DEFAULT_PORTS

function coronet.init()
    capture = {}
    crypto = knet.crypto(prefs.keyfile, prefs.crypto_cipher, prefs.crypto_hash)
end

function coronet.prefs_changed()
    DissectorTable.get("udp.port"):remove(ports, coronet)
    ports = prefs.ports
    DissectorTable.get("udp.port"):add(ports, coronet)
end

local function datagram(r, tree, packet)
    if not totem.recognises(r) then
        knet.dissect(r, tree, packet, crypto)
        return
    end
    -- With UDP segmentation offload, a capture shows a batch of datagrams as one.
    repeat
        totem.dissect(r, tree, packet)
    until not totem.recognises(r)
    packets.warn_of_trailing_bytes(r, tree)
end

function coronet.dissector(tvb, pinfo, root)
    local packet = packets.new(pinfo, capture)
    local tree = root:add(coronet, tvb())
    pinfo.cols.protocol = "Coronet"
    local ok, problem = pcall(datagram, reader.new(tvb), tree, packet)
    if not ok then
        if type(problem) ~= "table" then
            error(problem, 0) -- a fault of the dissector, not of the packet
        end
        tree:add_proto_expert_info(packets.experts[problem.kind], problem.text)
        packet:summarise(nil, "[%s]", problem.kind)
    end
    pinfo.cols.info = packet:info()
    return tvb:len()
end

-- This replaces Wireshark's own dissector on these ports, which knows only Corosync 1.
DissectorTable.get("udp.port"):add(ports, coronet)
