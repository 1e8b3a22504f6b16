# SPDX-License-Identifier: BSD-3-Clause
"""The rings of Corosync and Coronet over knet that the long forms go through: both mixes, in the
clear and with nss and openssl, on one link and on two."""

import itertools

import netns
from mixed_ring import MIXES

FORMS = (*(netns.Knet(links, crypto) for links in (1, 2) for crypto in (None, "nss", "openssl")),
         netns.Knet(2, "openssl", "active"), netns.Knet(2, "nss", "rr"))
RINGS = tuple(itertools.product(FORMS, MIXES.values()))
