# SPDX-License-Identifier: BSD-3-Clause
"""Takes its fixtures from two scripts."""
import os, test_lender
from test_other import Ring
import fixture
