// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Erasures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides which deletions an erasure keeps, as the SQL functions {@code erase_entities} and {@code holds_only_id} do. */
final class KeptDeletions {

    private static final String REVISION_OF = "fanout-revision-of";

    /** Stands for any content other than an id or a tenant, which are never empty. */
    private static final String OTHER = "";

    /** The application's codec may read no trees. This one is created when a payload first needs it. */
    private static final class Reader {
        static final Codec CODEC = Codec.defaultCodec();
    }

    private KeptDeletions() {}

    /** Returns what remains of a deletion, or nothing if the event becomes a plain tombstone. */
    static Optional<NewEvent> keep(NewEvent event, EntityRef entity) {
        boolean isTombstone = event.type().equals(entity.type() + ".deleted")
                && event.payload().strip().equals("null");
        if (!event.deleted() || isTombstone) {
            return Optional.empty();
        }
        if (!holdsOnlyId(event.payload(), entity)) {
            Map<String, String> marks = Map.of(Erasures.HEADER, "true", Erasures.DELETION_HEADER, event.type());
            return Optional.of(
                    new NewEvent(event.id(), entity.type() + ".deleted", "null", marks, true, event.routes()));
        }
        Map<String, String> headers = new HashMap<>(event.headers());
        headers.entrySet()
                .removeIf(header -> !header.getKey().equals(Event.REVISION_HEADER)
                        && !header.equals(Map.entry(REVISION_OF, event.type())));
        headers.put(Erasures.HEADER, Erasures.KEPT);
        return Optional.of(new NewEvent(event.id(), event.type(), event.payload(), headers, true, event.routes()));
    }

    private static boolean holdsOnlyId(String json, EntityRef entity) {
        if (json.matches("\\s*(null|\\{\\s*})\\s*")) {
            return true;
        }
        String id = entity.id();
        try {
            return List.of(List.of(id), List.of(id, entity.tenant()), List.of(entity.tenant(), id))
                    .contains(values(Reader.CODEC.decode(json, Object.class), 0).toList());
        } catch (CodecException beyondJacksonsLimits) {
            return false;
        }
    }

    private static Stream<String> values(@Nullable Object node, int depth) {
        if (node instanceof Map<?, ?> members && !members.isEmpty() && depth < 2) {
            return members.entrySet().stream()
                    .flatMap(member -> member.getKey().toString().matches("[A-Za-z_-]{1,63}[0-9]?")
                            ? values(member.getValue(), depth + 1)
                            : Stream.of(OTHER));
        }
        return Stream.of(node instanceof String || node instanceof Number ? node.toString() : OTHER);
    }
}
