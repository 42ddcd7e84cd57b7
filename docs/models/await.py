"""Every interleaving of somebody who waits for an event, the owner of the child elsewhere, and the step that applies it (the class Calls).

Who waits begins to wait, looks at the store, calls the owner if nothing is there yet, and looks again after each answer. The owner
watches first and answers the call then. A step is committed first, and answers who is watched for then.
The owner may defer the commit, but only if it has no watch, and a new watch makes a deferred commit due (CheckpointScheduler).
Claim: nobody waits for what has been applied while no call and no answer is on its way. No backstop takes part.
Each safeguard removed must leave somebody waiting. Run: python3 await.py
"""

BEGIN, LOOK, CALL, WAIT, SEEN = "begin", "look", "call", "wait", "seen"
APPLYING, COMMITTED, TOLD = "applying", "committed", "told"
DEFERRED, DUE = "deferred", "due"

# what can be removed
ANSWER, WATCH_FIRST, COMMIT_FIRST, WAIT_FIRST, OWN = "answer", "watch first", "commit first", "wait first", "own answers"
CHECK_WATCH, WATCH_ENDS_DEFERRAL = "check for a watch before deferring", "a watch ends the deferral"


def successors(state, without):
    waiter, woken, called, call, watching, answers, step, visible = state

    def by(**changed):
        now = dict(waiter=waiter, woken=woken, called=called, call=call, watching=watching, answers=answers, step=step, visible=visible)
        now.update(changed)
        if changed.get("watching") and step == DEFERRED and without != WATCH_ENDS_DEFERRAL:
            now["step"] = DUE
        return tuple(now.values())

    if waiter == BEGIN:                       # from here on an answer ends the wait, also while it looks
        yield by(waiter=LOOK, woken=False)
    elif waiter == LOOK:                      # one snapshot
        yield by(waiter=SEEN if visible else CALL)
    elif waiter == CALL:                      # the first time
        yield by(waiter=WAIT, called=True, call=call if called else "sent", woken=woken and without != WAIT_FIRST)
    elif waiter == WAIT and woken:
        yield by(waiter=BEGIN)

    if call == "sent":                        # the owner hears the call
        if without == WATCH_FIRST:
            yield by(call="heard", answers=answers + 1)
        else:
            yield by(call="heard", watching=True)
    elif call == "heard":
        if without == WATCH_FIRST:
            yield by(call="", watching=True)
        else:
            yield by(call="", answers=answers + (without != ANSWER))

    if answers:                               # an answer arrives, also with its sender
        own = watching and without == OWN
        yield by(answers=answers - 1 + own, watching=watching and not own, woken=woken or waiter in (LOOK, CALL, WAIT))

    if step == APPLYING and (not watching or without == CHECK_WATCH):
        yield by(step=DEFERRED)               # the interval is a backstop, so it never ends here

    if step in (APPLYING, DUE):               # the step is committed, and then looks who is watched for
        if without == COMMIT_FIRST:
            yield by(step=COMMITTED, answers=answers + watching, watching=False)
        else:
            yield by(step=COMMITTED, visible=True)
    elif step == COMMITTED:
        if without == COMMIT_FIRST:
            yield by(step=TOLD, visible=True)
        else:
            yield by(step=TOLD, answers=answers + watching, watching=False)


def in_vain(without=None):
    first = (BEGIN, False, False, "", False, 0, APPLYING, False)
    todo, seen = [first], {first}
    while todo:
        state = todo.pop()
        waiter, woken, _, call, _, answers, step, _ = state
        if waiter == WAIT and not woken and not call and not answers and step in (TOLD, DEFERRED):
            return state, len(seen)
        for nxt in successors(state, without):
            if nxt not in seen:
                seen.add(nxt)
                todo.append(nxt)
    return None, len(seen)


if __name__ == "__main__":
    lost, states = in_vain()
    print(f"{states} states, waits in vain: {lost}")
    assert lost is None
    for without in (ANSWER, WATCH_FIRST, COMMIT_FIRST, WAIT_FIRST, OWN, CHECK_WATCH, WATCH_ENDS_DEFERRAL):
        lost, _ = in_vain(without)
        print(f"without '{without}': {'somebody waits in vain' if lost else 'nothing found'}")
        assert lost
