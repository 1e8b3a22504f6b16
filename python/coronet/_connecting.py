# SPDX-License-Identifier: BSD-3-Clause
"""A connect that its caller can give up, although the library's call cannot be cancelled."""

from __future__ import annotations

import concurrent.futures
import contextlib
import os
from concurrent.futures import Future

from ._errors import Closed, Error
from ._handle import Handle, Settings
from ._threads import in_thread

# The clean-ups of connects that were given up, and their sessions' names.
_abandoned: dict[Future[None], str | None] = {}
os.register_at_fork(after_in_child=_abandoned.clear)


class Connecting:
    """Connects in a thread. `future` gives the handle."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._is_abandoned = False
        # Such a connect could still take the name, or resume the session behind this one.
        self._earlier = [future for future, name in _abandoned.copy().items()
                         if name is not None and name == settings.name]
        self.future = in_thread(self._connect)

    def _connect(self) -> Handle:
        concurrent.futures.wait(self._earlier)
        if self._is_abandoned:
            raise Closed("the connect was given up")
        return Handle(self._settings)

    def abandon(self) -> None:
        """Nobody will use the handle. A new session is ended; a resumed one is left as it was."""
        def clean_up() -> None:
            with contextlib.suppress(Error):
                self.future.result().disconnect(keep_session=self._settings.resume)

        self._is_abandoned = True
        cleaning = in_thread(clean_up)
        _abandoned[cleaning] = self._settings.name
        cleaning.add_done_callback(lambda future: _abandoned.pop(future, None))
