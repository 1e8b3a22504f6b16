-- The only Lua is the Wireshark dissector, which runs on Lua 5.2 to 5.4.
std = "lua52"
max_line_length = 100
read_globals = {"ByteArray", "DissectorTable", "Pref", "Proto", "ProtoExpert", "ProtoField",
    "UInt64", "base", "bit", "expert"}
