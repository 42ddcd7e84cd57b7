// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Appends.Route;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/** What applications do: their transactions are open several at a time, and interleave. */
final class Applications {

    private Applications() {}

    /** One append as drawn; routes are by name, since numbers differ. */
    record Given(
            EntityRef entity,
            OptionalLong expecting,
            OptionalLong sourceVersion,
            Optional<String> state,
            List<NewEvent> events,
            Optional<String> key,
            Set<String> streams) {

        EntityAppend append(Book book) {
            List<Route> routes =
                    streams.stream().sorted().map(stream -> route(stream, book)).toList();
            return new EntityAppend(
                    entity,
                    expecting,
                    sourceVersion,
                    state,
                    events.stream().map(event -> with(event, routes)).toList(),
                    key);
        }

        @Override
        public String toString() {
            StringBuilder words = new StringBuilder(entity.id() + " to " + new TreeSet<>(streams));
            expecting.ifPresent(version -> words.append(" expecting ").append(version));
            sourceVersion.ifPresent(version -> words.append(" source ").append(version));
            state.ifPresent(json -> words.append(" state ").append(json));
            key.ifPresent(text -> words.append(" key ").append(text));
            events.forEach(event -> words.append(' ')
                    .append(event.deleted() ? "deleted" : event.payload())
                    .append(event.headers().isEmpty() ? "" : event.headers()));
            return words.toString();
        }

        private Route route(String stream, Book book) {
            return new Route(
                    stream.equals("audit") ? 1 : 0, book.number(stream), World.partition(stream, entity), null);
        }

        private static NewEvent with(NewEvent event, List<Route> routes) {
            return new NewEvent(event.id(), event.type(), event.payload(), event.headers(), event.deleted(), routes);
        }
    }

    /**
     * Appends one or several, in the order of their entities. One that is refused may end its transaction, as the guide says,
     * or leave it open; one of several that gives up waiting ends it, since what it locked before differs.
     */
    record Append(int slot, List<Given> batch, boolean waits, boolean goesOn) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return batch.stream()
                    .anyMatch(given -> side.isUnsure(slot, given.entity())
                            || (side.isLocked(slot, given.entity()) && mayWaitOrNot(given)));
        }

        /**
         * Where an append is to be refused by a row that another transaction is changing, it may be refused by what is
         * committed, or wait first. The usual append, and any with a key, goes for the lock; others look first.
         */
        private boolean mayWaitOrNot(Given given) {
            boolean usual = batch.size() == 1
                    && given.events().size() == 1
                    && given.streams().size() == 1;
            boolean compares = given.expecting().isEmpty()
                    ? given.sourceVersion().isPresent()
                    : given.expecting().getAsLong() == 0;
            return compares && !usual && given.key().isEmpty();
        }

        @Override
        public <T> String on(Side<T> side) throws Exception {
            Slot<T> own = side.slot(slot);
            T tx = own.tx();
            List<EntityAppend> appends =
                    batch.stream().map(given -> given.append(side.book)).toList();
            try {
                List<Result> results = side.host.run(
                        tx, side.meeting, () -> side.store.appends().append(tx, appends));
                batch.forEach(given -> own.locked.add(given.entity()));
                if (results.stream().anyMatch(Result.Written.class::isInstance)) {
                    own.wrote();
                }
                return Words.results(results, side.book);
            } catch (FanoutException refused) {
                refused(own);
                throw refused;
            } catch (BlockedException blocked) {
                if (batch.size() > 1) {
                    own.rollback();
                }
                throw blocked;
            }
        }

        private void refused(Slot<?> own) throws Exception {
            if (goesOn) {
                batch.forEach(given -> own.unsure.add(given.entity()));
            } else {
                own.rollback();
            }
        }
    }

    /** Reads an entity as a transaction sees it. */
    record Find(int slot, EntityRef entity) implements Operation {

        @Override
        public <T> String on(Side<T> side) throws Exception {
            T tx = side.slot(slot).tx();
            return side.store.appends().find(tx, entity).map(Words::entity).toString();
        }
    }

    /** Reads streams and children through a transaction. */
    record ReadLayout(int slot) implements Operation {

        @Override
        public <T> String on(Side<T> side) throws Exception {
            T tx = side.slot(slot).tx();
            return side.store
                    .appends()
                    .layout(tx)
                    .map(layout -> Children.words(layout, side.book))
                    .toString();
        }
    }

    /** Writes a row of the application's own. */
    record Put(int slot, String key, String value) implements Operation {

        @Override
        public <T> String on(Side<T> side) throws Exception {
            T tx = side.slot(slot).tx();
            return side.host.run(tx, side.meeting, () -> {
                side.host.put(tx, key, value);
                return "put";
            });
        }
    }

    /** Reads a committed row of the application's own. */
    record Get(String key) implements Operation {

        @Override
        public <T> String on(Side<T> side) throws Exception {
            return side.host.get(key).toString();
        }
    }

    /** Ends a transaction. */
    record End(int slot, boolean commits) implements Operation {

        @Override
        public boolean isSkipped(Side<?> side) {
            return !side.slot(slot).isOpen();
        }

        @Override
        public <T> String on(Side<T> side) throws Exception {
            if (commits) {
                side.slot(slot).commit();
            } else {
                side.slot(slot).rollback();
            }
            return "ended";
        }
    }

    /** Appends in a transaction of the store's own, which fails or not. */
    record InTransaction(Given given, boolean fails) implements Operation {

        @Override
        public <T> String on(Side<T> side) throws Exception {
            try {
                return side.store.appends().inTransaction(tx -> {
                    List<Result> results = side.store.appends().append(tx, List.of(given.append(side.book)));
                    if (fails) {
                        throw new IllegalStateException("on purpose");
                    }
                    return Words.results(results, side.book);
                });
            } catch (IllegalStateException expected) {
                return String.valueOf(expected.getMessage());
            }
        }
    }
}
