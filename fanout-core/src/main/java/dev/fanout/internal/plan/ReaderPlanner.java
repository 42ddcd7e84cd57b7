// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import static dev.fanout.internal.plan.Carriers.defaultName;

import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.InclusionRules;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Selects the stream of one reader that names none, and adds the streams that it needs to the draft. */
final class ReaderPlanner {

    /** Ends the name of a handler's own stream, and of those that older releases of fanout shared between handlers. A stored format. */
    private static final String JOINED = "-history";

    private final Reader reader;
    private final Application application;
    private final Carriers carriers;
    private final Layout stored;
    private final DraftStreams draft;
    private final Optional<Layout.Attachment> position;
    private final Optional<Layout.Stream> attached;
    private final SortedSet<String> entities;

    ReaderPlanner(Reader reader, Application application, Carriers carriers, Layout stored, DraftStreams draft) {
        this.reader = reader;
        this.application = application;
        this.carriers = carriers;
        this.stored = stored;
        this.draft = draft;
        this.position = stored.attachment(reader.name())
                .or(() -> stored.renamedFrom(reader.name()))
                .or(() -> Optional.ofNullable(reader.child().renamedFrom()).flatMap(stored::attachment));
        this.attached = position.flatMap(child -> stored.stream(child.stream()));
        this.entities = carriedEntities(reader, carriers, attached);
    }

    /** Omits the entity types of subclasses that the reader's declared stream does not carry. */
    private static SortedSet<String> carriedEntities(
            Reader reader, Carriers carriers, Optional<Layout.Stream> attached) {
        SortedSet<String> entities = new TreeSet<>(reader.entities());
        SortedSet<String> required = reader.requiredEntities();
        List<String> candidates = carriers.of(required).stream()
                .filter(name ->
                        attached.map(stream -> stream.name().equals(name)).orElse(true))
                .toList();
        if (carriers.of(entities).stream().noneMatch(candidates::contains)) {
            entities.removeIf(
                    entity -> !required.contains(entity) && !carriers.of(entity).containsAll(candidates));
        }
        return entities;
    }

    /** Returns the entity types whose events the reader receives. */
    SortedSet<String> entities() {
        return entities;
    }

    /** Returns the stream that the reader reads, and declares it if necessary. */
    String stream() {
        boolean needsHistory =
                attached.isEmpty() && (reader.child().isFromHistory() || (reader.impliesHistory() && canJoin()));
        if (needsHistory && !hasOneStream()) {
            return join(ownName(reader.name()), null, true);
        }
        String name = attached.map(Layout.Stream::name).orElseGet(this::select);
        boolean isComplete = receivesAll(name, entities);
        if (carriers.isDeclared(name) && isComplete) {
            draft.noteRoutes(name, entities);
            return name;
        } else if (attached.isEmpty() && !isComplete) {
            return begin(name, needsHistory);
        } else if (!isComplete && position.filter(this::mustMove).isPresent()) {
            return move(attached.orElseThrow());
        } else if (attached.filter(ReaderPlanner::isJoined).isPresent()) {
            return join(name, name, false);
        }
        draft.declare(
                name, entities.stream().filter(entity -> carries(name, entity)).collect(Collectors.toSet()));
        draft.noteRoutes(name, entities);
        return name;
    }

    /** Returns the stream of a new reader, or the one whose settings its own stream gets. */
    private String select() {
        String first = entities.first();
        List<String> names = carriers.of(entities);
        if (names.isEmpty()) {
            names = carriers.of(first);
        }
        if (names.isEmpty()) {
            List<Layout.Stream> known = Carriers.stored(first, stored);
            // Of several default streams, prefer one that running processes already append all the types to.
            names = known.stream()
                    .filter(Carriers::isDefault)
                    .min(Comparator.comparing((Layout.Stream stream) ->
                                    !stream.entityTypes().containsAll(entities))
                            .thenComparing(stream -> !stream.name().equals(defaultName(first)))
                            .thenComparingInt(Layout.Stream::no))
                    .map(List::of)
                    .orElse(known)
                    .stream()
                    .map(Layout.Stream::name)
                    .toList();
        }
        if (!names.isEmpty() && names.stream().noneMatch(name -> receivesAll(name, entities))) {
            // only its settings count
            return names.contains(defaultName(first)) ? defaultName(first) : names.getFirst();
        }
        if (names.size() > 1 && !names.contains(defaultName(first))) {
            throw reader.refused(
                    "the streams " + names + " carry the events of " + reader,
                    "choose one with " + (reader.isQueue() ? "@FanoutConsumer" : "@FanoutHandler") + "(stream = ..)");
        }
        return names.size() == 1 ? names.getFirst() : defaultName(first);
    }

    /** Returns whether a stream or one of its sources gets the events of each entity type. */
    private boolean receivesAll(String name, Set<String> types) {
        Set<String> roots = new HashSet<>(draft.get(name).included());
        storedSources(name).forEach(source -> roots.add(source.name()));
        roots.add(name);
        return types.stream().allMatch(entity -> roots.stream().anyMatch(root -> carries(root, entity)));
    }

    /** This process routes to a declared stream only by its declaration, whatever entity types are stored. */
    private boolean carries(String name, String entity) {
        if (carriers.isDeclared(name)) {
            return carriers.of(entity).contains(name);
        }
        return name.equals(defaultName(entity))
                || stored.stream(name)
                        .filter(stream -> stream.entityTypes().contains(entity))
                        .isPresent();
    }

    /**
     * Returns whether the reader leaves a stream that lacks one of its types. It stays if it is alone on a stream that can include
     * another, or if a later release of the application has renamed it, so that this process does not run it.
     */
    private boolean mustMove(Layout.Attachment from) {
        boolean isAlone = stored.attachments().stream()
                .allMatch(child ->
                        child.stream() != from.stream() || child.declared().equals(from.child()));
        return (from.child().equals(reader.name())
                        || from.child().equals(reader.child().renamedFrom()))
                && !(isAlone && isJoined(stored.stream(from.stream()).orElseThrow()));
    }

    /** Declares a new reader's own stream. It gets the partitions of its first source, unless they would break the reader's order. */
    private String begin(String first, boolean needsHistory) {
        String name = ownName(reader.name());
        if (reader.child().isFromBeginning()
                && !needsHistory
                && InclusionRules.isVacant(stored, name)
                && entities.stream()
                        .anyMatch(entity -> !Carriers.stored(entity, stored).isEmpty())) {
            throw reader.refused(
                    reader + " is new, and fromBeginning cannot give it the earlier events of " + entities
                            + ", which no single stream carries",
                    (reader.isQueue()
                                    ? "give each entity type its own queue"
                                    : "replace it with fromHistory to get them as replays")
                            + ", or remove it to get only later events");
        }
        StreamSpec source = stored.stream(first)
                .map(known -> DraftStreams.withSettingsOf(known, name))
                .orElseGet(() -> draft.get(first));
        if (stored.stream(name).isEmpty()
                && !draft.has(name)
                && (source.partitioner() == Partitioner.TENANT || !reader.needsOrder())) {
            draft.put(StreamSpec.named(name)
                    .partitions(source.partitions())
                    .partitioner(source.partitioner())
                    .lane(source.lane()));
        }
        return join(name, null, needsHistory);
    }

    /** Declares the new stream that the store moves the reader to. It continues the former one's partitions. */
    private String move(Layout.Stream former) {
        checkOrder(former);
        checkOtherReaders(former);
        boolean isTaken = !InclusionRules.isVacant(stored, ownName(reader.name()));
        String name = ownName(isTaken ? former.no() + "." + reader.name() : reader.name());
        String[] sources = InclusionRules.sourcesAfterMove(stored, former).toArray(String[]::new);
        draft.put(DraftStreams.withDefaultsOf(former, draft.get(name)).including(sources));
        return join(name, former.name(), false);
    }

    /** Refuses to move a handler that joins entities with partitions that keep no order across them. */
    private void checkOrder(Layout.Stream former) {
        int partitions = former.currentSet().size();
        if (partitions > 1
                && former.partitioner() == Partitioner.ENTITY
                && entities.size() > 1
                && reader.needsOrder()
                && reader.child().concurrency() == 1) {
            String option = reader.child().isStrictOrder() ? "remove strictOrder" : "declare joins = \"false\"";
            throw reader.refused(
                    reader + " joins " + entities + ", but the " + partitions + " partitions of stream '"
                            + former.name() + "' keep no order across entities. Nothing was changed.",
                    "Run `fanout repartition " + former.name() + " 1`, and start again. If no method"
                            + " reads what another entity's event wrote, " + option + " instead");
        }
    }

    /** Refuses to leave a declared stream with a stored type that another service's reader may either need or not expect. */
    private void checkOtherReaders(Layout.Stream former) {
        List<String> types = entities.stream()
                .filter(type ->
                        former.entityTypes().contains(type) && carriers.of(type).isEmpty())
                .toList();
        for (Layout.Attachment other : stored.attachments()) {
            boolean isOwn = application.hasChild(other.declared())
                    || other.declared().equals(reader.child().renamedFrom());
            if (carriers.isDeclared(former.name()) && !types.isEmpty() && other.stream() == former.no() && !isOwn) {
                throw reader.refused(
                        reader + " takes " + types + ", which are stored for stream '" + former.name()
                                + "' but not declared here, so its reader '" + other.declared() + "' would miss them."
                                + " Nothing was changed.",
                        "If it needs them, add them to fanout.streams." + former.name()
                                + ".entities. Otherwise remove them from the stored list: see \"Add or remove an entity"
                                + " type\" in docs/reference/changing-streams.md");
            }
        }
    }

    /** Returns whether one stream has, or will have, all events of the reader's entity types. */
    private boolean hasOneStream() {
        Set<String> names = new TreeSet<>();
        entities.forEach(entity -> names.addAll(allCarriers(entity)));
        return names.isEmpty()
                || (names.size() == 1
                        && names.contains(select())
                        && names.stream()
                                .allMatch(name -> !carriers.isDeclared(name)
                                        || carriers.of(entities).contains(name)));
    }

    /**
     * Returns whether one stream can include those of the entity types. If not, a start that the reader has not asked for must
     * not be refused: it reads fewer streams, and its backfill reports the events that went only to others.
     */
    private boolean canJoin() {
        Set<String> sources = new HashSet<>();
        for (String entity : entities) {
            Set<String> names = allCarriers(entity);
            sources.addAll(names.isEmpty() ? Set.of(defaultName(entity)) : names);
        }
        return canInclude(sources) && !isInUse(ownName(reader.name()));
    }

    /** Returns the declared and the stored streams that have an entity type. */
    private Set<String> allCarriers(String entity) {
        Set<String> names = new HashSet<>(carriers.of(entity));
        Carriers.stored(entity, stored).forEach(stream -> names.add(stream.name()));
        return names;
    }

    /** Returns whether the streams share a lane and include no others, as {@link InclusionRules} requires. */
    private boolean canInclude(Set<String> sources) {
        return sources.stream().map(this::laneOf).distinct().count() == 1
                && sources.stream()
                        .allMatch(name -> draft.get(name).included().isEmpty()
                                && storedSources(name).isEmpty());
    }

    private List<Layout.Stream> storedSources(String name) {
        return stored.stream(name).map(stored::sources).orElse(List.of());
    }

    private int laneOf(String name) {
        return stored.stream(name)
                .map(Layout.Stream::lane)
                .orElseGet(() -> draft.get(name).lane());
    }

    private boolean isInUse(String joinedName) {
        return carriers.isDeclared(joinedName)
                || stored.stream(joinedName).filter(known -> !isJoined(known)).isPresent();
    }

    /**
     * Declares a stream that includes those of the reader's entity types. For a type whose history the reader may need, these are
     * at first all streams that ever had it. Otherwise only the streams count that this process appends to, so that the others can
     * come and go. The stream gets no history policy, because that would override the windows of its sources.
     *
     * @param current the stream that the reader has read so far, or null if it is new
     */
    private String join(String name, @Nullable String current, boolean needsHistory) {
        if (isInUse(name)) {
            throw reader.refused(
                    reader + " needs the stream name '" + name + "', which is in use",
                    "declare another stream with fanout.streams.NAME.including, and select it with stream = ..");
        }
        boolean mayRebuild = (reader.child().isFromHistory() || reader.impliesHistory()) && canJoin();
        SortedSet<String> sources = new TreeSet<>(draft.get(name).included());
        for (String entity : entities) {
            List<String> own = carriers.of(entity);
            List<String> known = Carriers.stored(entity, stored).stream()
                    .map(Layout.Stream::name)
                    .toList();
            boolean isGained = current == null || !receivesAll(current, Set.of(entity));
            // Without a default stream, no single one is known to get the events of every publisher.
            boolean hasNoDefault = own.isEmpty() && !known.contains(defaultName(entity));
            sources.addAll(own);
            own.forEach(source -> draft.noteRoutes(source, Set.of(entity)));
            if (needsHistory || (isGained && (mayRebuild || hasNoDefault))) {
                sources.addAll(known);
            }
            if (own.isEmpty()) {
                // A declared stream MUST get only a type that is stored for it, because its other readers receive those
                // events. A reader that leaves such a stream shows that this application has removed the type.
                boolean isRemoved = current != null && carriers.isDeclared(current) && known.contains(current);
                boolean usesKnown = hasNoDefault && !isRemoved && !known.isEmpty();
                sources.add(route(entity, usesKnown ? known : List.of(defaultName(entity))));
            }
        }
        if (!needsHistory && !canInclude(sources)) {
            throw reader.refused(
                    reader + " needs the streams " + sources + ", but they use different lanes or include others."
                            + " Nothing was changed.",
                    "Give each further entity type's methods a new handler name. If they need one order, give all one"
                            + " new name, and a new stream with fanout.streams.NAME.entities="
                            + String.join(",", entities));
        }
        boolean isFirst = stored.stream(name).isEmpty() && !draft.has(name);
        draft.declare(name, Set.of());
        StreamSpec stream = isFirst ? draft.get(name).lane(laneOf(sources.first())) : draft.get(name);
        draft.put(stream.including(sources.toArray(String[]::new)));
        return name;
    }

    /** Sends an entity type that no declared stream has to these streams, and returns the first. */
    private String route(String entity, List<String> targets) {
        String source = targets.getFirst();
        if (source.equals(defaultName(entity)) && carriers.isDeclared(source)) {
            throw reader.refused(
                    "no stream carries the entity type '" + entity + "' of " + reader,
                    "declare a new stream for it, with fanout.streams.NAME.entities=" + entity);
        }
        targets.forEach(target -> draft.declare(target, Set.of(entity)));
        draft.noteRoutes(source, Set.of(entity));
        return source;
    }

    private static String ownName(String reader) {
        return (reader.length() <= 100 ? reader : reader.substring(0, 100) + Integer.toHexString(reader.hashCode()))
                + Inclusions.OWN;
    }

    private static boolean isJoined(Layout.Stream stream) {
        return stream.entityTypes().isEmpty() && stream.name().endsWith(JOINED);
    }
}
