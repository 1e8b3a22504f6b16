# The Wireshark dissector. With the prefix /usr it lands in Wireshark's folder of Lua plugins.
custom_target('coronet.lua',
  input: ['main.lua', 'coronet_aes.lua', 'coronet_cpg.lua', 'coronet_detector.lua',
    'coronet_direct.lua', 'coronet_knet.lua', 'coronet_packet.lua', 'coronet_packing.lua',
    'coronet_progress.lua', 'coronet_reader.lua', 'coronet_services.lua', 'coronet_totem.lua'],
  output: 'coronet.lua',
  command: [find_program('bundle.sh'), '@INPUT@'],
  capture: true,
  install: true,
  install_dir: get_option('libdir') / 'wireshark' / 'plugins',
  install_mode: 'rw-r--r--')
