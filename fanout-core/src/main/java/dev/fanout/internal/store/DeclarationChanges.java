// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which differences between a declaration and the stored layout a store applies, and which it refuses. A store
 * adds entity types, changes the kind of a projection and renames children.
 */
public final class DeclarationChanges {

    private static final Set<String> PROJECTIONS =
            Set.of(Kind.PLAIN.name(), Kind.SELF_GATED.name(), Kind.TRANSACTIONAL.name());

    private DeclarationChanges() {}

    /**
     * Checks a stream's partitioner, lane and entity types.
     *
     * @param declared the declared stream
     * @param stored the stored stream of that name
     * @param layout the stored layout
     * @throws StartRefusedException if the partitioner or lane differs, or a child stream would get entity types
     */
    public static void checkStream(StreamSpec declared, Layout.Stream stored, Layout layout) {
        if (declared.partitioner() != stored.partitioner() || declared.lane() != stored.lane()) {
            throw StartRefusedException.of(
                    "stream " + stored.name() + " is declared with partitioner="
                            + declared.partitioner() + ", lane=" + declared.lane() + ", but stored with partitioner="
                            + stored.partitioner() + ", lane=" + stored.lane()
                            + ": neither can change.",
                    "Declare the stored values. To replace the stream, declare a second"
                            + " stream beside it, with children that also have new names; they receive only later events."
                            + " When the old children have caught up, remove them and the old stream from the declarations,"
                            + " and call deleteStream(\"" + stored.name() + "\")");
        }
        Optional<Attachment> link = layout.feeding(stored);
        if (link.isPresent() && !declared.entityTypes().isEmpty()) {
            throw StartRefusedException.of(
                    "stream " + stored.name() + " is declared with entities "
                            + new TreeSet<>(declared.entityTypes()) + ", but is stored as a child of stream '"
                            + streamName(link.get().stream(), layout)
                            + "': a stream with a parent takes no appends.",
                    "Declare a new stream for the entity types, or first call children().detach(\""
                            + link.get().child() + "\")");
        }
    }

    /**
     * Checks a child's stream, kind and target. The engine applies a changed delay.
     *
     * @param declared the declared child
     * @param stored its attachment, which may still have the child's former name
     * @param layout the stored layout
     * @throws StartRefusedException if they differ in anything but the kind of a projection
     */
    public static void checkChild(Declaration.Child declared, Attachment stored, Layout layout) {
        String stream = streamName(stored.stream(), layout);
        String target = stored.target().isPresent() ? streamName(stored.target().getAsInt(), layout) : null;
        boolean kindFits = declared.kind().equals(stored.kind()) || isKindChange(declared.kind(), stored);
        if (!kindFits || !declared.stream().equals(stream) || !Objects.equals(declared.target(), target)) {
            throw StartRefusedException.of(
                    "child " + declared.name() + " is declared with "
                            + settings(declared.stream(), declared.kind(), declared.target()) + ", but stored with "
                            + settings(stream, stored.kind(), target)
                            + ": its cursor cannot be kept.",
                    "Declare the stored values, or start it afresh: call"
                            + " children().detach(\"" + stored.child()
                            + "\") in a process that runs the previous declaration"
                            + " or does not declare the child, then start this process and call children().attach(\""
                            + declared.name() + "\")");
        }
    }

    private static String settings(String stream, String kind, @Nullable String target) {
        return "stream=" + stream + ", kind=" + kind + (target == null ? "" : ", to=" + target);
    }

    static String streamName(int no, Layout layout) {
        return layout.stream(no).map(Layout.Stream::name).orElse("?");
    }

    /**
     * Checks the filter of a child that is attached at run time, and already has an attachment.
     *
     * @param declared the declared child
     * @param stored the stored filter, or null for none
     * @throws StartRefusedException if the filters differ
     */
    public static void checkFilter(Declaration.Child declared, @Nullable String stored) {
        if (!Objects.equals(declared.filter(), stored)) {
            throw StartRefusedException.of(
                    "child " + declared.name() + " is declared with filter="
                            + declared.filter() + ", but stored with filter=" + stored
                            + ": attach(..) does not change a filter.",
                    "Declare the child in the builder, which replaces the filter and keeps the cursor");
        }
    }

    /**
     * Returns whether a declared kind turns a projection into another kind of projection. All three kinds store the
     * same cursors, gates and parked events.
     *
     * @param kind the declared kind
     * @param stored the child's attachment
     * @return true if the kinds differ and both are projections
     */
    public static boolean isKindChange(String kind, Attachment stored) {
        return !kind.equals(stored.kind()) && PROJECTIONS.contains(kind) && PROJECTIONS.contains(stored.kind());
    }

    /**
     * Returns whether a declaration renames a stored child. It does not if that was already done, or if a later release
     * has renamed the child again.
     *
     * @param declared the declared child
     * @param all all children, including detached ones
     * @return true if the store must rename {@link Declaration.Child#renamedFrom()} to the declared name
     * @throws StartRefusedException if both names are attached, or the former name now belongs to a third child
     */
    public static boolean isRenameDue(Declaration.Child declared, List<Stored> all) {
        String from = declared.renamedFrom();
        if (from == null) {
            return false;
        }
        Optional<String> successor = currentName(declared.name(), all);
        if (successor.isPresent()) {
            return successor.get().equals(from);
        }
        String refused = "child " + declared.name() + " is declared with renamedFrom(\"" + from + "\"), but ";
        Optional<Stored> own = find(declared.name(), all);
        if (own.isEmpty()) {
            currentName(from, all).ifPresent(current -> {
                throw StartRefusedException.of(
                        refused + "that child is now named '" + current + "'",
                        "declare renamedFrom(\"" + current + "\"), or remove renamedFrom to attach a new child");
            });
            return find(from, all).isPresent();
        }
        if (isAttached(from, all) && isAttached(declared.name(), all)) {
            throw StartRefusedException.of(
                    refused + "both children are attached.",
                    "Remove renamedFrom to keep both, or"
                            + " call children().detach(..) for the child whose cursor you do not need");
        }
        return isAttached(from, all);
    }

    /**
     * Returns whether a store must reserve a declared former name that it has never seen. Otherwise an older process
     * would attach a second child under that name.
     *
     * @param declared the declared child
     * @param all all children, including detached ones
     * @return true if the former name is unused and the declared name is current
     */
    public static boolean isReservationDue(Declaration.Child declared, List<Stored> all) {
        String from = declared.renamedFrom();
        return from != null
                && find(from, all).isEmpty()
                && currentName(from, all).isEmpty()
                && currentName(declared.name(), all).isEmpty();
    }

    /**
     * Checks that a child can take a name. A detached child of that name does not prevent it, unless it has work left.
     *
     * @param child the child's current name
     * @param newName its new name
     * @param all all children, including detached ones
     * @param hasWork whether queue instances or a running rebuild are stored under the new name
     * @throws StartRefusedException if the name is in use
     */
    public static void checkNewName(String child, String newName, List<Stored> all, boolean hasWork) {
        String refused = "child " + child + " is not renamed to '" + newName + "': ";
        if (isAttached(newName, all)) {
            throw StartRefusedException.of(
                    refused + "a child of that name is attached",
                    "choose another name, or first call children().detach(\"" + newName + "\")");
        }
        if (hasWork) {
            throw StartRefusedException.of(
                    refused + "a detached child of that name still has queue instances, or is"
                            + " dropping a generation",
                    "choose another name");
        }
        currentName(newName, all).filter(current -> !current.equals(child)).ifPresent(current -> {
            throw new StartRefusedException(refused + reserved(newName, current));
        });
    }

    /**
     * Checks that a child to be attached does not use the former name of another.
     *
     * @param child the child's name
     * @param all all children, including detached ones
     * @throws StartRefusedException if the name is reserved
     */
    public static void checkNotRenamed(String child, List<Stored> all) {
        currentName(child, all).ifPresent(current -> {
            throw new StartRefusedException("child " + child + " is not attached: " + reserved(child, current));
        });
    }

    private static String reserved(String formerName, String current) {
        return "'" + formerName + "' was renamed to '" + current + "', and the name stays reserved. To use it for"
                + " another child, wait until no process declares it for this one, and call children().detach(\""
                + formerName + "\")";
    }

    /**
     * Finds the child that had a name before it was renamed.
     *
     * @param formerName the name
     * @param all all children, including detached ones
     * @return the child's current name, or empty if the name is not a former name
     */
    public static Optional<String> currentName(String formerName, List<Stored> all) {
        return all.stream()
                .map(Stored::attachment)
                .filter(one -> one.formerNames().contains(formerName))
                .map(Attachment::child)
                .findFirst();
    }

    private static Optional<Stored> find(String child, List<Stored> all) {
        return all.stream()
                .filter(one -> one.attachment().child().equals(child))
                .findFirst();
    }

    private static boolean isAttached(String child, List<Stored> all) {
        return find(child, all).filter(one -> one.state() != State.DETACHED).isPresent();
    }
}
