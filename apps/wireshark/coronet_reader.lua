-- SPDX-License-Identifier: BSD-3-Clause
-- Field definitions, and the bounds-checked cursor through which every layer reads a packet.
--
-- A read that cannot be satisfied raises a table {kind, text}, which main.lua turns into expert
-- information. The kind is "malformed" if the packet was too short on the wire, and "truncated" if
-- only the capture is.

local M = {}

local SIZES = {uint8 = 1, uint16 = 2, uint32 = 4, uint64 = 8}

-- Creates the fields PREFIX.NAME from {NAME = {type, label, names = ..., bits = ..., hex = ...}}.
-- The type is a ProtoField constructor. `names` maps values to text, and `bits` lists flags as
-- {mask, name, label}. The entry `tree` of the result is PREFIX itself, for the layer's subtree.
function M.fields(prefix, label, specs)
    local fields = {tree = {proto = ProtoField.none(prefix, label), bits = {}}}
    for name, spec in pairs(specs) do
        local kind, abbrev = spec[1], prefix .. "." .. name
        local field = {size = SIZES[kind], bits = {}, flags = spec.bits}
        if field.size then
            local display = (spec.hex or spec.bits) and base.HEX or base.DEC
            field.proto = ProtoField[kind](abbrev, spec[2], display, spec.names)
        else
            field.proto = ProtoField[kind](abbrev, spec[2])
        end
        for i, flag in ipairs(spec.bits or {}) do
            field.bits[i] =
                ProtoField.bool(abbrev .. "." .. flag[2], flag[3], 8 * field.size, nil, flag[1])
        end
        fields[name] = field
    end
    return fields
end

-- The names of the flags that are set in a value of a field, each after a space.
function M.flag_names(field, value)
    local text = ""
    for _, flag in ipairs(field.flags) do
        if bit.band(value, flag[1]) ~= 0 then
            text = text .. " " .. flag[2]
        end
    end
    return text
end

-- Abandons the packet as malformed.
function M.malformed(format, ...)
    error({kind = "malformed", text = format:format(...)})
end

-- Abandons a packet that may be sound, but cannot be decoded with the current preferences.
function M.undecoded(text)
    error({kind = "undecoded", text = text})
end

-- Adds a value that is derived and has no bytes in the packet.
function M.derived(tree, field, value)
    return tree:add(field.proto, value):set_generated()
end

local Reader = {}
Reader.__index = Reader

-- A cursor at the start of a Tvb. Integers are big-endian until `little_endian` is set.
function M.new(tvb)
    return setmetatable({tvb = tvb, pos = 0, stop = tvb:reported_len()}, Reader)
end

-- A cursor on a string of reassembled or decrypted bytes, which get a tab in the bytes pane.
function M.of_string(bytes, title)
    if #bytes == 0 then
        M.malformed("%s is empty", title)
    end
    return M.new(ByteArray.new(bytes, true):tvb(title))
end

-- Bytes up to the end of this layer, captured or not.
function Reader:left()
    return self.stop - self.pos
end

-- Those of the remaining bytes that were captured, at most `limit`, as a string. Does not advance.
function Reader:peek(limit)
    local n = math.min(limit or math.huge, self:left(), self.tvb:len() - self.pos)
    return n > 0 and self.tvb:raw(self.pos, n) or ""
end

function Reader:skip(n)
    if n > self:left() then
        M.malformed("%d bytes are needed at offset %d, but %d are left", n, self.pos, self:left())
    end
    self.pos = self.pos + n
end

-- Consumes n bytes and returns a cursor that is confined to them.
function Reader:sub(n)
    local start = self.pos
    self:skip(n)
    return setmetatable(
        {tvb = self.tvb, pos = start, stop = self.pos, little_endian = self.little_endian}, Reader)
end

-- Consumes n bytes and returns their TvbRange.
function Reader:range(n)
    self:skip(n)
    if self.pos > self.tvb:len() then
        error({kind = "truncated", text = "The capture does not have the whole packet"})
    end
    return self.tvb(self.pos - n, n)
end

local function integer(range, little_endian)
    if range:len() == 8 then
        return little_endian and range:le_uint64() or range:uint64()
    end
    return little_endian and range:le_uint() or range:uint()
end

-- Consumes an integer of `size` bytes without showing it. One of 8 bytes is a UInt64.
function Reader:uint(size)
    return integer(self:range(size), self.little_endian)
end

-- Consumes an integer field and shows it. Returns its value and its tree item.
function Reader:add(tree, field)
    local range = self:range(field.size)
    local add = self.little_endian and tree.add_le or tree.add
    local item = add(tree, field.proto, range)
    for _, flag in ipairs(field.bits) do
        add(item, flag, range)
    end
    return integer(range, self.little_endian), item
end

-- Consumes and shows n integers of one field. Returns them as text, such as "[1 2 3]".
function Reader:add_list(tree, field, n)
    local values = {}
    for i = 1, n do
        values[i] = ("%d"):format((self:add(tree, field)))
    end
    return "[" .. table.concat(values, " ") .. "]"
end

-- Consumes and shows n bytes, by default all that are left, as a field of type bytes or string.
function Reader:add_bytes(tree, field, n)
    n = n or self:left()
    if n > 0 then
        tree:add(field.proto, self:range(n))
    end
end

-- Shows a value that was computed from the bytes consumed since the position `start`.
function Reader:add_since(start, tree, field, value)
    return tree:add(field.proto, self.tvb(start, self.pos - start), value)
end

-- Consumes and shows a ring id, in the form that the daemon logs. Returns that text.
function Reader:add_ring_id(tree, field)
    local start = self.pos
    local representative = self:uint(4)
    local text = ("%x.%s"):format(representative, self:uint(8):tohex():match("^0*(.+)$"))
    self:add_since(start, tree, field, text)
    return text
end

-- Adds a subtree that covers the next n bytes, by default all that are left. Does not advance.
function Reader:subtree(tree, field, n)
    n = math.min(n or math.huge, self:left(), self.tvb:len() - self.pos)
    return n > 0 and tree:add(field.proto, self.tvb(self.pos, n)) or tree:add(field.proto)
end

return M
