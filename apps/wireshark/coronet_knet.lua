-- SPDX-License-Identifier: BSD-3-Clause
-- knet's framing. A datagram is a packet, a packet and its HMAC, or an IV, the encrypted packet and
-- the HMAC. Nothing on the wire tells which, so the preferences do. The HMAC is not verified.
-- A datagram with AES-GCM has a head of its own, which is shown; it is not decrypted.

local aes = require("coronet_aes")
local packets = require("coronet_packet")
local reader = require("coronet_reader")
local totem = require("coronet_totem")

local M = {}

local DATA, PING, PONG, PROBE, PROBE_REPLY = 0x00, 0x81, 0x82, 0x83, 0x84
local TYPES = {[DATA] = "data", [PING] = "ping", [PONG] = "pong", [PROBE] = "MTU probe",
    [PROBE_REPLY] = "MTU probe reply"}
local COMPRESSION = {[0] = "none", "zlib", "lz4", "lz4hc", "lzo2", "lzma", "bzip2", "zstd"}
local HEADER_LEN, DATA_HEADER_LEN, BLOCK_LEN = 6, 14, 16
local PING_LEN, TRAILER_LEN = 26, 16
local HAS_TRAILER = 0x80
local GCM_MAGIC, GCM_OVERHEAD, OFFER_LEN = "GC", 32, 66
local TOTEM_CHANNEL = 0
-- Largest step of the sequence number between two packets of a batch.
local BATCH_STEP_MAX = 64

local f = reader.fields("coronet.knet", "knet", {
    version = {"uint8", "Version"},
    type = {"uint8", "Type", names = TYPES, hex = true},
    node = {"uint16", "Sender"},
    flags = {"uint8", "Flags", bits = {{HAS_TRAILER, "trailer", "Replay protection"}}},
    seq = {"uint16", "Sequence number"},
    compression = {"uint8", "Compression", names = COMPRESSION},
    broadcast = {"uint8", "To all nodes"},
    fragment_count = {"uint8", "Fragments"},
    fragment = {"uint8", "Fragment number"},
    channel = {"uint8", "Channel", names = {[TOTEM_CHANNEL] = "Totem", "nozzle"}},
    link = {"uint8", "Link"},
    cookie = {"bytes", "Sender's clock"},
    last_seq = {"uint16", "Sender's last data sequence number"},
    periodic = {"uint8", "Periodic"},
    size = {"bytes", "Probe size, in the sender's byte order"},
    data = {"bytes", "Data"},
    session = {"bytes", "Replay protection: sender's run"},
    receivers = {"uint32", "Replay protection: receiver, or a bit for each", hex = true},
    counter = {"bytes", "Replay protection: counter"},
    encrypted = {"bytes", "Encrypted packet"},
    gcm_offer = {"bytes", "Offer of AES-GCM"},
    gcm_session = {"uint32", "AES-GCM: session", hex = true},
    gcm_counter = {"uint32", "AES-GCM: counter"},
    gcm_clock = {"uint32", "AES-GCM: sender's clock (ns)"},
    hmac = {"bytes", "HMAC (not verified)"},
})
M.fields = f

local function message(r, tree, packet, compression, channel)
    if compression == 0 and channel == TOTEM_CHANNEL then
        totem.dissect(r, tree, packet)
        packets.warn_of_trailing_bytes(r, tree)
        return
    end
    packet:summarise(nil, compression == 0 and "knet data, not Totem" or "knet data, compressed")
    r:add_bytes(tree, f.data)
end

local function data(r, tree, packet, node, parent)
    local seq = r:add(tree, f.seq)
    local compression = r:add(tree, f.compression)
    r:skip(1)
    r:add(tree, f.broadcast)
    local count = r:add(tree, f.fragment_count)
    local index = r:add(tree, f.fragment)
    local channel = r:add(tree, f.channel)
    if count ~= 1 then
        local bytes = r:peek()
        packet:summarise(tree, "knet fragment %d of %d", index, count)
        r:add_bytes(tree, f.data)
        local whole = packet:reassemble(("knet %d %d"):format(node, seq), index, count, bytes)
        if not whole then
            return
        end
        r = reader.of_string(whole, "Reassembled knet message")
    end
    message(r, parent, packet, compression, channel)
end

local function link_check(r, tree, packet, node, kind)
    packet:summarise(tree, "knet %s node=%d link=%d", TYPES[kind], node, (r:add(tree, f.link)))
    if kind == PING or kind == PONG then
        r:add_bytes(tree, f.cookie, 16)
        r:add(tree, f.last_seq)
        r:add(tree, f.periodic)
        if r:left() >= OFFER_LEN then
            r:add_bytes(tree, f.gcm_offer, OFFER_LEN)
        end
    else
        r:add_bytes(tree, f.size, 2)
    end
end

-- Corosync copies the flag into its pongs and probe replies, but not the trailer.
local function has_trailer(kind, flags, length)
    return bit.band(flags, HAS_TRAILER) ~= 0 and length >= HEADER_LEN + TRAILER_LEN and
        not (kind == PONG and length == PING_LEN)
end

local function clear_packet(r, tree, parent, packet)
    local length = r:left()
    r:add(tree, f.version)
    local kind = r:add(tree, f.type)
    local node = r:add(tree, f.node)
    r:skip(1)
    local trailer = has_trailer(kind, r:add(tree, f.flags), length)
    local body = r:sub(r:left() - (trailer and TRAILER_LEN or 0))
    if kind == DATA then
        data(body, tree, packet, node, parent)
    else
        link_check(body, tree, packet, node, kind)
    end
    if trailer then
        r:add_bytes(tree, f.session, 5)
        r:add(tree, f.receivers)
        r:add_bytes(tree, f.counter, 7)
    end
end

-- Random bytes pass this test once in a million times.
local function is_header(bytes)
    local version, kind, _, _, highest_version = bytes:byte(1, 5)
    return version == 1 and TYPES[kind] ~= nil and (highest_version or 0) <= 2
end

-- True if the bytes at `offset` are the data packet that follows the one at `previous`.
local function is_next_packet(bytes, previous, offset)
    if offset + DATA_HEADER_LEN > #bytes or
        bytes:sub(offset + 1, offset + HEADER_LEN) ~= bytes:sub(1, HEADER_LEN) then
        return false
    end
    local high, low, _, _, _, count, index = bytes:byte(offset + 7, offset + 13)
    local old_high, old_low, _, _, _, _, old_index = bytes:byte(previous + 7, previous + 13)
    local step = (256 * (high - old_high) + low - old_low) % 65536
    if step == 0 then
        return index == old_index + 1 and index <= count
    end
    return step <= BATCH_STEP_MAX and count >= 1 and index == (count == 1 and 0 or 1)
end

-- With UDP segmentation offload, a capture on the sender or the receiver shows a batch of
-- datagrams as one. All but the last have the same length, and knet has no length field, so the
-- headers are searched for. Returns that length, or nil if `bytes` are a single packet.
local function batch_stride(bytes)
    local header = bytes:sub(1, HEADER_LEN)
    local found = bytes:byte(2) == DATA and bytes:find(header, DATA_HEADER_LEN + 1, true)
    while found do
        local stride = found - 1
        local offset = stride
        while is_next_packet(bytes, offset - stride, offset) do
            offset = offset + stride
        end
        if offset > stride and offset + DATA_HEADER_LEN > #bytes then
            return stride
        end
        found = bytes:find(header, found + 1, true)
    end
    return nil
end

-- Consumes one datagram, whose decrypted blocks are at the start of `plain`.
local function encrypted_packet(r, tree, plain, hmac_len)
    local length = r:left() - hmac_len - BLOCK_LEN
    r:add_bytes(tree, f.encrypted, math.max(r:left() - hmac_len, 0))
    r:add_bytes(tree, f.hmac, hmac_len)
    local padding = length > 0 and length % BLOCK_LEN == 0 and plain:byte(length) or 0
    if padding < 1 or padding > BLOCK_LEN then
        reader.undecoded("The padding is wrong: check the preference crypto_hash")
    end
    return reader.of_string(plain:sub(1, length - padding), "Decrypted knet packet")
end

local function authenticated_packet(r, tree, hmac_len)
    local body = r:sub(math.max(r:left() - hmac_len, 0))
    if #r:peek() == hmac_len then
        r:add_bytes(tree, f.hmac)
    end
    return body
end

local function gcm(r, tree, packet)
    r:skip(#GCM_MAGIC)
    packet:summarise(tree, "knet data node=%d, AES-GCM", (r:add(tree, f.node)))
    r:add(tree, f.gcm_session)
    r:add(tree, f.gcm_counter)
    r:add(tree, f.gcm_clock)
    r:add_bytes(tree, f.encrypted)
end

local function opaque(r, parent, packet, crypto)
    local tree = r:subtree(parent, f.tree)
    if r:left() > GCM_OVERHEAD and r:peek():sub(1, #GCM_MAGIC) == GCM_MAGIC then
        return gcm(r, tree, packet)
    end
    if r:left() < 3 * BLOCK_LEN then
        reader.malformed("Neither Totem nor knet, and too short to be encrypted")
    end
    packet:summarise(tree, "knet, encrypted")
    r:add_bytes(tree, f.encrypted)
    if crypto.problem or crypto.key then
        reader.undecoded(crypto.problem or
            "Decryption failed: check the preferences keyfile and crypto_cipher")
    end
end

-- The settings that dissect() takes. A key_len of 0 means no cipher.
function M.crypto(keyfile, key_len, hmac_len)
    if key_len == 0 or keyfile == "" then
        return {hmac_len = hmac_len}
    end
    local file, problem = io.open(keyfile, "rb")
    if not file then
        return {hmac_len = hmac_len, problem = "Cannot read the key: " .. problem}
    end
    local secret = file:read(key_len) or ""
    file:close()
    if #secret < key_len then
        return {hmac_len = hmac_len, problem = keyfile .. " is too short to be a key"}
    end
    return {hmac_len = hmac_len, key = aes.expand(secret)}
end

-- Consumes a UDP payload that is not bare Totem.
function M.dissect(r, parent, packet, crypto)
    local bytes = r:peek()
    if #bytes < math.min(HEADER_LEN, r:left()) then
        r:range(r:left()) -- reports the truncation
    end
    local encrypted = not is_header(bytes)
    if encrypted and crypto.key then
        -- Each block decrypts on its own, so this also reveals the later packets of a batch.
        bytes = aes.decrypt_cbc(crypto.key, bytes)
    end
    if not is_header(bytes) then
        return opaque(r, parent, packet, crypto)
    end
    local stride = batch_stride(bytes) or r:left()
    for offset = 0, r:left() - 1, stride do
        local datagram = r:sub(math.min(stride, r:left()))
        local tree = datagram:subtree(parent, f.tree)
        local plain = bytes:sub(offset + 1, offset + stride)
        local body = encrypted and encrypted_packet(datagram, tree, plain, crypto.hmac_len) or
            authenticated_packet(datagram, tree, crypto.key and 0 or crypto.hmac_len)
        if not is_header(plain) and #plain >= HEADER_LEN then
            reader.malformed("No knet header at offset %d", offset)
        end
        clear_packet(body, tree, parent, packet)
    end
end

return M
