// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.Codec;
import dev.fanout.Settings;
import dev.fanout.internal.upcast.Upcasters;
import dev.fanout.spi.Appends.EntityAppend;
import dev.fanout.spi.Appends.NewEvent;
import dev.fanout.spi.Appends.Result;
import dev.fanout.spi.Appends.Route;
import dev.fanout.spi.Platform;
import dev.fanout.spi.internal.engine.DirectAppends.Prepared;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * A batch of appends that has been validated, encoded, routed and sorted into lock order. Also maps the store's results
 * back to the caller's order. Validation happens before the store is called, so that a refusal leaves the application's
 * transaction usable.
 */
public final class AppendPlan {

    private final List<EntityAppend> inLockOrder;
    private final List<Set<String>> streams;
    private final List<Integer> callerIndex;
    private final AppendRoutingTable routingTable;

    private AppendPlan(
            List<EntityAppend> inLockOrder,
            List<Set<String>> streams,
            List<Integer> callerIndex,
            AppendRoutingTable routingTable) {
        this.inLockOrder = inLockOrder;
        this.streams = streams;
        this.callerIndex = callerIndex;
        this.routingTable = routingTable;
    }

    /**
     * Plans a batch.
     *
     * @throws AppendRefusedException if any append in the batch is invalid
     */
    public static AppendPlan of(
            List<Append> batch,
            AppendRoutingTable routingTable,
            Codec codec,
            Upcasters upcasters,
            Settings settings,
            Platform platform) {
        if (batch.isEmpty()) {
            throw new AppendRefusedException("an empty batch was appended; pass at least one append");
        }
        AppendPayloadEncoder encoder = new AppendPayloadEncoder(batch, codec, settings);
        List<EntityAppend> resolved = new ArrayList<>(batch.size());
        List<Set<String>> streams = new ArrayList<>(batch.size());
        for (Append append : batch) {
            refuseWithoutEvent(append);
            AppendRoutingTable.TargetStreams targetStreams = routingTable.of(append);
            resolved.add(resolve(append, targetStreams, encoder, upcasters, platform));
            streams.add(targetStreams.names());
        }
        if (batch.size() == 1) {
            return new AppendPlan(resolved, streams, List.of(0), routingTable);
        }
        List<Integer> order = IntStream.range(0, batch.size())
                .boxed()
                .sorted(Comparator.comparing((Integer i) -> resolved.get(i).entity()))
                .toList();
        return new AppendPlan(
                order.stream().map(resolved::get).toList(),
                order.stream().map(streams::get).toList(),
                order,
                routingTable);
    }

    /** Returns the appends sorted by entity. Appends to the same entity keep the caller's order. */
    public List<EntityAppend> inLockOrder() {
        return inLockOrder;
    }

    /** Returns the plan's only event for a later write. */
    public Prepared prepared() {
        NewEvent event = inLockOrder.get(0).events().get(0);
        long bytes = Utf8Length.length(event.payload()) + NewEvent.size(event.headers());
        return new Prepared(inLockOrder.get(0), bytes + AppendPayloadEncoder.BYTES_PER_EVENT);
    }

    /** Converts the store's results, which are in lock order, to API results in the caller's order. */
    public List<Appended> appended(List<Result> results) {
        Appended[] appended = new Appended[results.size()];
        for (int i = 0; i < appended.length; i++) {
            appended[callerIndex.get(i)] = appended(inLockOrder.get(i), streams.get(i), results.get(i));
        }
        return List.of(appended);
    }

    private Appended appended(EntityAppend append, Set<String> streams, Result result) {
        if (result instanceof Result.Repeated repeated) {
            return new Appended(append.entity(), repeated.events(), routingTable.names(repeated.streams()), true);
        }
        long version = ((Result.Written) result).version() - append.events().size();
        List<Appended.Id> ids = new ArrayList<>(append.events().size());
        for (NewEvent event : append.events()) {
            ids.add(new Appended.Id(event.id(), ++version));
        }
        return new Appended(append.entity(), ids, streams, false);
    }

    private static void refuseWithoutEvent(Append append) {
        if (append.events().isEmpty()) {
            throw new AppendRefusedException(
                    append + " has no event: add one with event(..), or a tombstone with deleted()");
        }
    }

    private static EntityAppend resolve(
            Append append,
            AppendRoutingTable.TargetStreams targetStreams,
            AppendPayloadEncoder encoder,
            Upcasters upcasters,
            Platform platform) {
        List<Route> where = targetStreams.routes(append.entity());
        long sharedBytes = NewEvent.size(append.headers());
        List<NewEvent> events = new ArrayList<>(append.events().size());
        for (Append.NewEvent event : append.events()) {
            Map<String, String> headers = event.deleted()
                    ? upcasters.stampTombstone(event.type(), append.headers())
                    : upcasters.stamp(event.type(), append.headers());
            long headerBytes = headers.size() == append.headers().size() ? sharedBytes : NewEvent.size(headers);
            String payload = encoder.encode(event.payload(), "payload of " + event.type(), headerBytes);
            UUID id = randomId(platform);
            events.add(new NewEvent(id, event.type(), payload, headers, event.deleted(), where));
        }
        Optional<String> state =
                append.state().map(content -> encoder.encode(content, "state of " + append.entity(), 0));
        return new EntityAppend(
                append.entity(), append.expecting(), append.sourceVersion(), state, events, append.key());
    }

    /** A random UUID (RFC 9562, version 4) from the platform's randomness. */
    private static UUID randomId(Platform platform) {
        long high = (platform.random() & 0xffffffffffff0fffL) | 0x4000L;
        long low = (platform.random() & 0x3fffffffffffffffL) | 0x8000000000000000L;
        return new UUID(high, low);
    }
}
