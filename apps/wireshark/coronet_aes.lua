-- SPDX-License-Identifier: BSD-3-Clause
-- AES-CBC decryption (FIPS 197, the equivalent inverse cipher), because the Lua of Wireshark 4.0
-- and 4.4 has no ciphers. It is for reading captures only: it does not run in constant time.
-- Arrays of bytes count from 0, as in the standard.

local M = {}

local bxor = bit.bxor

-- Multiplication in GF(2^8), by logarithms to the base 3.
local EXP, LOG = {[0] = 1}, {0}
for i = 1, 254 do
    local x = EXP[i - 1]
    EXP[i] = bxor(x, x * 2, x >= 128 and 0x11b or 0)
    LOG[EXP[i]] = i
end

local function multiply(a, b)
    return a == 0 and 0 or EXP[(LOG[a] + LOG[b]) % 255]
end

local SBOX, INV_SBOX = {}, {}
for x = 0, 255 do
    local inverse = x == 0 and 0 or EXP[(255 - LOG[x]) % 255]
    local spread = bxor(inverse, inverse * 2, inverse * 4, inverse * 8, inverse * 16)
    SBOX[x] = bxor(spread % 256, bit.rshift(spread, 8), 0x63)
    INV_SBOX[SBOX[x]] = x
end

-- Tn[x]: the column, as a word, that InvSubBytes and InvMixColumns make of x in row n.
local T0, T1, T2, T3 = {}, {}, {}, {}
for x = 0, 255 do
    local y = INV_SBOX[x]
    T0[x] = bit.bor(bit.lshift(multiply(y, 14), 24), bit.lshift(multiply(y, 9), 16),
        bit.lshift(multiply(y, 13), 8), multiply(y, 11))
    T1[x], T2[x], T3[x] = bit.ror(T0[x], 8), bit.ror(T0[x], 16), bit.ror(T0[x], 24)
end

-- Expands a string of 16, 24 or 32 bytes into the key that decrypt_cbc() takes.
function M.expand(secret)
    local size = #secret
    local key = {bytes = {}, mixed = {}, rounds = math.floor(size / 4) + 6}
    local w, rcon = key.bytes, 1
    for i = 0, size - 1 do
        w[i] = secret:byte(i + 1)
    end
    for i = size, 16 * key.rounds + 15, 4 do
        local word = {w[i - 4], w[i - 3], w[i - 2], w[i - 1]}
        if i % size == 0 then
            word = {bxor(SBOX[word[2]], rcon), SBOX[word[3]], SBOX[word[4]], SBOX[word[1]]}
            rcon = multiply(rcon, 2)
        elseif size == 32 and i % size == 16 then
            word = {SBOX[word[1]], SBOX[word[2]], SBOX[word[3]], SBOX[word[4]]}
        end
        for j = 0, 3 do
            w[i + j] = bxor(w[i + j - size], word[j + 1])
        end
    end
    for i = 16, 16 * key.rounds - 1, 4 do
        key.mixed[i] =
            bxor(T0[SBOX[w[i]]], T1[SBOX[w[i + 1]]], T2[SBOX[w[i + 2]]], T3[SBOX[w[i + 3]]])
    end
    return key
end

-- Decrypts the block that follows the first `offset` bytes, chained to the block before it.
local function decrypt_block(key, data, offset)
    local state, next_state = {}, {}
    for i = 0, 15 do
        state[i] = bxor(data:byte(offset + i + 1), key.bytes[16 * key.rounds + i])
    end
    for round = key.rounds - 1, 1, -1 do
        for i = 0, 12, 4 do
            local word = bxor(T0[state[i]], T1[state[(i + 13) % 16]], T2[state[(i + 10) % 16]],
                T3[state[(i + 7) % 16]], key.mixed[16 * round + i])
            for row = 3, 0, -1 do
                local byte = word % 256
                next_state[i + row], word = byte, (word - byte) / 256
            end
        end
        state, next_state = next_state, state
    end
    local plain = {}
    for i = 0, 15 do
        local shifted = state[(i - 4 * (i % 4)) % 16]
        plain[i + 1] = bxor(INV_SBOX[shifted], key.bytes[i], data:byte(offset + i - 15))
    end
    return string.char(table.unpack(plain))
end

-- Decrypts a string that begins with the IV. Bytes after the last whole block are ignored.
function M.decrypt_cbc(key, data)
    local blocks = {}
    for offset = 16, #data - 16, 16 do
        blocks[#blocks + 1] = decrypt_block(key, data, offset)
    end
    return table.concat(blocks)
end

return M
