// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Deletes expired log records in batches. Each deletion is one round trip that ends with the lease check. */
public final class PostgresRetention implements Retention {

    /** How many queue delivery rows a batch deletes per record, on average. Later batches delete the rest. */
    private static final int DELIVERIES_PER_RECORD = 64;

    private final StoreContext storeContext;
    private final PipelinedTransactions transactions;

    public PostgresRetention(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.transactions = new PipelinedTransactions(storeContext);
    }

    @Override
    public Instant now() {
        return storeContext.call(
                "reading the clock",
                "log/read-clock",
                call -> Instant.EPOCH.plus(call.results().number(), ChronoUnit.MICROS));
    }

    @Override
    public Batch remove(Lease lease, StreamPartition partition, long from, Instant before, int limit) {
        List<String> names =
                List.of("log/await-attaching", "log/remove-records", "log/prune-delivered", "log/assert-lease");
        return transactions.call("removing old records", lease, names, call -> {
            // await-attaching
            call.set("stream", partition.stream())
                    // remove-records
                    .set("first_partition", partition.partition())
                    .set("end_partition", partition.partition() + 1)
                    .set("stream", partition.stream())
                    .set("partition", partition.partition())
                    .set("from_position", from)
                    .set("before_micros", ChronoUnit.MICROS.between(Instant.EPOCH, before))
                    .set("limit", limit)
                    // prune-delivered
                    .set("stream", partition.stream())
                    .set("partition", partition.partition())
                    .set("keep_from", from)
                    .set("limit", limit * DELIVERIES_PER_RECORD)
                    // assert-lease
                    .addLease(lease);
            return call.results().skip(1).one(row -> new Batch(row.getLong(1), row.getLong(2)));
        });
    }

    @Override
    public void storeDropBehind(Map<Integer, Boolean> declared) {
        storeContext.call("storing dropBehind", "log/store-drop-behind", call -> {
            call.setInts("attachments", declared.keySet(), no -> no)
                    .setInts(
                            "dropping",
                            declared.keySet().stream().filter(declared::get).toList(),
                            no -> no);
            return call.execute();
        });
    }

    @Override
    public Set<Integer> dropping() {
        return storeContext.call(
                "reading the children that drop records",
                "log/read-dropping",
                call -> Set.copyOf(call.query(row -> row.getInt(1))));
    }

    @Override
    public List<Holder> holders(int stream, Instant before) {
        return storeContext.call("reading the children that hold records", "log/read-holders", call -> {
            call.set("first_partition", 0)
                    .set("end_partition", Integer.MAX_VALUE)
                    .set("stream", stream)
                    .set("before_micros", ChronoUnit.MICROS.between(Instant.EPOCH, before));
            return call.query(row -> new Holder(row.getInt(1), row.getString(2), row.getString(3), row.getLong(4)));
        });
    }
}
