// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FilterHistories;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Operations on the filters and delays that releases declare. */
final class Rollouts {

    private static final List<String> FILTERS = List.of("", "\"first\"", "\"second\"");
    private static final List<String> NOTES = List.of("a", "b", "c");

    /** No record becomes due under any of these. The last exceeds the retention. */
    private static final List<Duration> DELAYS =
            List.of(World.DELAY, World.DELAY.multipliedBy(2), Duration.ofDays(365));

    private static final String DELAYED = "late";

    /** Above the epochs that the rest of a sequence uses. */
    private static final int FIRST_EPOCH = 100_000;

    private Rollouts() {}

    static List<Operation> draw(Dice dice) {
        return Stream.generate(() -> change(dice))
                .limit(8)
                .flatMap(change -> Stream.of(change, new Read()))
                .toList();
    }

    private static Operation change(Dice dice) {
        String child = dice.pick(List.of("search", "link"));
        return switch (dice.below(10)) {
            case 0, 1 -> new Declare(child, dice.pick(FILTERS));
            case 2, 3 -> new Update(child, dice.pick(NOTES), dice.pick(NOTES), dice.pick(FILTERS), dice.pick(FILTERS));
            case 4 -> new MarkIncomplete(child);
            case 5 -> new OverrideDelay(dice.pick(DELAYS));
            case 6 -> new Children.Detach(dice.coin() ? child : DELAYED);
            case 7 -> new Children.Attach(dice.coin() ? child : DELAYED, FIRST_EPOCH + dice.another());
            default -> new AdoptDelay(DELAYS.get(dice.below(2)), dice.pick(DELAYS));
        };
    }

    private static FilterHistories histories(Side<?> side) {
        return side.store.filterHistories();
    }

    private static Attachments delays(Side<?> side) {
        return side.store.attachments();
    }

    record Declare(String child, String filter) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            Declaration all = World.declaration();
            Declaration.Child usual = World.child(child, 0);
            Declaration.Child changed = new Declaration.Child(
                    child,
                    usual.stream(),
                    usual.kind(),
                    usual.target(),
                    usual.delay(),
                    filter.isEmpty() ? null : filter,
                    usual.fromBeginning(),
                    usual.epoch(),
                    null);
            return Children.words(
                    side.store
                            .lifecycle()
                            .open(new Declaration(all.streams(), List.of(changed), all.codec(), all.settings())),
                    side.book);
        }
    }

    record Update(String child, String added, String removed, String replaced, String replacement)
            implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            histories(side).updateFilterHistory(child, Set.of(added), Set.of(removed), replaced, replacement);
            return "updated";
        }
    }

    record MarkIncomplete(String child) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            side.store
                    .leases()
                    .survey()
                    .layout()
                    .attachment(child)
                    .ifPresent(attachment -> histories(side).markIncomplete(attachment.no()));
            return new Children.ReadAll().on(side);
        }
    }

    record OverrideDelay(Duration delay) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            return "changed " + side.store.attachments().delay(DELAYED, delay);
        }
    }

    record AdoptDelay(Duration expected, Duration declared) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            return "adopted " + delays(side).adoptDelay(DELAYED, expected, declared);
        }
    }

    record Read() implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            return delays(side).storedDelay(DELAYED)
                    + histories(side).filterHistories(World.CHILDREN).entrySet().stream()
                            .map(entry -> "\n    " + entry.getKey() + " "
                                    + entry.getValue().current() + " "
                                    + entry.getValue().filters() + " "
                                    + new TreeSet<>(entry.getValue().notes()))
                            .sorted()
                            .collect(Collectors.joining());
        }
    }
}
