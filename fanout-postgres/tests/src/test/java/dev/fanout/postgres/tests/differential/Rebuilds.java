// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.RebuildRecords.Place;
import dev.fanout.postgres.tests.differential.Children.Restored;
import dev.fanout.postgres.tests.differential.Nodes.Take;
import dev.fanout.postgres.tests.differential.Publications.Held;
import dev.fanout.postgres.tests.differential.Steps.Flaw;
import dev.fanout.postgres.tests.differential.Steps.Move;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Children are rebuilt. What is known of a rebuild is what was read of it last, whatever has become of it since. */
final class Rebuilds {

    private static final List<String> CHILDREN = List.of("search", "table");

    private Rebuilds() {}

    /** One thing, or a rebuild from its beginning on, as far as it comes. */
    static List<Operation> draw(Dice dice) {
        String child = dice.pick(CHILDREN);
        return switch (dice.below(5)) {
            case 0, 1 -> List.of(one(child, dice));
            case 2 -> ofCopy(Attachment.copyOf(child, 1 + dice.below(2)), dice);
            default -> inOrder(child, dice);
        };
    }

    /** The cursor of a copy goes on, if there is one. */
    private static List<Operation> ofCopy(String copy, Dice dice) {
        Steps.Place place = new Steps.Place(copy, dice.below(World.partitionsOf(copy)), true);
        return List.of(new Take(place.resource(), 0, 0), new Move(place, Held.NEWEST, false, Flaw.NONE, dice.seed()));
    }

    private static Operation one(String child, Dice dice) {
        return switch (dice.below(8)) {
            case 0 -> begin(child, dice);
            case 1 -> new Cancel(child);
            case 2 -> new Blame(child, dice.held());
            case 3 -> new Fill(child, dice.below(World.partitionsOf(child)), dice.held(), dice.coin());
            case 4, 5 -> new Proceed(child, dice.held());
            default -> new Look(child);
        };
    }

    private static Begin begin(String child, Dice dice) {
        return new Begin(child, dice.pick(List.of(Form.values())), dice.coin(), 0x1000 + dice.another());
    }

    /** Now and then the database is restored meanwhile. */
    private static List<Operation> inOrder(String child, Dice dice) {
        Begin begin = begin(child, dice);
        List<Operation> all = new ArrayList<>(List.of(begin, new Proceed(child, Held.NEWEST)));
        if (begin.nth() % Dice.USUALLY == 0) {
            all.add(1, new Restored(true));
        }
        IntStream.range(0, World.partitionsOf(child))
                .forEach(partition -> all.add(new Fill(child, partition, Held.NEWEST, true)));
        for (int i = 0; i < 3; i++) {
            all.add(new Proceed(child, Held.NEWEST));
        }
        all.add(new Look(child));
        return all.subList(0, 2 + dice.below(all.size() - 1));
    }

    static String words(Rebuilding rebuild, Book book) {
        return rebuild.form() + " of " + rebuild.child() + " " + rebuild.state() + ", copy " + rebuild.generation()
                + " by " + book.attachment(rebuild.attachment()) + (rebuild.effects() ? " with effects" : "");
    }

    /** Begins one. */
    record Begin(String child, Form form, boolean empties, int nth) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Order order = new Order(child, form, empties, !empties, World.epoch(child, nth));
            boolean begun = side.store.rebuilds().begin(order);
            side.book.met(side.store.leases().survey().layout());
            return "begun " + begun;
        }
    }

    /** Calls one off. */
    record Cancel(String child) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return "called off " + side.store.rebuilds().cancel(child);
        }
    }

    /** A rebuild that was heard of, and whose lease is taken first unless a wrong one is to be used. */
    private static Lease lease(String resource, Held held, Side<?> side) {
        if (held == Held.NEWEST) {
            new Take(resource, 0, 0).on(side);
        }
        return held.of(resource, side.book);
    }

    private static boolean isUnknown(String child, Side<?> side) {
        return side.book.rebuild(child).isEmpty();
    }

    /** Takes one to its next state. */
    record Proceed(String child, Held held) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return isUnknown(child, side);
        }

        @Override
        public <T> String on(Side<T> side) {
            Rebuilding known = side.book.rebuild(child).orElseThrow();
            Lease lease = lease("rebuild/" + child, held, side);
            boolean proceeded = side.store.rebuilds().proceed(lease, known, known.state());
            side.book.met(side.store.leases().survey().layout());
            return words(known, side.book) + " proceeded " + proceeded;
        }
    }

    /** Says why one does not get on. */
    record Blame(String child, Held held) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return isUnknown(child, side);
        }

        @Override
        public <T> String on(Side<T> side) {
            Lease lease = lease("rebuild/" + child, held, side);
            side.store.rebuilds().blame(lease, side.book.rebuild(child).orElseThrow(), "no disk");
            return "blamed";
        }
    }

    /** The owner of a partition notes how far it is with the history. */
    record Fill(String child, int partition, Held held, boolean through) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return isUnknown(child, side);
        }

        @Override
        public <T> String on(Side<T> side) {
            RebuildRecords rebuilds = side.store.rebuilds();
            Rebuilding known = side.book.rebuild(child).orElseThrow();
            Lease lease = lease("child/" + side.book.name(known.attachment()) + "/" + partition, held, side);
            Place from = rebuilds.place(known, partition);
            Cursor behind = side.book
                    .met(known.attachment())
                    .map(filled -> side.store.cursors().cursor(filled, partition))
                    .orElse(Cursor.START);
            Place to = new Place(from.step() + 1, 7, 3, from.examined() + 3, from.applied() + 2, through);
            rebuilds.move(lease, known, partition, behind, to);
            return from + " to " + to;
        }
    }

    /** Reads how far one is, and what its child holds. */
    record Look(String child) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Attachment attachment = side.book.attachment(child, true);
            return side.store.rebuilds().latest(child).map(Look::words).orElse("none")
                    + side.book
                            .rebuild(child)
                            .flatMap(known -> side.store.rebuilds().rebuild(known))
                            .map(report -> "\n    the one that is known: " + report.state())
                            .orElse("")
                    + "\n    owned " + side.store.rebuilds().isOwned(child)
                    + side.store.attachments().holdings(attachment, 0, 100).stream()
                            .map(one -> "\n    holds " + one.entity() + " v" + one.version()
                                    + (one.deleted() ? " deleted" : ""))
                            .sorted()
                            .collect(Collectors.joining());
        }

        /** Of several parked entities any may be the cause that is told. */
        private static String words(Rebuild report) {
            return report.form() + " " + report.state() + " " + report.examined() + " of " + report.total()
                    + ", applied " + report.applied() + ", parked " + report.parked()
                    + (report.parked() > 1 ? "" : " because of " + report.cause())
                    + (report.ended().isPresent() ? ", over" : "");
        }
    }
}
