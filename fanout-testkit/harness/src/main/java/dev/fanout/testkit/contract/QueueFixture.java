// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.Queues.Item;
import dev.fanout.internal.store.Queues.Registration;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;

/** Fixture with a queue on the assets stream. Tests enqueue items directly. */
abstract class QueueFixture<T> extends StoreFixture<T> {

    static final String QUEUE = "jobs";
    static final String TENANT = EntityRef.DEFAULT_TENANT;
    static final Duration MINUTE = Duration.ofMinutes(1);

    /** Expires before the next statement runs. */
    static final Duration AT_ONCE = Duration.ofNanos(1_000);

    static final int ATTEMPTS = 2;
    static final Holding FAILED = new Holding(false, Duration.ZERO, true, ATTEMPTS, "broken");

    Claims claims;
    Attachment queue;
    Lease lease;
    Lease relay;

    /** Publishes nine events: versions 1 to 3 of the entities a, b and c, interleaved. */
    @BeforeEach
    void attachAndPublish() throws Exception {
        claims = store.claims();
        store.attachments().attach(StoreRecords.child(QUEUE, "assets", "QUEUE", true, "00000000000000c1"));
        queue = store.leases().survey().layout().attachment(QUEUE).orElseThrow();
        for (int i = 0; i < 3; i++) {
            for (String id : List.of("a", "b", "c")) {
                appended(AppendBuilder.to(id).event(route(assets(0))));
            }
        }
        relay = takeLane();
        placed(new PollBuilder(relay));
        lease = take("child/jobs/0");
    }

    /** Registers an instance, enqueues all events for it and returns the number of its instance queue. */
    final long registerAndEnqueue(InstanceSpec spec) {
        return registerAndEnqueue(spec, read(assets(0)));
    }

    final long registerAndEnqueue(InstanceSpec spec, List<LogRecord> records) {
        store.queues().register(QUEUE, List.of(new Registration(spec, null)));
        long instanceNo =
                claims.instanceQueue(QUEUE, TENANT, spec.id()).orElseThrow().no();
        enqueue(new Enqueued(items(instanceNo, records), List.of(), Set.of()));
        return instanceNo;
    }

    static List<Item> items(long instanceNo, List<LogRecord> records) {
        return records.stream()
                .map(record -> new Item(
                        instanceNo,
                        record.position(),
                        record.entityNo(),
                        record.event().version()))
                .toList();
    }

    /** Writes a checkpoint that enqueues items without moving the cursor. */
    final void enqueue(Enqueued enqueued) {
        Cursor from = store.cursors().cursor(queue, 0);
        store.cursors()
                .advance(new Checkpoint(
                                lease,
                                queue,
                                0,
                                from,
                                from.next(from.position(), new Counts(0, 0, 0, 0, 0, 0, 0)),
                                Map.of(),
                                Map.of(),
                                Parking.NONE,
                                List.of(),
                                Optional.empty())
                        .enqueueing(enqueued));
    }

    final List<Claim> claim(long instanceNo, int maxItems) {
        return claims.claim(List.of(instanceNo), maxItems, MINUTE, ATTEMPTS);
    }

    /** Returns a short name for each claim: a1 is version 1 of entity a. */
    final List<String> names(List<Claim> claimed) {
        Map<Long, String> entities = new HashMap<>();
        read(assets(0))
                .forEach(record ->
                        entities.put(record.entityNo(), record.event().entity().id()));
        return claimed.stream()
                .map(claim -> entities.get(claim.entityNo()) + claim.version())
                .toList();
    }
}
