// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.Inspector;
import dev.fanout.Status;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A child as the command line and the console show it. */
public interface ChildView extends PartitionSums {

    Inspector.Child child();

    default String name() {
        return child().stored().name();
    }

    default boolean needsRebuild() {
        return child().stored().needsRebuild() || partitions().stream().anyMatch(Status.Child::needsRebuild);
    }

    default List<String> owners() {
        return child().owners().values().stream().distinct().sorted().toList();
    }

    /** Returns what the user has declared, because operators do not know the word "child". */
    default String kind() {
        return switch (child().kind()) {
            case QUEUE -> "queue";
            case STREAM -> "child stream";
            case PROJECTION, TRANSACTIONAL -> "handler";
        };
    }

    /** Returns a phrase such as "2 handlers and 1 queue". */
    static String count(List<? extends ChildView> children) {
        List<String> nouns = children.stream().map(ChildView::kind).toList();
        String list = Stream.of("handler", "queue", "child stream")
                .filter(nouns::contains)
                .map(noun -> Collections.frequency(nouns, noun) + " " + noun)
                .map(count -> count.startsWith("1 ") ? count : count + "s")
                .collect(Collectors.joining(", "));
        return list.isEmpty() ? "0 handlers" : list.replaceFirst(", ([^,]+)$", " and $1");
    }
}
