// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.DeletionRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.lag.DetachedChildProblems;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.Deletion;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Leases;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Deletes a stream, batch by batch, on the caller's thread.
 *
 * @param <T> the store's transaction handle
 */
public record StreamDeletion<T>(Engine<T> engine) {

    private static final SanitizingLogger LOG = SanitizingLogger.of(StreamDeletion.class);

    /**
     * Deletes a stream.
     *
     * @throws DeletionRefusedException if the stream is unknown, declared here or still in use
     */
    public void delete(String stream) {
        Attachments attachments = engine.requireOpen().attachments();
        if (isDeclared(stream)) {
            throw new DeletionRefusedException(
                    stream,
                    "this process declares it, so that its appends may still go there; remove it from the declarations of"
                            + " every process first");
        }
        int batch = engine.engineConfig().settings().slabRecords();
        Set<String> deletedChildren = childNames(attachments);
        long removed = 0;
        Deletion answer = attachments.delete(stream, batch);
        while (answer instanceof Deletion.Going going) {
            removed += going.removed();
            engine.changed();
            answer = attachments.delete(stream, batch);
        }
        refuse(stream, answer);
        deletedChildren.removeAll(childNames(attachments));
        DetachedChildProblems.resolve(engine.store(), deletedChildren);
        engine.changed();
        LOG.info("deleted stream={} rows={}", stream, removed);
    }

    /**
     * Deletes the own stream of a detached handler, into which the relay would keep copying. Keeps it while a process may attach the
     * handler again, while it has another child, and if its history policy may be what keeps the events of its sources.
     */
    void deleteOwnStream(String handler) {
        List<Attachments.Stored> all = engine.store().attachments().all();
        Leases.Survey survey = engine.store().leases().survey();
        if (engine.services().childRegistry().find(handler).isPresent()
                || survey.nodes().stream().anyMatch(node -> node.children().contains(handler))) {
            return;
        }
        all.stream()
                .filter(one -> one.attachment().child().equals(handler) && one.state() == Attachments.State.DETACHED)
                .flatMap(one -> survey.layout().stream(one.attachment().stream()).stream())
                .filter(own -> Inclusions.isOwn(own.name()) && own.entityTypes().isEmpty())
                .filter(own -> !survey.layout().sources(own).isEmpty())
                .filter(own -> all.stream()
                                .filter(one -> one.attachment().stream() == own.no())
                                .count()
                        == 1)
                .filter(own -> !isDeclared(own.name()))
                .filter(own -> !engine.store().pruning().policies().containsKey(own.no()))
                .forEach(own -> delete(own.name()));
    }

    private static Set<String> childNames(Attachments attachments) {
        Set<String> names = new HashSet<>();
        for (Attachments.Stored stored : attachments.all()) {
            names.add(stored.attachment().child());
            names.addAll(stored.attachment().formerNames());
        }
        return names;
    }

    private boolean isDeclared(String stream) {
        return engine.engineConfig().streams().stream().map(StreamSpec::name).anyMatch(stream::equals);
    }

    private void refuse(String stream, Deletion answer) {
        switch (answer) {
            case Deletion.Gone _, Deletion.Going _ -> {}
            case Deletion.Unknown _ -> {
                List<String> known = engine.store().leases().survey().layout().streamNames();
                throw new DeletionRefusedException(stream, "there is none of that name; streams: " + known);
            }
            case Deletion.HasStreams(List<String> children) ->
                throw new DeletionRefusedException(
                        stream, "it feeds other streams through its children " + children + "; delete those first");
            case Deletion.Awaited(long events) ->
                throw new DeletionRefusedException(
                        stream,
                        events
                                + " events wait in the outbox to be published to it; stop the processes that append, and let a"
                                + " running engine publish them");
        }
    }
}
