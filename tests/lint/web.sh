#!/bin/sh
# SPDX-License-Identifier: BSD-3-Clause
# Lints the JavaScript of the live page with ESLint, and checks its JSDoc types with TypeScript.
set -eu
cd "$(dirname "$0")/../../apps/coronet/serve/web"

for tool in eslint tsc; do
	command -v "$tool" >/dev/null || {
		echo "not installed: $tool"
		exit 77
	}
done
# A Node.js that is not Debian's does not look for Debian's modules.
export NODE_PATH=/usr/share/nodejs
eslint --format unix --max-warnings 0 .
tsc --project jsconfig.json
echo "web: no findings"
