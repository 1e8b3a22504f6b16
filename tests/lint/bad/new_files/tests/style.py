# SPDX-License-Identifier: BSD-3-Clause
# Input of selftest.py: the lint for new files must refuse it.
import os
