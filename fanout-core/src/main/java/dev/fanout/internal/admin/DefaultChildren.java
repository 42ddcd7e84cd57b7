// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Inventory;
import dev.fanout.ParkedEntity;
import dev.fanout.StreamSpec;
import dev.fanout.UnknownChildException;
import dev.fanout.Verified;
import dev.fanout.internal.audit.AuditDefinition;
import dev.fanout.internal.bridge.ParkedOperations;
import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.engine.EngineBuilder;
import dev.fanout.internal.rebuild.CompactedStreams;
import dev.fanout.internal.runtime.ArgumentChecks;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.DeclarationChanges;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.ParkedCause;
import dev.fanout.internal.store.Upstream;
import dev.fanout.internal.topology.ChildValidator;
import dev.fanout.internal.topology.DeclarationMapper;
import dev.fanout.internal.topology.StreamTreeValidator;
import dev.fanout.internal.topology.StrictOrderValidator;
import dev.fanout.internal.topology.UpstreamChain;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Children} on an engine's store.
 *
 * @param <T> the store's transaction handle
 */
public record DefaultChildren<T>(Engine<T> engine, UnaryOperator<ChildSpec<T>> beforeAttach)
        implements Children<T>, ParkedOperations {

    private static final int DEFAULT_LIST_LIMIT = 1_000;

    @Override
    public boolean attach(String child) {
        return attach(engine.services().childRegistry().require(Objects.requireNonNull(child, "child")));
    }

    @Override
    public boolean attach(ChildSpec<T> spec) {
        ChildSpec<T> child = beforeAttach.apply(Objects.requireNonNull(spec, "child"));
        EngineBuilder.checkComplete(child);
        ChildValidator.check(child, streamsFor(child));
        StreamTreeValidator.check(Stream.concat(
                        engine.services().childRegistry().all().stream()
                                .filter(known -> !known.name().equals(child.name())
                                        && !known.name().equals(child.renamedFrom())),
                        Stream.of(child))
                .toList());
        StrictOrderValidator.check(
                child,
                engine.engineConfig().streams(),
                engine.services().childRegistry().all(),
                () -> engine.store().leases().survey().layout());
        engine.engineConfig().childFilter(child);
        AuditDefinition.check(
                child, engine.engineConfig(), engine.services().childRegistry().all());
        boolean attached = attachments()
                .attach(DeclarationMapper.declared(child, engine.store().platform()));
        if (!attached) {
            engine.services()
                    .delayRollout()
                    .declare(child, engine.store().leases().survey().layout());
        }
        engine.services().childRegistry().put(child);
        engine.changed();
        return attached;
    }

    /** Returns the declared streams, and the one to which this node has followed a moved handler. */
    private List<StreamSpec> streamsFor(ChildSpec<T> child) {
        Stream<StreamSpec> followed = engine.services().childRegistry().find(child.name()).stream()
                .map(known -> StreamSpec.named(String.valueOf(known.stream())))
                .filter(stream -> Inclusions.isOwn(stream.name()));
        return Stream.concat(engine.engineConfig().streams().stream(), followed).toList();
    }

    @Override
    public boolean detach(String child) {
        if (currentName(child).isEmpty()) {
            declared(child);
        }
        for (String below : Upstream.below(child, attachments().all())) {
            String refusal = "child '" + child + "' is not detached, which would cancel the rebuild of '" + below + "'";
            UnreachedParkedEvents.checkMayCancel(engine.store(), below, refusal);
        }
        boolean changed = attachments().detach(child);
        engine.changed();
        new StreamDeletion<>(engine).deleteOwnStream(child);
        return changed;
    }

    @Override
    public boolean rename(String child, String newName) {
        String valid =
                ChildSpec.named(Objects.requireNonNull(newName, "newName")).name();
        if (valid.equals(child)) {
            throw new IllegalArgumentException("child " + child + " already has that name; give another");
        }
        if (currentName(child).equals(Optional.of(valid))) {
            return false;
        }
        declared(child);
        return changed(attachments().rename(child, valid));
    }

    private Optional<String> currentName(String formerName) {
        return DeclarationChanges.currentName(
                Objects.requireNonNull(formerName, "child"), attachments().all());
    }

    @Override
    public boolean pause(String child) {
        return pause(child, true);
    }

    @Override
    public boolean resume(String child) {
        return pause(child, false);
    }

    private boolean pause(String child, boolean paused) {
        declared(child);
        return changed(attachments().pause(child, paused));
    }

    @Override
    public boolean delay(String child, Duration delay) {
        ChildSpec.checkDelay(Objects.requireNonNull(child, "child"), delay);
        declared(child);
        return changed(attachments().delay(child, delay));
    }

    @Override
    public List<ParkedEntity> parked(String child) {
        return parked(child, DEFAULT_LIST_LIMIT);
    }

    @Override
    public List<ParkedEntity> parked(String child, int limit) {
        checkLimit(limit, "parked entities");
        return ParkedPages.oldest(engine.store().parked(), attached(child), limit, true);
    }

    @Override
    public Optional<ParkedEntity> parked(String child, EntityRef entity) {
        Objects.requireNonNull(entity, "entity");
        return engine.store().parked().find(attached(child), entity);
    }

    @Override
    public ParkedPage parkedPage(String child, @Nullable String cause, String from, int limit) {
        Objects.requireNonNull(from, "from");
        checkLimit(limit, "parked entities");
        Selection group = Selection.ofCause(cause == null ? null : Causes.checkKey(cause));
        return ParkedPages.read(engine.store().parked(), attached(child), group, from, limit);
    }

    @Override
    public List<ParkedCause> parkedCauses(String child, int limit) {
        checkLimit(limit, "causes");
        return engine.store().parked().causes(attached(child), limit);
    }

    private static void checkLimit(int limit, String of) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit " + limit + " of " + of + "; use 1 or more");
        }
    }

    @Override
    public Map<EntityRef, ParkedOutlook> outlooks(String child, @Nullable String instance, List<EntityRef> entities) {
        if (entities.isEmpty()) {
            return Map.of();
        }
        Attachment attachment = attached(child);
        Map<EntityRef, Parked.RetryState> states = engine.store().parked().retryStates(attachment, instance, entities);
        ParkedOutlooks rules = ParkedOutlooks.read(engine.store(), attachment, instance != null);
        return states.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, one -> rules.of(one.getValue())));
    }

    private Optional<ParkedOutlook> outlook(String child, EntityRef entity) {
        return Optional.ofNullable(outlooks(child, null, List.of(entity)).get(entity));
    }

    @Override
    public Optional<Instant> nextRetry(String child, EntityRef entity) {
        return outlook(child, Objects.requireNonNull(entity, "entity")).flatMap(ParkedOutlook::nextRetryAt);
    }

    @Override
    public String requeueWarning(String child, @Nullable EntityRef entity) {
        return entity == null
                ? ParkedOutlooks.read(engine.store(), attached(child), false).warning()
                : outlook(child, entity).map(ParkedOutlook::warning).orElse("");
    }

    @Override
    public void retryNow(String child, EntityRef entity) {
        Objects.requireNonNull(entity, "entity");
        Attachment attachment = attached(child);
        Layout layout = engine.store().leases().survey().layout();
        int partition = layout.stream(attachment.stream()).orElseThrow().partition(entity, layout.reading(attachment));
        // MUST come first: the retry may park the entity, and a requeue would then use up another attempt.
        engine.store().parked().request(attachment, Selection.of(entity), Action.REQUEUE);
        engine.store().eventRequests().request(attachment, partition, entity, EventRequests.RETRY);
        engine.changed();
    }

    @Override
    public long requeue(String child) {
        return request(child, Selection.ALL, Action.REQUEUE);
    }

    @Override
    public boolean requeue(String child, EntityRef entity) {
        return request(child, Selection.of(Objects.requireNonNull(entity, "entity")), Action.REQUEUE) > 0;
    }

    @Override
    public boolean discard(String child, EntityRef entity) {
        return request(child, Selection.of(Objects.requireNonNull(entity, "entity")), Action.DISCARD) > 0;
    }

    @Override
    public DiscardResult discardEvent(String child, EntityRef entity, long version, Duration timeout) {
        if (version < 1) {
            throw new IllegalArgumentException("an event's version is 1 or more, not " + version);
        }
        engine.engineConfig().beforeWait().run();
        return new DiscardRequest(engine.store(), attached(child), Objects.requireNonNull(entity, "entity"), version)
                .submit(Objects.requireNonNull(timeout, "timeout"));
    }

    @Override
    public long discard(String child) {
        return request(child, Selection.ALL, Action.DISCARD);
    }

    @Override
    public long requeueByCause(String child, String cause) {
        return request(child, Selection.ofCause(Causes.checkKey(cause)), Action.REQUEUE);
    }

    @Override
    public ParkedPage searchParked(String child, String tenant, String id, String cause, String from, int limit) {
        Objects.requireNonNull(from, "from");
        checkLimit(limit, "parked entities");
        if (!Objects.requireNonNull(tenant, "tenant").isEmpty()) {
            EntityRef.checkTenant(tenant);
        }
        checkSearchText(id, "id");
        checkSearchText(cause, "cause");
        return ParkedPages.read(
                engine.store().parked(), attached(child), new Selection(null, null, tenant, id, cause), from, limit);
    }

    private static void checkSearchText(String text, String name) {
        if (Objects.requireNonNull(text, name).length() > 1_000 || text.indexOf(0) >= 0) {
            throw new IllegalArgumentException(
                    "cannot search for this " + name + "; use at most 1,000 characters, and no NUL character");
        }
    }

    @Override
    public long requeueUntil(String child, @Nullable String cause, Instant until) {
        Objects.requireNonNull(until, "until");
        String key = cause == null ? null : Causes.checkKey(cause);
        Attachment attachment = attached(child);
        List<Parked.Selected> selected = engine.store().parked().select(attachment, key, null, until, Parked.UNBOUNDED);
        return changed(engine.store().parked().requestSelected(attachment, selected, Action.REQUEUE));
    }

    @Override
    public ParkedReview reviewParked(String child, @Nullable String cause, @Nullable EntityRef entity) {
        return reviews(child, cause, entity).review();
    }

    @Override
    public OptionalLong discardReviewed(
            String child, @Nullable String cause, @Nullable EntityRef entity, String token) {
        return changed(reviews(child, cause, entity).discard(Objects.requireNonNull(token, "token")));
    }

    private ParkedReviews reviews(String child, @Nullable String cause, @Nullable EntityRef entity) {
        return new ParkedReviews(
                engine.store().parked(), attached(child), cause == null ? null : Causes.checkKey(cause), entity);
    }

    private long request(String child, Selection selection, Action wish) {
        return changed(engine.store().parked().request(attached(child), selection, wish));
    }

    private <R> R changed(R result) {
        engine.changed();
        return result;
    }

    @Override
    public List<Child> list() {
        // The layout is read second, so that it has the stream of a child that was registered meanwhile.
        List<Stored> all = attachments().all();
        Layout layout = engine.requireOpen().leases().survey().layout();
        Map<Integer, Instant> pruned = engine.store().pruning().pruned();
        CompactedStreams compacted = CompactedStreams.read(engine.store());
        return all.stream()
                .map(stored -> child(stored, layout, pruned, compacted))
                .toList();
    }

    private Child child(Stored stored, Layout layout, Map<Integer, Instant> pruned, CompactedStreams compacted) {
        Attachment attachment = stored.attachment();
        return new Child(
                attachment.child(),
                layout.stream(attachment.stream()).map(Layout.Stream::name).orElse(""),
                attachment.epoch(),
                State.valueOf(stored.state().name()),
                attachment.delay(),
                engine.services()
                        .childRegistry()
                        .find(attachment.declared())
                        .filter(spec -> DeclarationMapper.matches(spec, attachment, layout))
                        .isPresent(),
                stored.needsRebuild(),
                attachment.generation(),
                Stream.concat(
                                Stream.ofNullable(pruned.get(UpstreamChain.rootStream(layout, attachment))),
                                compacted.missingBefore(layout, attachment, true).stream())
                        .max(Instant::compareTo));
    }

    @Override
    public Verified verify(String child, Inventory inventory, String from) throws Exception {
        return projectionVersionVerifier(child, inventory).from(Objects.requireNonNull(from, "from"));
    }

    @Override
    public Verified verify(String child, Inventory inventory, Collection<EntityRef> sample) throws Exception {
        return projectionVersionVerifier(child, inventory)
                .of(List.copyOf(ArgumentChecks.requireNonNullElements("sample", sample)));
    }

    @Override
    public void repair(String child, Inventory inventory, Verified.Mismatch mismatch) throws Exception {
        projectionVersionVerifier(child, inventory)
                .repair(
                        Objects.requireNonNull(mismatch, "mismatch"),
                        engine.engineConfig().upcasters());
    }

    private ProjectionVersionVerifier projectionVersionVerifier(String child, Inventory inventory) {
        return new ProjectionVersionVerifier(
                engine.requireOpen(), storedAttached(child), Objects.requireNonNull(inventory, "inventory"));
    }

    private Attachments attachments() {
        return engine.requireOpen().attachments();
    }

    private Stored stored(String child) {
        Objects.requireNonNull(child, "child");
        List<Stored> all = attachments().all();
        Optional<String> renamed = DeclarationChanges.currentName(child, all)
                .map(current -> "any more: it was renamed to '" + current + "'");
        return require(child, all, renamed.orElse("in the database: check the name"));
    }

    static Stored require(String child, List<Stored> all, String remedy) {
        return all.stream()
                .filter(stored -> stored.attachment().child().equals(child))
                .findFirst()
                .orElseThrow(() -> unknown(child, all, remedy));
    }

    private void declared(String child) {
        Attachment known = stored(child).attachment();
        if (known.isCopy()) {
            throw new IllegalArgumentException("'" + child + "' is a generation that a rebuild of child '"
                    + known.declared() + "' backfills and manages: cancel the rebuild, or name the child");
        }
    }

    private Attachment attached(String child) {
        return storedAttached(child).attachment();
    }

    private Stored storedAttached(String child) {
        Stored stored = stored(child);
        if (stored.state() == Attachments.State.DETACHED) {
            throw unknown(child, attachments().all(), "attached: its parked events were removed when it was detached");
        }
        return stored;
    }

    static UnknownChildException unknown(String child, List<Stored> all, String remedy) {
        return new UnknownChildException(
                child, all.stream().map(stored -> stored.attachment().child()).toList(), remedy);
    }
}
