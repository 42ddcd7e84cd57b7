// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Append;
import dev.fanout.Baseline;
import dev.fanout.ChildSpec;
import dev.fanout.ChildSpec.Kind;
import dev.fanout.Generations;
import dev.fanout.Inspectable;
import dev.fanout.Progress;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.TransactionalProjection;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.runtime.ArgumentChecks;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.topology.DeclarationMapper;
import dev.fanout.internal.topology.LazyGenerationProjection;
import dev.fanout.internal.topology.ProjectionCapabilities;
import dev.fanout.internal.topology.UpstreamChain;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Platform;
import dev.fanout.spi.ProjectionAdapter;
import dev.fanout.spi.Store;
import dev.fanout.spi.Upstream;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Implements {@link Rebuilds} on an engine's store.
 *
 * @param <T> the store's transaction handle
 */
public final class DefaultRebuilds<T> implements Rebuilds<T> {

    private static final long POLL_INTERVAL = Duration.ofMillis(200).toNanos();

    private final Engine<T> engine;
    private final BiConsumer<T, List<Append>> append;

    /**
     * Creates the rebuild operations.
     *
     * @param append appends a batch by the same path as the application
     */
    public DefaultRebuilds(Engine<T> engine, BiConsumer<T, List<Append>> append) {
        this.engine = engine;
        this.append = append;
    }

    @Override
    public Rebuild start(String child, Option... options) {
        Objects.requireNonNull(child, "child");
        Objects.requireNonNull(options, "options");
        Set<Option> how = Set.copyOf(ArgumentChecks.requireNonNullElements("options", Arrays.asList(options)));
        Store<T> store = engine.requireOpen();
        ChildSpec<T> spec = engine.childRegistry()
                .find(child)
                .orElseThrow(() -> new UnknownChildException(
                        child,
                        engine.childRegistry().all().stream()
                                .map(ChildSpec::name)
                                .toList(),
                        "in this process, whose code it needs: declare it, or attach a ChildSpec"));
        boolean effects = how.contains(Option.SIDE_EFFECTS);
        Form form = how.contains(Option.DRILL) ? Form.DRILL : how.contains(Option.BESIDE) ? Form.BESIDE : Form.IN_PLACE;
        check(spec, form);
        // MUST NOT use the cached layout: another process may have reattached the child differently.
        Layout layout = store.leases().survey().layout();
        boolean empties =
                form == Form.IN_PLACE && implementsReset(serving(spec, layout), spec.transactional() == null ? 0 : 1);
        if (form == Form.IN_PLACE && !effects && !empties) {
            throw refused(
                    spec,
                    "its projection does not implement reset(), which is usual if its effects can't be undone:"
                            + " override reset(), also in what open(..) of Generations returns, or pass SIDE_EFFECTS to repeat"
                            + " all effects");
        }
        UpstreamChain upstreamChain =
                UpstreamChain.requireComplete(spec, engine.engineConfig(), engine.childRegistry(), layout);
        Instant pruned = layout.stream(upstreamChain.root())
                .map(root -> store.history().pruned().get(root.no()))
                .orElse(null);
        if (pruned != null && !how.contains(Option.INCOMPLETE)) {
            throw refused(
                    spec,
                    "events before " + pruned
                            + " were pruned from its history; pass INCOMPLETE to rebuild without them");
        }
        boolean hadOthers = layout.attachment(child)
                .filter(attached ->
                        Upstream.roots(attached, store.attachments().all()).size() > 1)
                .isPresent();
        if (hadOthers && !how.contains(Option.INCOMPLETE)) {
            throw refused(
                    spec,
                    "it also got events of another stream, through a child that is detached, and would get none of these; pass"
                            + " INCOMPLETE to rebuild without them");
        }
        store.history()
                .begin(new History.Order(child, form, empties, effects, DeclarationMapper.epoch(store.platform())));
        engine.changed();
        return store.history().latest(child).orElseThrow();
    }

    private void check(ChildSpec<T> child, Form form) {
        if (child.kind() == Kind.STREAM) {
            List<String> below = engine.childRegistry().all().stream()
                    .filter(other -> Objects.equals(other.stream(), child.target()))
                    .map(ChildSpec::name)
                    .toList();
            throw refused(
                    child,
                    "it publishes to stream '" + child.target()
                            + "', whose events are in the history anyway: rebuild the children of that stream: "
                            + below);
        }
        if (child.kind() == Kind.QUEUE) {
            throw refused(
                    child,
                    "its instances must not process completed items again: register an instance that starts at the"
                            + " beginning");
        }
        if (form == Form.BESIDE && ProjectionCapabilities.generations(child) == null) {
            throw refused(
                    child,
                    "its projection has only one generation: let it implement Generations, or rebuild it in place");
        }
        if (form == Form.DRILL && !(ProjectionCapabilities.generations(child) instanceof Inspectable)) {
            throw refused(child, "its generations can't be compared: let its projection implement Inspectable");
        }
    }

    /** Returns the serving projection. After a rebuild beside, this differs from the declared one. */
    private static Object serving(ChildSpec<?> child, Layout layout) {
        Object declared = Objects.requireNonNull(LazyGenerationProjection.projectionOf(child));
        int generation = layout.attachment(child.name())
                .map(Layout.Attachment::generation)
                .orElse(0);
        Generations<?> generations = ProjectionCapabilities.generations(child);
        if (generation == 0 || generations == null) {
            return declared;
        }
        try {
            return generations.open(generation);
        } catch (Exception failure) {
            throw new StartRefusedException(
                    "child '" + child.name() + "' is not rebuilt: its generation " + generation + " can't be opened: "
                            + failure,
                    failure);
        }
    }

    /** Checks in advance, because the default {@code reset} would throw only after the child has been stopped. */
    private static boolean implementsReset(Object projection, int parameters) {
        if (projection instanceof ProjectionAdapter adapter) {
            return adapter.canReset();
        }
        return Arrays.stream(projection.getClass().getMethods())
                .filter(method -> method.getName().equals("reset"))
                .filter(method -> method.getParameterCount() == parameters)
                .anyMatch(method ->
                        !Set.of(Projection.class, TransactionalProjection.class).contains(method.getDeclaringClass()));
    }

    private static StartRefusedException refused(ChildSpec<?> child, String why) {
        return new StartRefusedException("child '" + child.name() + "' is not rebuilt: " + why);
    }

    @Override
    public Optional<Rebuild> latest(String child) {
        return known(child).latest(child);
    }

    @Override
    public Optional<Rebuild> await(String child, Duration timeout, Consumer<? super Progress> watcher) {
        Objects.requireNonNull(watcher, "watcher");
        Platform platform = engine.store().platform();
        long end = platform.nanoTime() + AsyncCalls.nanos(Objects.requireNonNull(timeout, "timeout"));
        Optional<Rebuild> now = latest(child);
        while (now.isPresent()) {
            watcher.accept(now.get().progress());
            long left = end - platform.nanoTime();
            if (now.get().state().isOver()
                    || left <= 0
                    || Thread.currentThread().isInterrupted()) {
                return now;
            }
            platform.await(new CompletableFuture<>(), Math.min(left, POLL_INTERVAL));
            now = pollLatest(child, now);
        }
        return now;
    }

    /** Keeps waiting through a database outage. */
    private Optional<Rebuild> pollLatest(String child, Optional<Rebuild> last) {
        try {
            return engine.requireOpen().history().latest(child);
        } catch (StoreUnavailableException away) {
            return last;
        }
    }

    @Override
    public boolean cancel(String child) {
        boolean cancelled = known(child).cancel(child);
        engine.changed();
        return cancelled;
    }

    @Override
    public Progress importBaseline(String name, Baseline<T> rows, Consumer<? super Progress> watcher) throws Exception {
        Objects.requireNonNull(rows, "rows");
        Objects.requireNonNull(watcher, "watcher");
        return new BaselineImport<>(engine, Objects.requireNonNull(name, "name"), rows, append).run(watcher);
    }

    @Override
    public long pruneHistory(Duration olderThan, boolean forced) {
        if (Objects.requireNonNull(olderThan, "olderThan").isNegative()) {
            throw new IllegalArgumentException("history older than " + olderThan + "; use zero or more");
        }
        return new HistoryPruning(engine.requireOpen()).run(olderThan, forced);
    }

    private History known(String child) {
        Objects.requireNonNull(child, "child");
        Store<T> store = engine.requireOpen();
        List<Attachments.Stored> all = store.attachments().all();
        if (all.stream().noneMatch(stored -> stored.attachment().child().equals(child))) {
            throw new UnknownChildException(
                    child,
                    all.stream().map(stored -> stored.attachment().child()).toList(),
                    "in the store: check the name");
        }
        return store.history();
    }
}
