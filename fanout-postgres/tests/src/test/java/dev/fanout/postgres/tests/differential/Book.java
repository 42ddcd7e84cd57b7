// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StreamPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What one store's numbers stand for, as its answers told. */
final class Book {

    private final Map<Integer, String> streams = new HashMap<>();
    private final Map<String, Integer> numbers = new HashMap<>();
    private final Map<Integer, Attachment> attachments = new HashMap<>();
    private final Map<String, List<Attachment>> children = new HashMap<>();
    private final Map<String, Rebuilding> rebuilds = new HashMap<>();
    private final Map<Long, EntityRef> entities = new HashMap<>();
    private final Map<String, List<Lease>> leases = new HashMap<>();
    private final List<Long> nodes = new ArrayList<>();

    void met(Layout layout) {
        layout.streams().forEach(stream -> {
            streams.put(stream.no(), stream.name());
            numbers.put(stream.name(), stream.no());
        });
        layout.attachments().forEach(attachment -> {
            List<Attachment> known = children.computeIfAbsent(attachment.child(), child -> new ArrayList<>());
            attachments.put(attachment.no(), attachment);
            known.removeIf(one -> one.no() == attachment.no());
            known.add(attachment);
        });
        layout.rebuilds().forEach(rebuild -> rebuilds.put(rebuild.child(), rebuild));
    }

    void met(List<LogRecord> records) {
        records.forEach(record -> entities.put(record.entityNo(), record.event().entity()));
    }

    String stream(int no) {
        return streams.getOrDefault(no, "an unknown stream");
    }

    int number(String stream) {
        return numbers.getOrDefault(stream, -1);
    }

    String partition(StreamPartition at) {
        return stream(at.stream()) + "/" + at.partition();
    }

    StreamPartition partition(String stream, int partition) {
        return new StreamPartition(number(stream), partition);
    }

    /** The newest attachment of a child, or the first one, which may be over. */
    Attachment attachment(String child, boolean newest) {
        List<Attachment> known = children.getOrDefault(child, List.of());
        return known.get(newest ? known.size() - 1 : 0);
    }

    boolean knows(String child) {
        return children.containsKey(child);
    }

    String attachment(int no) {
        Attachment known = attachments.get(no);
        return known == null ? "an unknown attachment" : known.child() + "@" + known.epoch();
    }

    Optional<Attachment> met(int no) {
        return Optional.ofNullable(attachments.get(no));
    }

    /** The name of an attachment: its child's, or that of a copy. */
    String name(int no) {
        Attachment known = attachments.get(no);
        return known == null ? "nobody" : known.child();
    }

    /** The newest rebuild of a child, as it was read last. */
    Optional<Rebuilding> rebuild(String child) {
        return Optional.ofNullable(rebuilds.get(child));
    }

    String tenant(long entity) {
        EntityRef known = entities.get(entity);
        return known == null ? "nobody" : known.tenant();
    }

    String entity(long no) {
        EntityRef known = entities.get(no);
        return known == null ? "an entity that was never read" : known.toString();
    }

    /** The numbers of entities that records have told, in an order that is the same on both sides. */
    List<Long> entities() {
        return entities.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    void joined(long node) {
        nodes.add(node);
    }

    /** The nth node that joined, or a number that none ever had. */
    long node(int nth) {
        // An unknown node is negative: a lease that names a number above the node sequence looks like a restore.
        return nth < nodes.size() ? nodes.get(nth) : -1_000_000 - nth;
    }

    String nodeName(long no) {
        int nth = nodes.indexOf(no);
        return nth < 0 ? "an unknown node" : "node " + nth;
    }

    void took(Lease lease) {
        leases.computeIfAbsent(lease.resource(), resource -> new ArrayList<>()).add(lease);
    }

    /** The newest lease that was given on a resource, or the one before; one that nobody was given if there is none. */
    Lease lease(String resource, boolean newest) {
        List<Lease> given = leases.getOrDefault(resource, List.of());
        int index = given.size() - (newest ? 1 : 2);
        return index < 0 ? new Lease(resource, node(0), 0) : given.get(index);
    }
}
