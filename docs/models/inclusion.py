"""Every interleaving of appends, a relay, the activation of included streams and the start of a backfill (the interface Inclusions).

Stream S includes sources. The relay publishes one outbox row at a time, and copies it into S by the sources that it read when it
took its lease. Of an event's rows it copies that of the first source, and none if the event also has a row for S.
An activation fences the relay, and notes the highest committed seq as the boundary. A backfill skips the records up to the
boundary. It replays the committed events of S and its sources, except an entity's versions from its first one in transit.
The cursor delivers the rest.
Claim: the child receives every event exactly once, and each entity's in order.
Move: a child of A moves to its own stream, which includes A and B. The move fences the relay, and copies A's unread records at the
same positions. The former owner reads on in A's log until it stops. The next owner rewinds once to A's head at the move.
Claim: the child applies every event of A, and of B since the move, exactly once and each entity's in order.
Each safeguard removed must lose or repeat an event. Run: python3 inclusion.py
"""

IDLE, OPEN, DONE = range(3)


def run(events, sources="AB", fence=True, first_source=True, skip=True, sees_copies=True):
    def is_copied(route, source, included):
        before = included[:included.find(source)] if first_source else ""
        return source in included and not set(route) & set("S" + before)

    # appends: (phase, seq); outbox: (seq, event, stream); log of S; included; the relay's copy of it; boundary; (replayed, cursor)
    first = (((IDLE, 0),) * len(events), (), (), "", "", 0, None)
    todo, seen = [first], {first}
    while todo:
        txs, outbox, log, included, cached, boundary, backfill = state = todo.pop()

        def changed(**new):
            names = ("txs", "outbox", "log", "included", "cached", "boundary", "backfill")
            return tuple(new.get(name, old) for name, old in zip(names, state))

        out = []
        for i, (phase, seq) in enumerate(txs):
            if phase == IDLE and all(txs[j][0] == DONE for j in range(i) if events[j][0] == events[i][0]):
                out.append(changed(txs=txs[:i] + ((OPEN, 1 + max(t[1] for t in txs)),) + txs[i + 1:]))
            elif phase == OPEN:
                rows = outbox + tuple((seq, i, stream) for stream in events[i][1])
                out.append(changed(txs=txs[:i] + ((DONE, seq),) + txs[i + 1:], outbox=tuple(sorted(rows, key=lambda r: r[0]))))
        if outbox:
            _, i, stream = outbox[0]
            reaches = stream == "S" or is_copied(events[i][1], stream, cached)
            out.append(changed(outbox=outbox[1:], log=log + (i,) * reaches))
        if cached != included:
            out.append(changed(cached=included))  # a new lease
        if included != sources:
            more = sources[:len(included) + 1]
            highest = max([0] + [seq for phase, seq in txs if phase == DONE])
            out.append(changed(included=more, cached=more if fence else cached, boundary=highest))
        elif backfill is None:
            cursor = max([0] + [at + 1 for at, i in enumerate(log) if skip and txs[i][1] <= boundary])
            transit = set(log[cursor:]) | {
                i for _, i, s in outbox if s == "S" or sees_copies and is_copied(events[i][1], s, included)}
            replayed = [i for i, (phase, _) in enumerate(txs)
                        if phase == DONE and not any(j <= i and events[j][0] == events[i][0] for j in transit)]
            out.append(changed(backfill=(tuple(sorted(replayed, key=lambda i: txs[i][1])), cursor)))

        if not out:
            received = backfill[0] + log[backfill[1]:]
            by_entity = sorted(received, key=lambda i: events[i][0])
            if by_entity != sorted(range(len(events)), key=lambda i: events[i][0]):
                return f"received {received} of {events}", len(seen)
        for nxt in out:
            if nxt not in seen:
                seen.add(nxt)
                todo.append(nxt)
    return None, len(seen)


def run_move(events, fence=True, rewind=True, gates=True, former_first=True):
    rows = tuple((i, stream) for i, (_, route) in enumerate(events) for stream in route)
    order = "AB" if former_first else "BA"
    # rows published; the logs of A and of the own stream; A's head and the rows published at the move; whether the relay copies;
    # whether the former owner runs; cursor; applied events. An owner that is killed only stops, because a checkpoint is atomic.
    names = ("published", "log", "own", "move", "copies", "former", "cursor", "applied")
    first = (0, (), None, None, False, True, 0, ())
    todo, seen = [first], {first}
    while todo:
        published, log, own, move, copies, former, cursor, applied = state = todo.pop()

        def changed(**new):
            return tuple(new.get(name, old) for name, old in zip(names, state))

        out = []
        if published < len(rows):
            i, stream = rows[published]
            is_copied = copies and stream == next(s for s in order if s in events[i][1])
            out.append(changed(published=published + 1, log=log + (i,) * (stream == "A"), own=own + (i,) if is_copied else own))
        if move is None:
            out.append(changed(own=log, move=(len(log), published), copies=fence))
        elif not copies:
            out.append(changed(copies=True))  # a new lease
        if move is not None and former:
            out.append(changed(former=False, cursor=min(cursor, move[0]) if rewind else cursor))
        read = log if former else own
        if cursor < len(read):
            i = read[cursor]
            is_gated = gates and any(j >= i and events[j][0] == events[i][0] for j in applied)
            out.append(changed(cursor=cursor + 1, applied=applied + (i,) * (not is_gated)))
        if not out:
            required = {i for at, (i, stream) in enumerate(rows) if stream == "A" or at >= move[1]}
            in_order = sorted(applied, key=lambda i: events[i][0]) == sorted(set(applied), key=lambda i: (events[i][0], i))
            if not in_order or not required <= set(applied) or len(set(own)) < len(own):
                return f"applied {applied} of {events} from the log {own}", len(seen)
        for nxt in out:
            if nxt not in seen:
                seen.add(nxt)
                todo.append(nxt)
    return None, len(seen)


MOVES = ((("X", "A"), ("Y", "B"), ("X", "A"), ("Y", "B"), ("Z", "A")),
         (("X", "AB"), ("Y", "B"), ("X", "BA"), ("Z", "A")))

CASES = ((("X", "A"), ("Y", "B"), ("X", "A"), ("Y", "B")),
         (("X", "AB"), ("X", "BA"), ("Y", "A")),
         (("X", "A"), ("X", "B"), ("Y", "SA")),
         (("X", "S"), ("X", "A"), ("Y", "AS")),
         (("X", "AS"), ("X", "B"), ("X", "S")))

if __name__ == "__main__":
    for case in CASES:
        bad, states = run(case)
        print(f"{case}: {states} states, {bad or 'all events once, in order'}")
        assert bad is None
    for name, wrong in (("the relay is not fenced", dict(fence=False)),
                        ("every source's row is copied", dict(first_source=False)),
                        ("records before the boundary stay in transit", dict(skip=False)),
                        ("rows that will be copied are not in transit", dict(sees_copies=False))):
        found = next((bad for case in CASES for bad in [run(case, **wrong)[0]] if bad), None)
        print(f"{name}: {found}")
        assert found
    for case in MOVES:
        bad, states = run_move(case)
        print(f"move {case}: {states} states, {bad or 'all events once, in order'}")
        assert bad is None
    for name, wrong in (("the move does not fence the relay", dict(fence=False)),
                        ("the next owner does not rewind", dict(rewind=False)),
                        ("no gates drop the repeated records", dict(gates=False)),
                        ("the former stream is not the first source", dict(former_first=False))):
        found = next((bad for case in MOVES for bad in [run_move(case, **wrong)[0]] if bad), None)
        print(f"{name}: {found}")
        assert found
