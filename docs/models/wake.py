"""Every interleaving of N appends and one relay: who may skip its NOTIFY, how the relay falls asleep (the class PollScheduler).

Awake, the relay asks for the lock and polls by itself. To sleep it lets go of the lock, draws a transaction id (the horizon), and
stays drowsy until a look's own snapshot, which shows nothing, shows all transactions below the horizon ended. Asleep, a signal
brings a look: rows are published without the lock and the relay sleeps on; when publishing takes much of its time it is awake.
Any poll that finds rows may wake it, and an awake relay may wait for any time between polls, which covers a linger (see linger.py).
A notification arrives some time after its commit; the relay ignores it if its last snapshot showed that transaction ended.
Claim: the relay is never asleep, with no signal, while a committed row is unpublished. No backstop takes part.
Each safeguard removed must leave a row behind.

The second model follows publications to one reader on another node. A publication sends one notification. A relay of 0.11 names in
it every stream that it wrote, including copies, or no stream if the list is too long. An older relay names none, and an older node
ignores the names. The LISTEN connection may be lost once, with the notifications on their way.
Claims: a reader never waits, with no signal, behind the end of its log; and named notifications wake no reader of another stream
on a node of 0.11. No poll takes part. Each safeguard removed must leave a reader behind. Run: python3 wake.py
"""

from itertools import product

START, INSERTED, SILENT, NOTIFYING, COMMITTED, SENT = range(6)  # SENT: committed, and the notification has not arrived
AWAKE, RELEASED, DROWSY, ASLEEP = "awake", "released", "drowsy", "asleep"

# what can be removed
WAIT, RELEASE_FIRST, OWN_ID, ID_FIRST, SIGNAL_KEPT, HELD = "wait", "release first", "own id", "id first", "signal kept", "held"
XMIN = "xmin"


def successors(state, without):
    appends, xids, next_xid, relay, lock, horizon, published, signal, look, ended = state

    def by(**changed):
        now = dict(appends=appends, xids=xids, next_xid=next_xid, relay=relay, lock=lock, horizon=horizon, published=published,
                   signal=signal, look=look, ended=ended)
        now.update(changed)
        return tuple(now.values())

    def put(items, i, item):
        return items[:i] + (item,) + items[i + 1:]

    for i, at in enumerate(appends):
        if at == START:                       # inserts: has a transaction id from here on
            given = next_xid if without != ID_FIRST else 0
            yield by(appends=put(appends, i, INSERTED), xids=put(xids, i, given), next_xid=next_xid + bool(given))
        elif at == INSERTED:                  # tries the lock shared: refused = relay awake = no NOTIFY
            yield by(appends=put(appends, i, SILENT if lock else NOTIFYING))
        elif at in (SILENT, NOTIFYING):       # commits: visible, and the notification goes out
            given = xids[i] or next_xid
            yield by(appends=put(appends, i, SENT if at == NOTIFYING else COMMITTED), xids=put(xids, i, given),
                     next_xid=next_xid + (not xids[i]))
        elif at == SENT:                      # the notification arrives with its transaction id
            yield by(appends=put(appends, i, COMMITTED), signal=signal or xids[i] >= ended)

    visible = frozenset(i for i, at in enumerate(appends) if at in (COMMITTED, SENT))
    running = min((x for x, at in zip(xids, appends) if at in (INSERTED, SILENT, NOTIFYING) and x), default=next_xid)
    xmax = 1 + max((x for x, at in zip(xids, appends) if at in (COMMITTED, SENT)), default=0)

    if lock == "dead node's":                 # the server learns at last that the node is gone
        yield by(lock="")
    if relay == AWAKE and not lock:           # the listener takes the lock for the relay, when it can
        yield by(lock="ours", horizon=next_xid)
    if relay == RELEASED:
        drawn = {WAIT: 0, RELEASE_FIRST: horizon, OWN_ID: xmax}.get(without, next_xid)
        yield by(relay=DROWSY, horizon=drawn, next_xid=next_xid + (without not in (WAIT, RELEASE_FIRST, OWN_ID)))
    elif look is None and (relay != ASLEEP or signal):  # one snapshot; what it shows is published
        yield by(published=visible, look=(bool(visible - published), running), ended=xmax if without == XMIN else running,
                 signal=signal and without == SIGNAL_KEPT)
    elif look is not None:                    # what the relay makes of the look, any time later
        signal = signal and without != SIGNAL_KEPT
        rows, lowest = look
        yield by(look=None, signal=signal)    # goes on as it is: too soon to sleep, or little load
        if rows:
            yield by(look=None, signal=signal, relay=AWAKE)
        elif relay == AWAKE and (lock == "ours" or (lock and without == HELD)):
            yield by(look=None, signal=signal, relay=RELEASED, lock="" if lock == "ours" else lock)
        elif relay == DROWSY and lowest >= horizon:
            yield by(look=None, signal=signal, relay=ASLEEP)


def forgotten(n, lock="", without=None):
    first = ((START,) * n, (0,) * n, 1, AWAKE, lock, 0, frozenset(), False, None, 0)
    todo, seen = [first], {first}
    while todo:
        state = todo.pop()
        appends, _, _, relay, _, _, published, signal, look, ended = state
        if relay == ASLEEP and look is None and not signal and SENT not in appends and appends.count(COMMITTED) > len(published):
            return state, len(seen)
        for nxt in successors(state, without):
            if nxt not in seen:
                seen.add(nxt)
                todo.append(nxt)
    return None, len(seen)


OLD, NEW = "0.10", "0.11"
STREAMS = "abcq"                              # c includes a, and q is quiet
COPIED_TO = {"a": "c"}
BATCHES = ("a", "b", "ba")                    # the streams of a publication's outbox rows
LONGEST = 2                                   # the names that fit into a payload

# what can be removed
EVERY_ROW, COPIES, ALL_OR_NONE, UNNAMED, RECONNECT, SIGNAL_FIRST = (
    "every row", "copies", "all names or none", "unnamed wakes all", "reconnect wakes all", "signal cleared first")


def written(batch):
    return set(batch) | {COPIED_TO[stream] for stream in batch if stream in COPIED_TO}


def payload(relay, batch, without):
    rows = batch[:1] if without == EVERY_ROW else batch
    names = "".join(sorted(set(rows) if without == COPIES else written(rows)))
    if relay == OLD:
        return ""
    return names[:LONGEST] if len(names) <= LONGEST or without == ALL_OR_NONE else ""


def wakes(node, stream, names, without):
    return node == OLD or stream in names or (not names and without != UNNAMED)


def reader_successors(state, node, stream, without):
    left, head, sent, connection, signal, read, position = state
    if left:                                  # any relay commits a publication; only a listening node is notified
        for relay, batch in product((OLD, NEW), BATCHES):
            notified = sent if connection == "lost" else sent + (payload(relay, batch, without),)
            yield left - 1, head + (stream in written(batch)), notified, connection, signal, read, position
    if sent:
        yield left, head, sent[1:], connection, signal or wakes(node, stream, sent[0], without), read, position
    if connection == "first":
        yield left, head, (), "lost", signal, read, position
    elif connection == "lost":
        yield left, head, sent, "second", signal or without != RECONNECT, read, position
    if read is not None:                      # the query returns, any time after its snapshot
        yield left, head, sent, connection, signal and without != SIGNAL_FIRST, None, read
    elif signal:
        yield left, head, sent, connection, without == SIGNAL_FIRST, head, position


def left_behind(node, stream, without=None, publications=3):
    first = (publications, 0, (), "first", False, None, 0)
    todo, seen = [first], {first}
    while todo:
        state = todo.pop()
        _, head, sent, connection, signal, read, position = state
        if position < head and not sent and connection != "lost" and not signal and read is None:
            return state, len(seen)
        for nxt in reader_successors(state, node, stream, without):
            if nxt not in seen:
                seen.add(nxt)
                todo.append(nxt)
    return None, len(seen)


def check_readers():
    for node, stream in product((OLD, NEW), STREAMS):
        behind, states = left_behind(node, stream)
        print(f"a reader of {stream} on {node}: {states} states, left behind: {behind}")
        assert behind is None
    for batch, stream in product(BATCHES, STREAMS):
        if len(written(batch)) <= LONGEST:
            assert wakes(NEW, stream, payload(NEW, batch, None), None) == (stream in written(batch))
    for without in (EVERY_ROW, COPIES, ALL_OR_NONE, UNNAMED, RECONNECT, SIGNAL_FIRST):
        behind = any(left_behind(NEW, stream, without)[0] for stream in STREAMS)
        print(f"without '{without}': {'a reader is left behind' if behind else 'nothing found'}")
        assert behind


if __name__ == "__main__":
    check_readers()
    for n in (1, 2, 3):
        for lock in ("", "dead node's"):
            lost, states = forgotten(n, lock)
            print(f"{n} append(s){', the lock with a dead node' if lock else ''}: {states} states, forgotten row: {lost}")
            assert lost is None
    for without in (WAIT, RELEASE_FIRST, OWN_ID, ID_FIRST, SIGNAL_KEPT, HELD, XMIN):
        lost = next((lost for n in (1, 2, 3) for lost, _ in [forgotten(n, "dead node's" if without == HELD else "", without)] if lost),
                    None)
        print(f"without '{without}': {'a row is forgotten' if lost else 'nothing found'}")
        assert lost
