"""Checks every interleaving of appends, callers in awaitApplied and a relay that lingers (RelaySignals, PollPlanner).

A lingering relay is awake, so wake.py covers its rows: the timer that ends the linger causes a poll. This model has no timer.
After its commit, a caller requests a flush, directly or by a notification that arrives later. It sets a flag, and then wakes the
relay unless the relay sleeps. A poll clears the flag before its snapshot. After a poll, the relay publishes its new state and then
checks the flag. An event for a child stream passes the outbox twice, so its caller also suspends the linger.
Claim: the relay never waits for the timer while the row of a caller that has requested a flush is unpublished.
Each safeguard removed must leave a caller waiting. Run: python3 linger.py
"""

from collections import namedtuple

OPEN, COMMITTED, FLAGGED, WAITING = range(4)  # a caller
INVISIBLE, IN_OUTBOX, FORWARDING, FORWARDED, PUBLISHED = range(5)  # its row
IDLE, STARTED, POLLED, ENTERED = range(4)  # the relay's step

CLEAR_FIRST, FLAG_FIRST, RECHECK, WAKE, SUSPEND = SAFEGUARDS = (
    "clear the flag before the snapshot", "set the flag before reading the state", "check the flag after a poll",
    "wake the relay", "suspend the linger for a child stream")

State = namedtuple("State", "callers rows step lingering flag woken suspended")


def put(items, i, item):
    return items[:i] + (item,) + items[i + 1:]


def successors(s, forwards, without):
    for i, caller in enumerate(s.callers):
        moved = s._replace(callers=put(s.callers, i, caller + 1))
        if caller == OPEN:
            yield moved._replace(rows=put(s.rows, i, IN_OUTBOX))
        elif caller != WAITING and (caller == COMMITTED) == (without != FLAG_FIRST):
            yield moved._replace(flag=True, suspended=forwards and without != SUSPEND)
        elif caller != WAITING:
            yield moved._replace(woken=s.woken or (s.lingering and without != WAKE))
        if s.rows[i] == FORWARDING:
            yield s._replace(rows=put(s.rows, i, FORWARDED))

    if s.step == IDLE:
        if not s.lingering or s.suspended or (s.woken and s.flag):  # wake.py shows that a sleeping relay is notified
            yield s._replace(step=STARTED, woken=False, flag=s.flag and without == CLEAR_FIRST)
        elif s.woken:
            yield s._replace(woken=False)
    elif s.step == STARTED:
        after = {IN_OUTBOX: FORWARDING if forwards else PUBLISHED, FORWARDED: PUBLISHED}
        yield s._replace(step=POLLED, rows=tuple(after.get(row, row) for row in s.rows))
    elif s.step == POLLED:
        for lingering in (False, True):
            yield s._replace(step=ENTERED, lingering=lingering, flag=s.flag and without != CLEAR_FIRST)
    else:
        yield s._replace(step=IDLE, woken=s.woken or (s.flag and without != RECHECK))


def stranded(n, forwards, without=None):
    first = State((OPEN,) * n, (INVISIBLE,) * n, IDLE, False, False, False, False)
    todo, seen = [first], {first}
    while todo:
        state = todo.pop()
        following = set(successors(state, forwards, without))
        if not following and set(state.rows) != {PUBLISHED}:
            return state, len(seen)
        todo += following - seen
        seen |= following
    return None, len(seen)


if __name__ == "__main__":
    cases = [(n, forwards) for n in (1, 2, 3) for forwards in (False, True)]
    for n, forwards in cases:
        found, states = stranded(n, forwards)
        print(f"{n} caller(s){', a child stream' if forwards else ''}: {states} states, waits for the timer: {found}")
        assert found is None
    for without in SAFEGUARDS:
        found = any(stranded(n, forwards, without)[0] for n, forwards in cases)
        print(f"without '{without}': {'a caller waits for the timer' if found else 'nothing found'}")
        assert found
