# SPDX-License-Identifier: BSD-3-Clause
"""Checks the traces of chain_service.c and chain_client.c against a model of that service.

Each reply and answer has a hash of all writes before it, so the log is the only order that could
explain them. The history is linearizable if that order agrees with the clock, which all share.
"""

import collections

import harness  # noqa: F401
from checks import expect_safe as expect

Write = collections.namedtuple("Write", "index kind session request value time version",
                               defaults=[0])
PLAIN, REQUEST, END, TIMER = range(4)
CLOSED, EXPIRED = 1, 2


def parse(text):
    """[(word, numbers)] of the lines that no kill has cut."""
    lines = (line.split() for line in text.splitlines() if line.endswith(" ."))
    return [(words[0], tuple(map(int, words[1:-1]))) for words in lines]


def writes(trace):
    return [Write(*numbers) for word, numbers in trace if word == "write"]


class Model:
    """The group's log, from its replicas' traces, and all that follows from it."""

    def __init__(self, traces):
        by_index = {}
        for write in (write for trace in traces for write in writes(trace)):
            expect(by_index.setdefault(write.index, write) == write, f"replicas differ: {write}")
        self.log = sorted(by_index.values())
        self.hashes, self.ends, self.timers = {0: 0}, {}, {}
        self.requests = collections.defaultdict(list)
        self.replies = collections.defaultdict(list)
        self._hash = self._previous = 0
        for write in self.log:
            self._apply(write)

    def _apply(self, write):
        factor = 1000003 + 2 * write.version
        self._hash = ((self._hash + write.index) * factor + write.value) % 2**64
        self.hashes[write.index] = self._hash
        expect(write.session not in self.ends, f"applied after its session's end: {write}")
        if self._previous not in (0, write.session) and self._previous not in self.ends:
            self.replies[self._previous].append((write.index, 0, self._hash))
        if write.kind == REQUEST:
            self.requests[write.session].append(write)
            expect(write.request == len(self.requests[write.session]),
                   f"not applied once and in order: {write}")
            self.replies[write.session].append((write.index, write.request, self._hash))
            self._previous = write.session
            if write.request % 8 == 0:
                self.timers[write.index] = write.time + write.index % 200 * 10**6
        elif write.kind == END:
            self.ends[write.session] = write.value
        elif write.kind == TIMER:
            expect(write.value in self.timers, f"a timer fires twice, or was never set: {write}")
            expect(write.time >= self.timers.pop(write.value), f"a timer fires early: {write}")


class Client:
    """Checks the trace of one client over all its processes. Each method takes one kind of line.

    calls, returns: [(time, position)]. A write's position is its index, and a query's half more."""

    def __init__(self, model, trace):
        self.model, self.calls, self.returns = model, [], []
        self.sent, self.followed = {}, []
        self.session = self.n_read = self.n_done = self.replied = 0
        for word, numbers in trace:
            getattr(self, word)(*numbers)

    def open(self, session, submitted):
        if session != self.session:
            expect(not self.session or self.session in self.model.ends, "a session is lost")
            self.n_read = self.n_done = self.replied = 0
        expect(submitted >= self.n_done, f"session {session} resumes before a request that is done")
        # What an earlier process has sent beyond this number must never be applied.
        number = submitted + 1
        while self.sent.pop((session, number), None):
            number += 1
        self.session, self.n_sent, self.n_done = session, submitted, submitted
        self.serial, self.queries = None, collections.deque()

    def _index(self, number):
        requests = self.model.requests[self.session]
        expect(number <= len(requests), f"request {number} of session {self.session} is lost")
        return requests[number - 1].index if number else 0

    def submit(self, number, time):
        self.sent[self.session, number], self.n_sent = time, number

    def done(self, number, time):
        self.n_done += 1
        expect(number == self.n_done, f"request {number} of {self.session} is done out of order")
        self.returns.append((time, self._index(number)))
        expect(self.replied >= self._index(number), f"request {number} is done before its reply")

    def reply(self, serial, index, number, digest, time):
        """A process that resumes may begin with replies that the last one has had."""
        expect(serial == self.serial + 1 if self.serial else serial <= self.n_read + 1,
               f"reply {serial} of session {self.session} is out of order")
        expect(self.model.replies[self.session][serial - 1:serial] == [(index, number, digest)],
               f"reply {serial} of session {self.session} is wrong")
        self.serial, self.n_read, self.replied = serial, max(self.n_read, serial), index
        self.returns.append((time, index))

    def query(self, number, time):
        self.queries.append((number, time, self.n_sent))

    def answer(self, number, index, digest, time):
        expect(self.queries and self.queries[0][0] == number, f"answer {number} is out of order")
        _, asked, n_sent = self.queries.popleft()
        expect(self.model.hashes.get(index) == digest, f"no state at {index} gives that answer")
        expect(index >= self._index(n_sent), f"the answer at {index} lacks an own request")
        self.calls.append((asked, index + 0.5))
        self.returns.append((time, index + 0.5))

    def write(self, *fields):
        self.followed.append(Write(*fields))

    def idle(self, _connections):
        expect(self.n_done == self.n_sent, "a request was never reported as done")

    def closed(self, _time):
        expect(self.model.ends.get(self.session) == CLOSED, f"{self.session} was not closed")

    def expired(self, _time):
        expect(self.model.ends.get(self.session) == EXPIRED, f"{self.session} has not expired")


def check_order(calls, returns):
    """No call takes effect before something that had returned when it was made."""
    seen = 0
    for _, is_return, position in sorted([(time, False, at) for time, at in calls]
                                         + [(time, True, at) for time, at in returns]):
        expect(is_return or position >= seen, f"not linearizable: {position} follows {seen}")
        seen = max(seen, position) if is_return else seen


def check(model, traces):
    """Checks the clients' traces of a run that has come to rest. Returns its figures."""
    clients = [Client(model, trace) for trace in traces]
    sent = {key: value for client in clients for key, value in client.sent.items()}
    requests = [write for write in model.log if write.kind == REQUEST]
    for write in requests:
        expect(sent.get((write.session, write.request)) == write.value, f"nobody has sent {write}")
    queries = [call for client in clients for call in client.calls]
    check_order(queries + [(write.value, write.index) for write in requests],
                [event for client in clients for event in client.returns])
    expect(not model.timers, f"timers have not fired: {model.timers}")
    last = max(write.index for write in model.log if write.kind in (REQUEST, TIMER))
    followers = [client.followed for client in clients if client.followed]
    for log in followers:
        expect(log == model.log[:len(log)] and log[-1].index >= last, "a follower's log differs")
    words = collections.Counter(word for trace in traces for word, _ in trace)
    return (f"{len(requests)} requests, {len(queries)} queries, {words['reply']} replies, "
            f"{sum(write.kind == TIMER for write in model.log)} timers, {words['open']} connects, "
            f"{list(model.ends.values()).count(EXPIRED)} expired sessions, "
            f"{len(followers)} followers of {len(model.log)} writes")
