// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.postgres.tests.differential.Publications.Held;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Nodes come and go, and take leases. Nodes are named by the order of their joining. */
final class Nodes {

    private Nodes() {}

    /** A node comes. */
    record Join(Set<String> children) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            side.book.joined(side.store.leases().join("node", Duration.ofSeconds(10 + children.size()), children));
            return "joined";
        }
    }

    /** A node lives. */
    record Beat(int node) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return "beat " + side.store.leases().beat(side.book.node(node));
        }
    }

    /** A node says what it can run. */
    record Knows(int node, Set<String> children) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            side.store.leases().knows(side.book.node(node), children);
            return "said";
        }
    }

    /** A node goes. */
    record Remove(int node) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            side.store.leases().remove(side.book.node(node));
            return "removed";
        }
    }

    /** A node takes a resource, by the token that it has heard of last or just seen, or by one that is not there. */
    record Take(String resource, int node, int off) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Optional<Lease> taken = take(side.book.lease(resource, true).token() + off, side);
            if (taken.isEmpty() && off == 0) {
                taken = take(token(side), side);
            }
            taken.ifPresent(side.book::took);
            return taken.map(lease -> lease.resource() + " " + lease.token()).toString();
        }

        private Optional<Lease> take(long seen, Side<?> side) {
            return side.store.leases().take(resource, Math.max(0, seen), side.book.node(node));
        }

        private long token(Side<?> side) {
            return side.store.leases().survey().leases().stream()
                    .filter(held -> held.resource().equals(resource))
                    .mapToLong(Leases.Held::token)
                    .findFirst()
                    .orElse(0);
        }
    }

    /** The first node takes the lanes and what the children have. */
    record TakeAll() implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Stream<String> lanes = IntStream.range(0, World.LANES).mapToObj(lane -> "lane/" + lane);
            Stream<String> partitions = World.CHILDREN.stream()
                    .flatMap(child -> IntStream.range(0, World.partitionsOf(child))
                            .mapToObj(partition -> "child/" + child + "/" + partition));
            Map<String, Long> tokens = side.store.leases().survey().leases().stream()
                    .collect(Collectors.toMap(Leases.Held::resource, Leases.Held::token));
            Stream.concat(lanes, partitions)
                    .flatMap(
                            resource -> side
                                    .store
                                    .leases()
                                    .take(resource, tokens.getOrDefault(resource, 0L), side.book.node(0))
                                    .stream())
                    .forEach(side.book::took);
            return "taken";
        }
    }

    /** A node gives a resource back. */
    record Release(String resource, Held held) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            side.store.leases().release(held.of(resource, side.book));
            return "released";
        }
    }

    /** Reads everything at one moment. A resource that nobody has had may be there or not. */
    record Survey() implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Leases.Survey survey = side.store.leases().survey();
            side.book.met(survey.layout());
            return nodes(survey, side.book) + leases(survey, side.book) + heads(survey, side.book)
                    + Children.words(survey.layout(), side.book) + asked(survey, side.book) + "\n    "
                    + survey.incarnation();
        }

        private static String nodes(Leases.Survey survey, Book book) {
            return survey.nodes().stream()
                    .sorted(Comparator.comparingLong(Leases.Node::no))
                    .map(node -> "\n    " + book.nodeName(node.no()) + " " + node.heartbeat() + " " + node.leaseLength()
                            + " " + new TreeSet<>(node.children()))
                    .collect(Collectors.joining());
        }

        private static String leases(Leases.Survey survey, Book book) {
            return survey.leases().stream()
                    .filter(held -> held.node().isPresent() || held.token() > 0)
                    .sorted(Comparator.comparing(Leases.Held::resource))
                    .map(held -> "\n    " + held.resource() + " " + held.token() + " of " + owner(held, book)
                            + (survey.ended().contains(held.resource()) ? ", ended" : ""))
                    .collect(Collectors.joining());
        }

        private static String owner(Leases.Held held, Book book) {
            return held.node().isPresent() ? book.nodeName(held.node().getAsLong()) : "nobody";
        }

        private static String heads(Leases.Survey survey, Book book) {
            return survey.heads().entrySet().stream()
                    .map(head -> "\n    " + book.partition(head.getKey()) + " up to " + head.getValue())
                    .sorted()
                    .collect(Collectors.joining());
        }

        private static String asked(Leases.Survey survey, Book book) {
            return survey.asked().stream()
                    .map(asked -> "\n    asked of " + book.attachment(asked.attachment()) + "/" + asked.partition())
                    .sorted()
                    .collect(Collectors.joining());
        }
    }
}
