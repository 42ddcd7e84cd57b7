// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.internal.store.Parked.Request;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.postgres.tests.differential.Publications.Held;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** What children do: steps of their cursors, and what people ask of parked events. */
final class Steps {

    private Steps() {}

    /** A child's partition, as the newest attachment has it or the first. */
    record Place(String child, int partition, boolean newest) {

        Attachment attachment(Side<?> side) {
            return side.book.attachment(child, newest);
        }

        String resource() {
            return "child/" + child + "/" + partition;
        }
    }

    /** A step of a cursor over what is in front of it, or over what is asked of parked events. */
    record Move(Place place, Held held, boolean ofParked, Flaw flaw, long seed) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return !side.book.knows(place.child());
        }

        @Override
        public <T> String on(Side<T> side) {
            Step step = Step.of(side, this);
            try {
                side.store.cursors().advance(step.advance());
                return step.words();
            } catch (FanoutException refused) {
                return step.words() + "\n    " + Words.refused(refused);
            }
        }
    }

    /** A delivery in a transaction, which writes a row; meanwhile others do something. */
    record Deliver(Move move, boolean failing, List<Operation> meanwhile) implements Operation {

        @Override
        public <T> String on(Side<T> side) throws Exception {
            StringBuilder words = new StringBuilder();
            try {
                boolean committed = side.store.cursors().advance(move.place().child(), tx -> {
                    Step step = Step.of(side, move);
                    side.host.put(tx, "delivered to " + move.place().child(), step.words());
                    words.append(step.words());
                    for (Operation other : meanwhile) {
                        words.append("\n  meanwhile ").append(side.answer(other));
                    }
                    return failing ? null : step.advance();
                });
                return words + "\n    committed " + committed;
            } catch (FanoutException refused) {
                return words + "\n    " + Words.refused(refused);
            }
        }
    }

    /** What is wrong with a step. */
    enum Flaw {
        NONE,
        /** It begins at a step that is not the ledger's head. */
        ANOTHER_STEP,
        /** It begins at another position. */
        ANOTHER_POSITION,
        /** Its last record is another event. */
        ANOTHER_EVENT,
        /** Its last record was published at another time. */
        ANOTHER_TIME,
        /** Its last record is one that the log does not have yet. */
        BEYOND_THE_HEAD
    }

    /** Asks for parked events of one entity, or of all. */
    record Ask(Place place, Optional<EntityRef> entity, Action wish) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return side.store.parked().request(place.attachment(side), Selection.of(entity.orElse(null)), wish)
                    + " concerned";
        }
    }

    /** Reads what a child stands at: cursor, gates, and all that is parked. */
    record Look(Place place) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Attachment attachment = place.attachment(side);
            return side.store.cursors().cursor(attachment, place.partition())
                    + gates(side, attachment)
                    + earlier(side, attachment)
                    + parked(side, attachment)
                    + "\n    parked below 3: " + side.store.parked().count(attachment, place.partition(), 0, 3)
                    + requests(side, attachment);
        }

        private static String gates(Side<?> side, Attachment attachment) {
            Map<Long, Cursors.Gate> gates = side.store.cursors().gates(attachment, side.book.entities());
            String read = gates.entrySet().stream()
                    .map(gate -> "\n    " + side.book.entity(gate.getKey()) + " " + gate.getValue())
                    .sorted()
                    .collect(Collectors.joining());
            return read + "\n    a: " + side.store.cursors().gate(attachment, World.entity("a"));
        }

        private String earlier(Side<?> side, Attachment attachment) {
            Cursors.Earlier earlier = side.store.cursors().earlier(attachment, place.partition(), side.book.entities());
            return earlier.versions().entrySet().stream()
                    .map(one -> "\n    had " + side.book.entity(one.getKey()) + " v" + one.getValue())
                    .sorted()
                    .collect(Collectors.joining("", "\n    had some before " + earlier.until(), ""));
        }

        private static String parked(Side<?> side, Attachment attachment) {
            List<ParkedEntity> all =
                    side.store.parked().search(attachment, Selection.ALL, Position.START, 100, true).stream()
                            .map(Map.Entry::getValue)
                            .toList();
            Set<String> names =
                    all.stream().map(parked -> parked.entity().toString()).collect(Collectors.toSet());
            String listed = all.stream()
                    .map(parked -> "\n    parked " + parked.entity() + " v" + parked.version() + " " + parked.event()
                            + " " + parked.cause() + " " + parked.attempts() + " " + parked.waiting())
                    .sorted()
                    .collect(Collectors.joining());
            return listed
                    + side.book.entities().stream()
                            .filter(entity -> names.contains(side.book.entity(entity)))
                            .map(entity -> side.store.parked().events(attachment, entity, 2, 90))
                            .map(events -> Words.records(events, side.book))
                            .collect(Collectors.joining());
        }

        private String requests(Side<?> side, Attachment attachment) {
            return side.store.parked().requests(attachment, place.partition(), 100).stream()
                    .map(Look::request)
                    .sorted()
                    .collect(Collectors.joining());
        }

        private static String request(Request request) {
            return "\n    " + request.wish() + " " + request.entity() + " up to " + request.upTo() + ", the ask no. "
                    + request.asks();
        }
    }
}
