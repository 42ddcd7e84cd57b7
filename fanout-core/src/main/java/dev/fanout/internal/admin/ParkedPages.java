// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.ParkedEntity;
import dev.fanout.internal.bridge.ParkedOperations.ParkedPage;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.internal.store.Parked.Selection;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads pages of parked entities, and converts their positions to and from text. */
final class ParkedPages {

    /** Epoch seconds, nanoseconds and entity number. */
    private static final Pattern POSITION = Pattern.compile("([0-9]{1,11})-([0-9]{1,9})-([0-9]{1,18})");

    private ParkedPages() {}

    /** Lists the entities that have been parked longest. */
    static List<ParkedEntity> oldest(Parked parked, Attachment attachment, int limit, boolean counted) {
        return parked.search(attachment, Selection.ALL, Position.START, limit, counted).stream()
                .map(Map.Entry::getValue)
                .toList();
    }

    static ParkedPage read(Parked parked, Attachment attachment, Selection selection, String from, int limit) {
        int size = Math.min(limit, Integer.MAX_VALUE - 1);
        // The extra entity shows whether another page follows.
        List<Map.Entry<Position, ParkedEntity>> found =
                parked.search(attachment, selection, parse(from), size + 1, true);
        return new ParkedPage(
                found.stream().limit(size).map(Map.Entry::getValue).toList(),
                found.size() > size ? Optional.of(format(found.get(size - 1).getKey())) : Optional.empty());
    }

    private static String format(Position position) {
        Instant parkedAt = position.parkedAt();
        return parkedAt.getEpochSecond() + "-" + parkedAt.getNano() + "-" + position.entityNo();
    }

    private static Position parse(String from) {
        if (from.isEmpty()) {
            return Position.START;
        }
        Matcher parts = POSITION.matcher(from);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "malformed position of parked entities; use next() of the previous page, or an empty string");
        }
        return new Position(
                Instant.ofEpochSecond(Long.parseLong(parts.group(1)), Long.parseLong(parts.group(2))),
                Long.parseLong(parts.group(3)));
    }
}
