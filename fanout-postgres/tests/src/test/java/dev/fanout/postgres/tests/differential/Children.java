// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Attachments.Deletion;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Children and streams come and go. */
final class Children {

    private Children() {}

    static String words(Layout layout, Book book) {
        book.met(layout);
        return layout.streams().stream()
                        .sorted(Comparator.comparing(Layout.Stream::name))
                        .map(stream -> "\n    " + stream.name() + " " + new TreeSet<>(stream.entityTypes()) + " "
                                + stream.partitions() + " on lane " + stream.lane() + " " + stream.partitioner() + " "
                                + stream.retention())
                        .collect(Collectors.joining())
                + layout.attachments().stream()
                        .sorted(Comparator.comparing(Attachment::child))
                        .map(attachment -> "\n    " + words(attachment, book))
                        .collect(Collectors.joining())
                + layout.rebuilds().stream()
                        .map(rebuild -> "\n    " + Rebuilds.words(rebuild, book))
                        .sorted()
                        .collect(Collectors.joining());
    }

    private static String words(Attachment attachment, Book book) {
        return attachment.child() + "@" + attachment.epoch() + " " + attachment.kind() + " on "
                + book.stream(attachment.stream())
                + (attachment.paused() ? " paused" : "") + " after " + attachment.delay()
                + (attachment.target().isPresent()
                        ? " to " + book.stream(attachment.target().getAsInt())
                        : "")
                + (attachment.generation() > 0 ? " copy " + attachment.generation() : "");
    }

    /** Attaches a child under an epoch of its own. */
    record Attach(String child, int nth) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            boolean attached = side.store.attachments().attach(World.child(child, nth));
            side.book.met(side.store.leases().survey().layout());
            return "attached " + attached;
        }
    }

    /** Detaches one. */
    record Detach(String child) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return "detached " + side.store.attachments().detach(child);
        }
    }

    /** Stops one, or lets it go on. */
    record Pause(String child, boolean paused) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return "changed " + side.store.attachments().pause(child, paused);
        }
    }

    /** Somebody says, for certain or not, that the database goes on from a point in its past. */
    record Restored(boolean certain) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return "begun " + side.store.attachments().restored("a drill", certain);
        }
    }

    /**
     * Deletes some of a stream, a part at a time, up to a part that is not full. Which rows a full part leaves is not promised: on
     * PostgreSQL it depends on the plan, and on where they lie.
     */
    record Delete(String stream, int limit) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Deletion part = side.store.attachments().delete(stream, limit);
            return part.equals(new Deletion.Going(limit)) ? part + " " + on(side) : part.toString();
        }
    }

    /** Removes what belongs to nobody. How much that is by rows, each store says in its own. */
    record Sweep() implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return side.store.attachments().sweep(10_000).records() + " records swept";
        }
    }

    /** Reads all children. */
    record ReadAll() implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return side.store.attachments().all().stream()
                    .map(stored -> "\n    " + words(stored.attachment(), side.book) + " " + stored.state()
                            + (stored.needsRebuild() ? " needs a rebuild" : ""))
                    .sorted()
                    .collect(Collectors.joining());
        }
    }

    /** Another process opens the store, and declares the same, or something else. */
    record Open(int partitions) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return words(side.store.lifecycle().open(World.declaration(partitions)), side.book);
        }
    }
}
