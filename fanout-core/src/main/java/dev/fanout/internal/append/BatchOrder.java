// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.OrderedBatches;
import dev.fanout.internal.store.Store;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/** Passes a batch to a store in the caller's order, or sorted by entity if the store locks in list order. */
public final class BatchOrder {

    private BatchOrder() {}

    /** Appends the batch, and returns the results in the caller's order. */
    public static <T> List<Result> append(Store<T> store, T tx, List<EntityAppend> batch) {
        if (batch.size() == 1 || store.extension(OrderedBatches.class).isPresent()) {
            return store.appends().append(tx, batch);
        }
        List<Integer> order = IntStream.range(0, batch.size())
                .boxed()
                .sorted(Comparator.comparing(i -> batch.get(i).entity()))
                .toList();
        List<Result> sorted =
                store.appends().append(tx, order.stream().map(batch::get).toList());
        Result[] results = new Result[batch.size()];
        for (int i = 0; i < results.length; i++) {
            results[order.get(i)] = sorted.get(i);
        }
        return List.of(results);
    }
}
