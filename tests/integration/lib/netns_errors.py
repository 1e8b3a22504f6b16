# SPDX-License-Identifier: BSD-3-Clause
"""The exceptions of a cluster in network namespaces."""

from checks import NotRun, Unsafe


class NetnsError(Exception):
    """A node could not be set up, or a daemon did not do what was asked of it."""


class Crashed(NetnsError, Unsafe):
    """A daemon has ended that nobody ended, or a sanitizer has found a fault in it."""


class NotInstalled(NetnsError, NotRun):
    """The host lacks a program or a library."""
