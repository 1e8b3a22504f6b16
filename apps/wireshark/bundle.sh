#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# bundle.sh MAIN.lua MODULE.lua...
#
# Prints the dissector as one file. Wireshark runs each file of a plugin folder by itself, and one
# file is easy to copy to the desktop on which a capture is read.
set -eu

main=$1
shift
echo "-- Wireshark dissector for Coronet and Corosync 3, generated from Coronet's apps/wireshark."
for module; do
	echo "package.preload['$(basename "$module" .lua)'] = function()"
	cat "$module"
	echo "end"
done
cat "$main"
