-- SPDX-License-Identifier: BSD-3-Clause
local unused = 1
