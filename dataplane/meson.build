# What touches every packet: the ordering core, the transports, the poll loop.
subdir('totem')
subdir('detector')
subdir('transport')
subdir('core')
