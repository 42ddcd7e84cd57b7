// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Limits;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Reads and registers streams and attachments. New declarations are stored. Stored settings take precedence, and a
 * process whose declaration conflicts with them is refused.
 */
public final class LayoutRegistry {

    private final Statements statements;
    private final AttachStatements attachStatements;

    public LayoutRegistry(Statements statements) {
        this.statements = statements;
        this.attachStatements = new AttachStatements(statements);
    }

    private record StoredChild(
            Layout.Attachment attachment,
            String stream,
            @Nullable String target,
            boolean detached,
            boolean needsRebuild,
            @Nullable String filter) {

        String settings() {
            return settingsOf(stream, attachment.kind(), target);
        }

        Attachments.Stored stored() {
            Attachments.State paused = attachment.paused() ? Attachments.State.PAUSED : Attachments.State.ATTACHED;
            return new Attachments.Stored(attachment, detached ? Attachments.State.DETACHED : paused, needsRebuild);
        }
    }

    private record StoredLayout(List<Layout.Stream> streams, List<StoredChild> children) {

        boolean hasStream(StreamSpec declared) {
            return streams.stream().anyMatch(s -> s.name().equals(declared.name()));
        }

        /** Includes detached children, because declaring a child does not reattach it. */
        boolean hasChild(Declaration.Child declared) {
            return children.stream().anyMatch(c -> c.attachment().child().equals(declared.name()));
        }

        boolean hasFilter(Declaration.Child declared) {
            return children.stream()
                    .anyMatch(known -> known.attachment().child().equals(declared.name())
                            && Objects.equals(known.filter(), declared.filter()));
        }

        boolean isDetached(Declaration.Child declared) {
            return children.stream()
                    .anyMatch(known ->
                            known.detached() && known.attachment().child().equals(declared.name()));
        }

        boolean hasRetention(StreamSpec declared) {
            return streams.stream()
                    .anyMatch(known -> known.name().equals(declared.name())
                            && (declared.retention() == null
                                    || known.retention()
                                            .equals(declared.retention().truncatedTo(ChronoUnit.MICROS))));
        }

        boolean hasAll(Declaration declaration) {
            return declaration.streams().stream().allMatch(this::hasRetention)
                    && declaration.children().stream().allMatch(this::hasFilter);
        }

        Layout layout() {
            return new Layout(
                    streams,
                    children.stream()
                            .filter(child -> !child.detached())
                            .map(StoredChild::attachment)
                            .toList());
        }
    }

    /** Reads the layout as the connection's transaction sees it. */
    public Layout layout(Connection connection) throws SQLException {
        return read(connection).layout();
    }

    /**
     * Stores new streams and children in the connection's transaction.
     *
     * @throws StartRefusedException if the declaration conflicts with the stored layout
     */
    public Layout register(Connection connection, Declaration declaration) throws SQLException {
        begin(connection);
        StoredLayout before = read(connection);
        check(before, declaration);
        if (before.hasAll(declaration)) {
            return before.layout();
        }
        Set<Integer> sequenceLanes = addStreams(connection, before, declaration);
        List<StreamSpec> changed = changed(before, declaration);
        attachStatements.lock(
                connection,
                missing(before, declaration),
                changed.stream().map(StreamSpec::name).toList());
        setRetentions(connection, changed);
        addChildren(connection, before, declaration);
        fenceRelays(connection, sequenceLanes);
        setFilters(connection, before, declaration);
        // Another process may have registered different settings first.
        StoredLayout after = read(connection);
        check(after, declaration);
        Layout layout = after.layout();
        layout.checkNumberOfChildren();
        checkRetentions(layout);
        return layout;
    }

    private void begin(Connection connection) throws SQLException {
        try (PreparedStatement begin = connection.prepareStatement(statements.get("jdbc/begin-open"))) {
            begin.execute();
        }
    }

    /**
     * Inserts streams in name order, so that concurrent processes cannot deadlock. Returns the lanes that gained a
     * stream with tenant sequence numbers.
     */
    private Set<Integer> addStreams(Connection connection, StoredLayout before, Declaration declaration)
            throws SQLException {
        List<StreamSpec> missing = declaration.streams().stream()
                .filter(declared -> !before.hasStream(declared))
                .sorted(Comparator.comparing(StreamSpec::name))
                .toList();
        Set<Integer> sequenceLanes = new TreeSet<>();
        for (StreamSpec stream : missing) {
            boolean isNew = addStream(connection, stream, declaration.settings());
            if (isNew && stream.partitioner() == StreamSpec.Partitioner.TENANT) {
                sequenceLanes.add(stream.lane());
            }
        }
        return sequenceLanes;
    }

    /**
     * Fences the relays of these lanes, which would otherwise publish the new streams without tenant sequence numbers.
     */
    private void fenceRelays(Connection connection, Set<Integer> lanes) throws SQLException {
        if (lanes.isEmpty()) {
            return;
        }
        try (PreparedStatement raise = connection.prepareStatement(statements.get("topology/raise-lanes"))) {
            Parameters.of(raise).add(lanes.stream().mapToInt(lane -> lane).toArray());
            raise.executeUpdate();
        }
    }

    private boolean addStream(Connection connection, StreamSpec stream, Settings settings) throws SQLException {
        try (PreparedStatement add = connection.prepareStatement(statements.get("topology/register-stream"))) {
            add.setString(1, stream.name());
            add.setInt(2, stream.partitions());
            add.setString(3, stream.partitioner().stored());
            add.setArray(4, connection.createArrayOf("text", new TreeSet<>(stream.entityTypes()).toArray()));
            add.setInt(5, stream.lane());
            Duration declared = stream.retention();
            add.setLong(6, EventRowMapper.micros(declared == null ? settings.streamRetention() : declared));
            return add.executeUpdate() > 0;
        }
    }

    private static List<Declaration.Child> missing(StoredLayout before, Declaration declaration) {
        return declaration.children().stream()
                .filter(declared -> !before.hasChild(declared))
                .sorted(Comparator.comparing(Declaration.Child::name))
                .toList();
    }

    private void addChildren(Connection connection, StoredLayout before, Declaration declaration) throws SQLException {
        for (Declaration.Child child : missing(before, declaration)) {
            attachStatements.attach(connection, child);
        }
    }

    private void setFilters(Connection connection, StoredLayout before, Declaration declaration) throws SQLException {
        List<Declaration.Child> changed = declaration.children().stream()
                .filter(declared -> before.hasChild(declared) && !before.hasFilter(declared))
                .sorted(Comparator.comparing(Declaration.Child::name))
                .toList();
        for (Declaration.Child child : changed) {
            try (PreparedStatement set = connection.prepareStatement(statements.get("topology/set-filter"))) {
                Parameters.of(set).add(child.filter()).add(child.name()).add(child.filter());
                set.executeUpdate();
            }
        }
    }

    private static List<StreamSpec> changed(StoredLayout before, Declaration declaration) {
        return declaration.streams().stream()
                .filter(declared -> before.hasStream(declared) && !before.hasRetention(declared))
                .sorted(Comparator.comparing(StreamSpec::name))
                .toList();
    }

    /** Replaces stored retention periods with the declared ones. */
    private void setRetentions(Connection connection, List<StreamSpec> changed) throws SQLException {
        for (StreamSpec stream : changed) {
            try (PreparedStatement set = connection.prepareStatement(statements.get("topology/set-retention"))) {
                long retention = EventRowMapper.micros(Objects.requireNonNull(stream.retention()));
                Parameters.of(set).add(retention).add(stream.name()).add(retention);
                set.executeUpdate();
            }
        }
    }

    private static void checkRetentions(Layout layout) {
        for (Layout.Attachment child : layout.attachments()) {
            Layout.Stream stream = layout.stream(child.stream()).orElseThrow();
            Limits.checkRetention(stream.name(), stream.retention(), child.child(), child.delay());
        }
    }

    /** Reads all children as the connection's transaction sees them. */
    public List<Attachments.Stored> children(Connection connection) throws SQLException {
        return readChildren(connection).stream()
                .sorted(Comparator.comparing(child -> child.attachment().child()))
                .map(StoredChild::stored)
                .toList();
    }

    /** Throws if the declaration of a child conflicts with its stored attachment. */
    void check(Connection connection, Declaration.Child declared) throws SQLException {
        StoredLayout stored = read(connection);
        stored.layout().checkTree(List.of(declared));
        stored.children().stream()
                .filter(known -> !known.detached() && known.attachment().child().equals(declared.name()))
                .forEach(known -> {
                    check(declared, known);
                    check("child " + declared.name(), "filter=" + declared.filter(), "filter=" + known.filter());
                });
    }

    private static void check(Declaration.Child declared, StoredChild known) {
        check(
                "child " + declared.name(),
                settingsOf(declared.stream(), declared.kind(), declared.target()),
                known.settings());
        Limits.checkSameDelay(
                declared.name(), declared.delay(), known.attachment().delay());
    }

    private static void check(StoredLayout stored, Declaration declaration) {
        for (Layout.Stream stream : stored.streams()) {
            declaration.streams().stream()
                    .filter(declared -> declared.name().equals(stream.name()))
                    .forEach(declared -> check(
                            "stream " + declared.name(),
                            settingsOf(
                                    declared.partitions(),
                                    declared.entityTypes(),
                                    declared.partitioner(),
                                    declared.lane()),
                            settingsOf(
                                    stream.partitions(), stream.entityTypes(), stream.partitioner(), stream.lane())));
        }
        for (StoredChild child : stored.children()) {
            if (child.detached()) {
                continue;
            }
            declaration.children().stream()
                    .filter(declared ->
                            declared.name().equals(child.attachment().child()))
                    .forEach(declared -> check(declared, child));
        }
        stored.layout()
                .checkTree(declaration.children().stream()
                        .filter(declared -> !stored.isDetached(declared))
                        .toList());
    }

    private static void check(String what, String declared, String stored) {
        if (!declared.equals(stored)) {
            throw new StartRefusedException(what + " is declared with " + declared + ", but stored with " + stored
                    + ": stored settings win; declare the same, or use another name");
        }
    }

    private static String settingsOf(
            int partitions, Set<String> entityTypes, StreamSpec.Partitioner partitioner, int lane) {
        return "partitions=" + partitions + ", entities=" + new TreeSet<>(entityTypes) + ", partitioner="
                + partitioner.stored() + ", lane=" + lane;
    }

    private static String settingsOf(String stream, String kind, @Nullable String target) {
        return "stream=" + stream + ", kind=" + kind + (target == null ? "" : ", to=" + target);
    }

    /** Reads attachments before streams, so that the result contains the stream of every attachment. */
    private StoredLayout read(Connection connection) throws SQLException {
        List<StoredChild> children = readChildren(connection);
        return new StoredLayout(readStreams(connection), children);
    }

    private List<Layout.Stream> readStreams(Connection connection) throws SQLException {
        List<Layout.Stream> streams = new ArrayList<>();
        try (PreparedStatement read = connection.prepareStatement(statements.get("topology/read-streams"));
                ResultSet row = read.executeQuery()) {
            while (row.next()) {
                String[] types = (String[]) row.getArray("entity_types").getArray();
                streams.add(new Layout.Stream(
                        row.getInt("no"),
                        row.getString("name"),
                        Set.of(types),
                        row.getInt("partitions"),
                        row.getInt("lane"),
                        StreamSpec.Partitioner.ofStored(row.getString("partitioner")),
                        Duration.of(row.getLong("retention"), ChronoUnit.MICROS)));
            }
        }
        return streams;
    }

    private List<StoredChild> readChildren(Connection connection) throws SQLException {
        List<StoredChild> children = new ArrayList<>();
        try (PreparedStatement read = connection.prepareStatement(statements.get("topology/read-attachments"));
                ResultSet row = read.executeQuery()) {
            while (row.next()) {
                children.add(new StoredChild(
                        attachment(row),
                        row.getString("stream_name"),
                        row.getString("target_name"),
                        row.getBoolean("detached"),
                        row.getBoolean("needs_rebuild"),
                        row.getString("filter")));
            }
        }
        return children;
    }

    private static Layout.Attachment attachment(ResultSet row) throws SQLException {
        int target = row.getInt("target");
        OptionalInt publishesTo = row.wasNull() ? OptionalInt.empty() : OptionalInt.of(target);
        return new Layout.Attachment(
                row.getInt("no"),
                row.getString("child"),
                row.getString("kind"),
                row.getInt("stream"),
                row.getString("epoch"),
                row.getBoolean("paused"),
                Duration.of(row.getLong("delay"), ChronoUnit.MICROS),
                publishesTo,
                row.getInt("generation"));
    }
}
