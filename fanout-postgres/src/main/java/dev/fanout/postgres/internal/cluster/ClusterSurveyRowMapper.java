// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.Rebuild;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Asked;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Leases.Incarnation;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.internal.topology.LayoutRegistry;
import dev.fanout.postgres.internal.topology.PartitionSets;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Builds a {@link Survey} from the rows of {@code survey.sql}, which are of several kinds. */
final class ClusterSurveyRowMapper {

    private final List<Node> nodes = new ArrayList<>();
    private final List<Held> leases = new ArrayList<>();
    private final Set<String> ended = new HashSet<>();
    private final Map<StreamPartition, Long> heads = new HashMap<>();
    private final List<Layout.Stream> streams = new ArrayList<>();
    private final List<Layout.Attachment> attachments = new ArrayList<>();
    private final Map<Integer, Integer> generations = new HashMap<>();
    private final Set<Integer> kindChanged = new HashSet<>();
    private final Map<String, Set<String>> formerNames = new HashMap<>();
    private final List<Layout.Rebuilding> rebuilds = new ArrayList<>();
    private final Map<Integer, List<Integer>> sealedSets = new HashMap<>();
    private final Map<Integer, Integer> barriers = new HashMap<>();
    private final Map<Integer, List<Integer>> sources = new HashMap<>();
    private final Set<Asked> asked = new HashSet<>();
    private final Set<String> requestedRebuilds = new HashSet<>();
    /** An emptied schema has no row. */
    private Incarnation incarnation = new Incarnation(0, true);

    private long rateLimitStamp;
    private final AtomicInteger highestIncarnation;
    private final Predicate<@Nullable String> isOtherRecovery;

    ClusterSurveyRowMapper(AtomicInteger highestIncarnation, Predicate<@Nullable String> isOtherRecovery) {
        this.isOtherRecovery = isOtherRecovery;
        this.highestIncarnation = highestIncarnation;
    }

    private void add(ResultSet row) throws SQLException {
        switch (row.getString("kind")) {
            case "node" -> nodes.add(node(row));
            case "lease" -> addLease(row);
            case "stream" -> streams.add(stream(row));
            case "child" -> attachments.add(attachment(row));
            case "asked" -> asked.add(new Asked(row.getInt("no"), row.getInt("partition")));
            case "generation" -> generations.put(row.getInt("no"), row.getInt("partition"));
            case "change" -> addChange(row);
            case "sealed" -> sealedSets.put(row.getInt("no"), numbers(row));
            case "sources" -> sources.put(row.getInt("no"), numbers(row));
            case "barrier" -> barriers.put(row.getInt("no"), row.getInt("partition"));
            case "requested" -> requestedRebuilds.add(row.getString("name"));
            case "rates" -> rateLimitStamp = row.getLong("value");
            case "rebuild" -> rebuilds.add(rebuild(row));
            case "incarnation" -> incarnation = incarnation(row);
            default -> heads.put(new StreamPartition(row.getInt("no"), row.getInt("partition")), row.getLong("value"));
        }
    }

    private Incarnation incarnation(ResultSet row) throws SQLException {
        int no = row.getInt("no");
        boolean rolledBack = no < highestIncarnation.accumulateAndGet(no, Math::max);
        return new Incarnation(
                no,
                rolledBack || row.getBoolean("flag") || isOtherRecovery.test(row.getString("epoch")),
                row.getLong("value"));
    }

    private void addChange(ResultSet row) throws SQLException {
        if (row.getBoolean("flag")) {
            kindChanged.add(row.getInt("no"));
        } else {
            formerNames
                    .computeIfAbsent(row.getString("epoch"), child -> new HashSet<>())
                    .add(row.getString("name"));
        }
    }

    private void addLease(ResultSet row) throws SQLException {
        Held held = held(row);
        leases.add(held);
        if (row.getBoolean("flag")) {
            ended.add(held.resource());
        }
    }

    Survey read(ResultSet rows) throws SQLException {
        while (rows.next()) {
            add(rows);
        }
        return new Survey(
                nodes,
                leases,
                ended,
                heads,
                new Layout(withSets(), withGenerations(), rebuilds, barriers, sources),
                asked,
                incarnation,
                requestedRebuilds);
    }

    private List<Layout.Attachment> withGenerations() {
        return attachments.stream()
                .map(one -> new Layout.Attachment(
                        one.no(),
                        one.child(),
                        one.kind(),
                        one.stream(),
                        one.epoch(),
                        one.paused(),
                        one.delay(),
                        one.target(),
                        generations.getOrDefault(one.no(), 0),
                        kindChanged.contains(one.no()),
                        formerNames.getOrDefault(one.child(), Set.of())))
                .toList();
    }

    private List<Layout.Stream> withSets() {
        return streams.stream()
                .map(stream -> PartitionSets.withSealed(stream, sealedSets.getOrDefault(stream.no(), List.of())))
                .toList();
    }

    private static List<Integer> numbers(ResultSet row) throws SQLException {
        return Arrays.stream((String[]) row.getArray("children").getArray())
                .map(Integer::valueOf)
                .toList();
    }

    private static Layout.Rebuilding rebuild(ResultSet row) throws SQLException {
        String[] formAndState = (String[]) row.getArray("children").getArray();
        return new Layout.Rebuilding(
                row.getInt("no"),
                row.getString("name"),
                row.getInt("target"),
                row.getInt("partition"),
                Rebuild.Form.valueOf(formAndState[0]),
                Rebuild.State.valueOf(formAndState[1]),
                row.getBoolean("flag"),
                row.getLong("value"));
    }

    private static Node node(ResultSet row) throws SQLException {
        return new Node(
                row.getLong("no"),
                row.getString("name"),
                row.getLong("value"),
                Duration.ofMillis(row.getInt("target")),
                names(row));
    }

    private static Set<String> names(ResultSet row) throws SQLException {
        return Set.of((String[]) row.getArray("children").getArray());
    }

    private static Held held(ResultSet row) throws SQLException {
        long node = row.getLong("no");
        OptionalLong owner = row.wasNull() ? OptionalLong.empty() : OptionalLong.of(node);
        return new Held(row.getString("name"), owner, row.getLong("value"));
    }

    private static Layout.Stream stream(ResultSet row) throws SQLException {
        return new Layout.Stream(
                row.getInt("no"),
                row.getString("name"),
                names(row),
                row.getInt("partition"),
                row.getInt("target"),
                LayoutRegistry.partitioner(row.getString("epoch")),
                Duration.of(row.getLong("value"), ChronoUnit.MICROS));
    }

    private static Layout.Attachment attachment(ResultSet row) throws SQLException {
        int target = row.getInt("target");
        OptionalInt publishesTo = row.wasNull() ? OptionalInt.empty() : OptionalInt.of(target);
        return new Layout.Attachment(
                row.getInt("no"),
                row.getString("name"),
                names(row).iterator().next(),
                row.getInt("partition"),
                row.getString("epoch"),
                row.getBoolean("flag"),
                Duration.of(row.getLong("value"), ChronoUnit.MICROS),
                publishesTo,
                0);
    }

    long rateLimitStamp() {
        return rateLimitStamp;
    }
}
