// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.DeletionRefusedException;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.text.JsonText;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Decides which {@link Inclusions} a store accepts. It judges the stored layout, and so covers other processes' declarations.
 *
 * @param sources the stored sources, by stream number
 */
public record InclusionRules(Layout layout, Map<Integer, List<Integer>> sources) {

    /** The most unread records that a move copies. The lane's relay waits meanwhile, and all streams are locked. */
    public static final int MAX_UNREAD = 100_000;

    public InclusionRules(Layout layout) {
        this(layout, new TreeMap<>(layout.sources()));
    }

    /** A child, by its stored name, that leaves its {@code former} stream for the new stream {@code own}. */
    public record Move(String child, Layout.Stream former, String own) {

        /** Refuses the move if the child has too many unread records. A store MUST call it before it takes a lock. */
        public void checkBacklog(long unread) {
            if (unread > MAX_UNREAD) {
                throw StartRefusedException.of(
                        "handler or queue '" + child + "' cannot gain an entity type while it has"
                                + " over " + MAX_UNREAD
                                + " unread records, because copying them would stop all delivery. Nothing"
                                + " was changed.",
                        "Give the new methods a second handler name, or deploy them when it has caught up");
            }
        }
    }

    /** Returns the moves that a declaration asks for. */
    public static List<Move> moves(Layout layout, Declaration declaration) {
        return declaration.children().stream()
                .filter(child -> Inclusions.isOwn(child.stream()) && isVacant(layout, child.stream()))
                .flatMap(child -> layout
                        .attachment(child.name())
                        .or(() -> Optional.ofNullable(child.renamedFrom()).flatMap(layout::attachment))
                        .map(stored -> new Move(
                                stored.child(), layout.stream(stored.stream()).orElseThrow(), child.stream()))
                        .stream())
                .filter(move -> declaration.streams().stream()
                        .anyMatch(own -> own.name().equals(move.own())
                                && own.included().containsAll(sourcesAfterMove(layout, move.former()))))
                .toList();
    }

    /** Returns whether a stream is new, or has only settings: no entity type, source, parent or child. */
    public static boolean isVacant(Layout layout, String name) {
        return layout.stream(name).stream()
                .allMatch(stream -> stream.entityTypes().isEmpty()
                        && layout.sources(stream).isEmpty()
                        && layout.feeding(stream).isEmpty()
                        && layout.attachments().stream().noneMatch(child -> child.stream() == stream.no()));
    }

    /** Returns what a stream must include to continue another: that one, or its sources if it has only their events. */
    public static List<String> sourcesAfterMove(Layout layout, Layout.Stream former) {
        List<Layout.Stream> sources = layout.sources(former);
        return sources.isEmpty() || !former.entityTypes().isEmpty()
                ? List.of(former.name())
                : sources.stream().map(Layout.Stream::name).toList();
    }

    /** Returns the declared sources that a stored stream lacks, and refuses unknown ones. */
    public List<Integer> missing(StreamSpec declared) {
        List<Integer> stored = sources.getOrDefault(number(declared.name()), List.of());
        return declared.included().stream()
                .map(name -> layout.stream(name)
                        .orElseThrow(() -> refused(
                                declared.name(),
                                name,
                                "no such stream is declared or stored",
                                "declare it, or correct the name"))
                        .no())
                .filter(source -> !stored.contains(source))
                .sorted()
                .toList();
    }

    public int number(String stream) {
        return layout.stream(stream).orElseThrow().no();
    }

    /** Refuses the inclusions that a relay cannot serve in one step and in order. */
    public void check() {
        sources.forEach((no, included) -> included.forEach(source ->
                check(layout.stream(no).orElseThrow(), layout.stream(source).orElseThrow())));
    }

    private void check(Layout.Stream stream, Layout.Stream source) {
        Optional<Layout.Attachment> link = layout.feeding(stream).or(() -> layout.feeding(source));
        String reason;
        String remedy;
        List<Integer> further = sources.get(source.no());
        if (source.no() == stream.no()) {
            reason = "a stream cannot include itself, and inclusions form no chain or cycle";
            remedy = "remove that name";
        } else if (further != null) {
            reason = "'" + source.name() + "' includes " + names(further)
                    + " itself, and inclusions form no chain or cycle";
            remedy = "include only streams that include none";
        } else if (source.lane() != stream.lane()) {
            reason = "they use the lanes " + stream.lane() + " and " + source.lane()
                    + ", and only one relay can order their"
                    + " events";
            remedy = "declare the including stream with the lane that all its sources share";
        } else if (link.isPresent()) {
            reason = "child '" + link.get().child() + "' publishes to one of them, and neither may have a parent";
            remedy = "include the parent's stream instead, and filter in the projection";
        } else {
            return;
        }
        throw refused(stream.name(), source.name(), reason, remedy);
    }

    /** Refuses to delete a source. */
    public void checkDeletion(int stream) {
        List<Integer> including = sources.keySet().stream()
                .filter(no -> Inclusions.roots(no, sources).contains(stream) && no != stream)
                .toList();
        if (!including.isEmpty()) {
            throw new DeletionRefusedException(
                    layout.stream(stream).orElseThrow().name(),
                    "the streams " + names(including) + " include it; delete those first");
        }
    }

    /** Refuses to seal partitions that a child would have to finish before its backfill can start. */
    public static void checkMayRepartition(Layout layout, Layout.Stream stream) {
        for (Layout.Attachment child : layout.attachments()) {
            if (child.stream() == stream.no() && Inclusions.isAwaiting(child)) {
                throw new IllegalStateException("stream '" + stream.name() + "' cannot be repartitioned while child '"
                        + child.child() + "' waits for its history: start a node that declares it, or detach it");
            }
        }
    }

    /** Returns the refusal of a rebuild that would miss included events. */
    public static StartRefusedException notYet(String child) {
        return StartRefusedException.of(
                "child '" + child + "' cannot replay the history yet: its stream includes others"
                        + " only once its rebuilds have ended, and the child must first pass the events from before that."
                        + " Nothing was changed.",
                "Try again when it has caught up");
    }

    /** Returns the refusal to move a queue one of whose instances needs records from before the cursor, which a move does not copy. */
    public static StartRefusedException lagging(Move move, String tenant, String instance) {
        return StartRefusedException.of(
                "queue '" + move.child() + "' cannot gain an entity type while its instance "
                        + JsonText.quoted(instance) + " of tenant " + JsonText.quoted(tenant)
                        + " lags or is blocked. Nothing was changed.",
                "Let the previous release run until that instance has caught"
                        + " up, as `fanout status` shows, or remove the instance. Then start again");
    }

    private List<String> names(List<Integer> streams) {
        return streams.stream()
                .map(no -> layout.stream(no).orElseThrow().name())
                .sorted()
                .toList();
    }

    private static StartRefusedException refused(String stream, String source, String reason, String remedy) {
        return StartRefusedException.of("stream '" + stream + "' cannot include '" + source + "': " + reason, remedy);
    }
}
