# What touches every packet: the ordering core, the transports, the poll loop, dispatch to the
# services, process groups.
subdir('totem')
subdir('detector')
subdir('transport')
subdir('core')
subdir('sync')
subdir('cpg')
