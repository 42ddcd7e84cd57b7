// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.store.Appends;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/** Ignores the appends of a replayed event, because other children would receive their events as new. */
public final class ReplayedAppends {

    private ReplayedAppends() {}

    /**
     * Writes only the appends with an idempotency key, and counts the others for the rebuild's report.
     *
     * @param planner checks appends, and writes nothing
     * @param writer writes appends
     * @return the results in the order of the batch
     */
    public static <T> List<Appended> append(
            Appends<T> store,
            T tx,
            List<Append> batch,
            Function<List<Append>, AppendPlan> planner,
            Function<List<Append>, List<Appended>> writer) {
        List<Append> keyed = batch.stream().filter(one -> one.key().isPresent()).toList();
        if (keyed.size() == batch.size()) {
            return writer.apply(batch);
        }
        List<Append> others = batch.stream().filter(one -> one.key().isEmpty()).toList();
        Iterator<Appended> ignored = planner.apply(others).ignored().iterator();
        Iterator<Appended> written = (keyed.isEmpty() ? List.<Appended>of() : writer.apply(keyed)).iterator();
        HandlerCall.attachment().ifPresent(attachment -> store.countIgnored(tx, attachment, others.size()));
        return batch.stream()
                .map(one -> one.key().isPresent() ? written.next() : ignored.next())
                .toList();
    }
}
