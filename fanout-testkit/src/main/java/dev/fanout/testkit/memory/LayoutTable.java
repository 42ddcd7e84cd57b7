// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.HistoryPolicy;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Attachments.StoredDelay;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.DeclarationChanges;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Stream;
import dev.fanout.internal.store.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Stores streams and children. A declaration that conflicts with stored settings is rejected as a whole. */
final class LayoutTable {

    private static final Set<String> INSIDE = Set.of(Kind.TRANSACTIONAL.name(), Kind.STREAM.name(), Kind.QUEUE.name());

    private final Map<String, Stream> streams = new TreeMap<>();
    private final Map<String, Stored> children = new TreeMap<>();
    private final Map<Integer, HistoryPolicy> historyPolicies = new TreeMap<>();
    private final Map<Integer, Boolean> missed = new TreeMap<>();
    /** The attachments whose need for a rebuild an operator has accepted. */
    private final Map<Integer, Boolean> acceptedLosses = new TreeMap<>();
    /** Whether an attachment declares {@code dropBehind}, by its number. */
    private final Map<Integer, Boolean> dropBehind = new TreeMap<>();

    /** Likewise, whether it declares an order across entities. */
    private final Map<Integer, Boolean> keepsOrder = new TreeMap<>();
    /** Likewise, its settings by name. */
    private final Map<Integer, Map<String, String>> settings = new TreeMap<>();
    /** The sealed partition set that an attachment reads, by attachment number. */
    private final Map<Integer, Integer> barriers = new TreeMap<>();
    /** The timeline in which each incarnation began. */
    private final NavigableMap<Integer, Integer> timelines = new TreeMap<>(Map.of(0, 1));

    final FilterHistoryTable filters;

    private final Map<String, Duration> replacedDelays = new HashMap<>();
    private final Map<String, Set<String>> unrouted = new HashMap<>();
    private final InclusionTable inclusions;
    private final UndoLog undoLog;
    private final Sequence streamNumbers;
    private final Sequence attachmentNumbers;
    private boolean opened;
    private int timeline = 1;

    LayoutTable(UndoLog undoLog, InclusionTable inclusions) {
        this.inclusions = inclusions;
        this.undoLog = undoLog;
        this.filters = new FilterHistoryTable(undoLog);
        this.streamNumbers = undoLog.sequence(1, UndoLog.AHEAD);
        this.attachmentNumbers = undoLog.sequence(1, UndoLog.AHEAD);
    }

    /** Returns the layout, or empty until a store has been opened. */
    Optional<Layout> read() {
        return opened ? Optional.of(layout()) : Optional.empty();
    }

    Layout layout() {
        return new Layout(
                streams.values().stream()
                        .sorted((a, b) -> Integer.compare(a.no(), b.no()))
                        .toList(),
                children.values().stream()
                        .filter(child -> child.state() != State.DETACHED)
                        .map(Stored::attachment)
                        .sorted((a, b) -> Integer.compare(a.no(), b.no()))
                        .toList(),
                List.of(),
                barriers.entrySet().stream()
                        .filter(barrier -> !hasEnded(barrier.getKey()))
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
                inclusions.sources());
    }

    /** Seals a stream's current partition set and adds another. */
    void addSet(Stream stream, int size) {
        List<Integer> sizes = new ArrayList<>(stream.setSizes());
        sizes.add(size);
        undoLog.put(streams, stream.name(), withSets(stream, sizes));
    }

    private static Stream withSets(Stream stream, List<Integer> sizes) {
        return new Stream(
                stream.no(),
                stream.name(),
                stream.entityTypes(),
                sizes.stream().mapToInt(Integer::intValue).sum(),
                stream.lane(),
                stream.partitioner(),
                stream.retention(),
                sizes);
    }

    /** Stores a stream with the settings of a child's present one, and lets the child and its generations read it. */
    Stream move(String child, Stream former, String name) {
        Stream known = streams.get(name);
        Stream own = new Stream(
                known == null ? Math.toIntExact(streamNumbers.next()) : known.no(),
                name,
                Set.of(),
                former.partitions(),
                former.lane(),
                former.partitioner(),
                former.retention(),
                former.setSizes());
        undoLog.put(streams, name, own);
        generations(child).forEach(one -> put(one, AttachmentCopies.moved(one.attachment(), own.no())));
        return own;
    }

    /** Stores which partition set an attachment reads. */
    void setReading(Attachment attachment, int set) {
        if (set == stream(attachment.stream()).orElseThrow().currentSet().index()) {
            undoLog.remove(barriers, attachment.no());
        } else {
            undoLog.put(barriers, attachment.no(), set);
        }
    }

    /** Returns whether a stream is partitioned by tenant and therefore assigns tenant sequence numbers. */
    boolean isByTenant(int stream) {
        return stream(stream)
                .filter(known -> known.partitioner() == Partitioner.TENANT)
                .isPresent();
    }

    List<Stored> children() {
        return List.copyOf(children.values());
    }

    Optional<Stored> child(String name) {
        return Optional.ofNullable(children.get(name));
    }

    Optional<Stream> stream(String name) {
        return Optional.ofNullable(streams.get(name));
    }

    Optional<Stream> stream(int no) {
        return streams.values().stream().filter(known -> known.no() == no).findFirst();
    }

    /** Stores new streams and children and returns the new attachments. An exception rolls back all changes. */
    List<Attachment> open(Declaration declaration) {
        opened = true;
        declaration.streams().forEach(spec -> open(spec, declaration));
        layout().checkTree(declaration.children().stream()
                .filter(child -> !isFormerName(child.name()))
                .filter(child -> child(child.name())
                        .filter(known -> known.state() == State.DETACHED)
                        .isEmpty())
                .toList());
        List<Attachment> added = new ArrayList<>();
        declaration.children().forEach(child -> open(child).ifPresent(added::add));
        declaration.children().forEach(this::reserveFormerName);
        layout().checkNumberOfChildren();
        return added;
    }

    private void open(StreamSpec spec, Declaration declaration) {
        Settings settings = declaration.settings();
        Stream known = streams.get(spec.name());
        Duration retention = spec.retention();
        Set<String> entityTypes = new TreeSet<>(spec.entityTypes());
        if (known != null) {
            check(known, spec);
            entityTypes.addAll(known.entityTypes());
            retention = retention == null ? known.retention() : retention;
        } else if (retention == null) {
            retention = settings.streamRetention();
        }
        int no = known == null ? Math.toIntExact(streamNumbers.next()) : known.no();
        Stream stream =
                new Stream(no, spec.name(), entityTypes, spec.partitions(), spec.lane(), spec.partitioner(), retention);
        undoLog.put(streams, spec.name(), known == null ? stream : withSets(stream, known.setSizes()));
        HistoryPolicy policy = spec.history();
        if (policy != null) {
            setHistoryPolicy(no, policy);
        }
    }

    Map<Integer, HistoryPolicy> historyPolicies() {
        return Map.copyOf(historyPolicies);
    }

    void setHistoryPolicy(int stream, HistoryPolicy policy) {
        undoLog.put(historyPolicies, stream, policy);
    }

    private void check(Stream stored, StreamSpec declared) {
        stored.checkPartitions(declared.partitions());
        DeclarationChanges.checkStream(declared, stored, layout());
    }

    /** Adds a child if it is new. A detached child stays detached. */
    private Optional<Attachment> open(Declaration.Child child) {
        Stored known = children.get(child.name());
        if (known == null) {
            return isFormerName(child.name()) ? Optional.empty() : Optional.of(add(child));
        }
        if (known.state() != State.DETACHED) {
            update(known, child);
        }
        filters.declare(child.name(), child.filter());
        return Optional.empty();
    }

    /** Attaches a new or detached child. Returns empty if it is already attached. */
    Optional<Attachment> attach(Declaration.Child child) {
        DeclarationChanges.checkNotRenamed(child.name(), children());
        Stored known = children.get(child.name());
        if (known != null && known.state() != State.DETACHED) {
            update(known, child);
            DeclarationChanges.checkFilter(child, filters.current(child.name()));
            return Optional.empty();
        }
        layout().checkTree(List.of(child));
        return Optional.of(add(child));
    }

    private Attachment add(Declaration.Child child) {
        Stream stream = streamOf(child, child.stream());
        Limits.checkChildren(stream.name(), 1 + attached(stream));
        Stored before = children.get(child.name());
        Attachment attachment = new Attachment(
                attachmentNo(),
                child.name(),
                child.kind(),
                stream.no(),
                before == null
                        ? child.epoch()
                        : Inclusions.epochAfter(before.attachment().epoch(), child),
                false,
                child.delay(),
                target(child),
                before == null ? 0 : before.attachment().generation(),
                false,
                before == null ? Set.of() : before.attachment().formerNames());
        undoLog.put(children, child.name(), new Stored(attachment, State.ATTACHED, false));
        if (before == null) {
            filters.begin(child.name(), child.filter());
        } else {
            filters.reattach(child.name(), child.filter());
        }
        undoLog.remove(replacedDelays, child.name());
        undoLog.remove(unrouted, child.name());
        return attachment;
    }

    /** Gives an attached child a new attachment number and epoch for a backfill. */
    Attachment renew(Attachment child, String epoch) {
        Attachment renewed = AttachmentCopies.renewed(child, attachmentNo(), child.child(), child.generation(), epoch);
        storeSettings(renewed.no(), settings(child.no()));
        storeDropBehind(renewed.no(), dropsBehind(child));
        inclusions.setDivergence(renewed, inclusions.divergence(child));
        change(child.child(), stored -> new Stored(renewed, stored.state(), true));
        return renewed;
    }

    /** Adds the attachment that backfills a new generation of a child's store. */
    Attachment addGeneration(Attachment child, int generation, String epoch) {
        Stream stream = stream(child.stream()).orElseThrow();
        Limits.checkChildren(stream.name(), 1 + attached(stream));
        Attachment replacement = AttachmentCopies.renewed(
                child, attachmentNo(), Attachment.copyOf(child.child(), generation), generation, epoch);
        undoLog.put(children, replacement.child(), new Stored(replacement, State.ATTACHED, false));
        return replacement;
    }

    void removeGeneration(Attachment replacement) {
        undoLog.remove(children, replacement.child());
    }

    /** Replaces a child's attachment with the new generation, carrying over changes made to the child meanwhile. */
    void replace(Attachment old, Attachment replacement) {
        Stored stored = child(replacement.child()).orElseThrow();
        Attachment serving = AttachmentCopies.delayed(
                AttachmentCopies.named(replacement, old.child(), old.formerNames()), old.delay());
        Map<String, String> own = settings(replacement.no());
        storeSettings(replacement.no(), settings(old.no()));
        storeSettings(replacement.no(), own);
        removeGeneration(replacement);
        Stored served = new Stored(serving, stored.state(), stored.needsRebuild());
        undoLog.put(children, old.child(), with(served, serving));
    }

    void storeSettings(int attachment, Map<String, String> declared) {
        Map<String, String> merged = new TreeMap<>(settings(attachment));
        merged.putAll(declared);
        undoLog.put(settings, attachment, Map.copyOf(merged));
    }

    Map<String, String> settings(int attachment) {
        return settings.getOrDefault(attachment, Map.of());
    }

    void storeKeepsOrder(int attachment, boolean declared) {
        undoLog.put(keepsOrder, attachment, declared);
    }

    Set<Integer> keepingOrder() {
        return Set.copyOf(keepsOrder.keySet().stream().filter(keepsOrder::get).toList());
    }

    void storeDropBehind(int attachment, boolean declared) {
        undoLog.put(dropBehind, attachment, declared);
    }

    boolean dropsBehind(Attachment child) {
        return dropBehind.getOrDefault(child.no(), false);
    }

    void acceptLoss(Attachment child) {
        undoLog.put(acceptedLosses, child.no(), true);
    }

    boolean isLossAccepted(Attachment child) {
        return acceptedLosses.containsKey(child.no());
    }

    void rebuilt(Attachment child, boolean needsRebuild) {
        undoLog.remove(acceptedLosses, child.no());
        change(child.child(), stored -> new Stored(stored.attachment(), stored.state(), needsRebuild));
    }

    private int attachmentNo() {
        return Math.toIntExact(attachmentNumbers.next());
    }

    private long attached(Stream stream) {
        return layout().attachments().stream()
                .filter(attachment -> attachment.stream() == stream.no())
                .count();
    }

    private OptionalInt target(Declaration.Child child) {
        String name = child.target();
        return name == null
                ? OptionalInt.empty()
                : OptionalInt.of(streamOf(child, name).no());
    }

    private Stream streamOf(Declaration.Child child, String name) {
        return stream(name)
                .orElseThrow(() -> new StartRefusedException("child " + child.name() + ": no stream " + name
                        + "; declare it, or use one of " + streams.keySet()));
    }

    /** Checks a declaration against the child's attachment, and stores a projection's new kind. */
    private void update(Stored stored, Declaration.Child declared) {
        DeclarationChanges.checkChild(declared, stored.attachment(), layout());
        if (DeclarationChanges.isKindChange(declared.kind(), stored.attachment())) {
            generations(declared.name())
                    .forEach(one -> put(one, AttachmentCopies.ofKind(one.attachment(), declared.kind())));
        }
    }

    /** Returns a child, and a generation of it that is being backfilled. */
    List<Stored> generations(String child) {
        return children().stream()
                .filter(one -> one.attachment().declared().equals(child))
                .toList();
    }

    /** Renames a child and its generations, replacing a detached child of the new name. */
    void rename(String child, String newName) {
        Set<String> formerNames = new TreeSet<>(Set.of(child));
        child(newName)
                .ifPresent(replaced -> formerNames.addAll(replaced.attachment().formerNames()));
        formerNames.addAll(child(child).orElseThrow().attachment().formerNames());
        formerNames.remove(newName);
        for (Stored one : generations(child)) {
            Attachment attachment = one.attachment();
            undoLog.remove(children, attachment.child());
            put(
                    one,
                    attachment.isCopy()
                            ? AttachmentCopies.named(
                                    attachment, Attachment.copyOf(newName, attachment.generation()), Set.of())
                            : AttachmentCopies.named(attachment, newName, formerNames));
        }
        filters.rename(child, newName);
        undoLog.remove(replacedDelays, newName);
        Optional.ofNullable(replacedDelays.get(child)).ifPresent(delay -> undoLog.put(replacedDelays, newName, delay));
        undoLog.put(unrouted, newName, unrouted(child));
    }

    /** Returns the entity types whose missing events an operator has accepted for a child. */
    Set<String> unrouted(String child) {
        return unrouted.getOrDefault(child, Set.of());
    }

    void acceptUnrouted(String child, String entityType) {
        Set<String> types = new TreeSet<>(unrouted(child));
        types.add(entityType);
        undoLog.put(unrouted, child, types);
    }

    /** Reserves a declared former name that was never stored. */
    void reserveFormerName(Declaration.Child declared) {
        String from = declared.renamedFrom();
        if (from != null && DeclarationChanges.isReservationDue(declared, children())) {
            changeFormerNames(declared.name(), names -> names.add(from));
        }
    }

    /** Turns a former name into an ordinary detached child. */
    private void releaseFormerName(String name) {
        DeclarationChanges.currentName(name, children()).ifPresent(current -> {
            changeFormerNames(current, names -> names.remove(name));
            Attachment of = child(current).orElseThrow().attachment();
            Attachment detached = new Attachment(
                    attachmentNo(),
                    name,
                    of.kind(),
                    of.stream(),
                    of.epoch(),
                    false,
                    Duration.ZERO,
                    OptionalInt.empty(),
                    0);
            undoLog.put(children, name, new Stored(detached, State.DETACHED, false));
        });
    }

    private void changeFormerNames(String child, Consumer<Set<String>> change) {
        Stored stored = child(child).orElseThrow();
        Set<String> names = new TreeSet<>(stored.attachment().formerNames());
        change.accept(names);
        put(stored, AttachmentCopies.named(stored.attachment(), child, names));
    }

    private boolean isFormerName(String name) {
        return DeclarationChanges.currentName(name, children()).isPresent();
    }

    private void put(Stored before, Attachment changed) {
        undoLog.put(children, changed.child(), new Stored(changed, before.state(), before.needsRebuild()));
    }

    /** Returns whether the attachment's epoch is current. Pausing a child does not end its epoch. */
    boolean attached(Attachment attachment) {
        return children.values().stream()
                .filter(child -> child.state() != State.DETACHED)
                .map(Stored::attachment)
                .anyMatch(
                        known -> known.no() == attachment.no() && known.epoch().equals(attachment.epoch()));
    }

    boolean hasEnded(int attachment) {
        return children.values().stream()
                .noneMatch(known -> known.attachment().no() == attachment && known.state() != State.DETACHED);
    }

    boolean detach(String child) {
        releaseFormerName(child);
        return attached(child)
                && change(
                        child,
                        stored -> new Stored(
                                AttachmentCopies.paused(stored.attachment(), false),
                                State.DETACHED,
                                stored.needsRebuild()));
    }

    boolean pause(String child, boolean paused) {
        return attached(child)
                && change(child, stored -> with(stored, AttachmentCopies.paused(stored.attachment(), paused)));
    }

    Optional<StoredDelay> storedDelay(String child) {
        return layout().attachment(child).map(known -> new StoredDelay(known.delay(), replacedDelays.get(child)));
    }

    /** Sets an operator's delay, and records the declared one that it overrides. */
    boolean delay(String child, Duration delay) {
        Duration declared = storedDelay(child)
                .map(stored -> Objects.requireNonNullElse(stored.replaced(), stored.delay()))
                .orElse(delay);
        boolean changed = adoptDelay(child, delay);
        if (!declared.equals(delay)) {
            undoLog.put(replacedDelays, child, declared);
        }
        return changed;
    }

    /** Sets a delay, and ends any override. */
    boolean adoptDelay(String child, Duration delay) {
        undoLog.remove(replacedDelays, child);
        return attached(child)
                && change(child, stored -> with(stored, AttachmentCopies.delayed(stored.attachment(), delay)));
    }

    /** Marks a child, and all children downstream of it, as needing a rebuild. */
    void markLoss(Attachment attachment) {
        for (Attachment known : layout().attachments()) {
            if (known.no() == attachment.no()) {
                rebuilt(known, true);
                undoLog.put(missed, known.no(), true);
            } else if (attachment.target().equals(OptionalInt.of(known.stream()))) {
                markLoss(known);
            }
        }
    }

    /** Returns whether records were deleted before the attachment received them. */
    boolean hasMissed(int attachment) {
        return missed.containsKey(attachment);
    }

    int incarnation() {
        return timelines.lastKey();
    }

    boolean isRestored() {
        return timelines.lastEntry().getValue() != timeline;
    }

    /** Starts a new timeline, as a restore from an earlier point does. */
    void restore() {
        timeline++;
    }

    boolean beginIncarnation(boolean certain) {
        if (!isRestored() && !certain) {
            return false;
        }
        undoLog.put(timelines, incarnation() + 1, timeline);
        layout().attachments().forEach(attachment -> change(attachment.child(), LayoutTable::markExternalStores));
        layout().attachments().stream()
                .filter(attachment -> !INSIDE.contains(attachment.kind()))
                .forEach(attachment -> undoLog.remove(acceptedLosses, attachment.no()));
        return true;
    }

    /** Marks children with external stores for rebuild. Stores inside the database were restored with it. */
    private static Stored markExternalStores(Stored stored) {
        boolean external = !INSIDE.contains(stored.attachment().kind());
        return new Stored(stored.attachment(), stored.state(), stored.needsRebuild() || external);
    }

    /** Assigns the detached handlers of an own stream to its first source, so that they stay detached after its deletion. */
    void keepDetachedHandlers(Stream stream) {
        List<Integer> sources = inclusions.of(stream.no()).sources();
        for (Stored one : Inclusions.isOwn(stream.name()) && !sources.isEmpty() ? children() : List.<Stored>of()) {
            Attachment child = one.attachment();
            if (child.stream() == stream.no()
                    && one.state() == State.DETACHED
                    && child.target().isEmpty()
                    && !child.kind().equals(Kind.QUEUE.name())) {
                put(one, AttachmentCopies.moved(child, sources.getFirst()));
            }
        }
    }

    void remove(Stream stream) {
        List.copyOf(children.values()).stream()
                .map(Stored::attachment)
                .filter(attachment -> readsFrom(attachment, stream))
                .forEach(attachment -> undoLog.remove(children, attachment.child()));
        undoLog.remove(streams, stream.name());
        undoLog.remove(historyPolicies, stream.no());
    }

    private static boolean readsFrom(Attachment attachment, Stream stream) {
        return attachment.stream() == stream.no() || attachment.target().equals(OptionalInt.of(stream.no()));
    }

    private boolean attached(String child) {
        return child(child).filter(stored -> stored.state() != State.DETACHED).isPresent();
    }

    private boolean change(String child, UnaryOperator<Stored> change) {
        Stored before = children.get(child);
        if (before == null) {
            return false;
        }
        Stored after = change.apply(before);
        undoLog.put(children, child, after);
        return !after.equals(before);
    }

    private static Stored with(Stored stored, Attachment attachment) {
        State state = attachment.paused() ? State.PAUSED : State.ATTACHED;
        return new Stored(attachment, state, stored.needsRebuild());
    }
}
