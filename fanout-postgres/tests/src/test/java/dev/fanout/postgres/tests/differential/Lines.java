// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Queues.Subscription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What one store's numbers of instances stand for, and what consumers have got of their lines. */
final class Lines {

    /** By the instance's name, in the order of registration: one that was removed may come again under another number. */
    private final Map<String, List<Subscription>> instances = new TreeMap<>();

    private final Map<Long, String> names = new HashMap<>();
    private final List<List<Claim>> hands = new ArrayList<>();
    private long change;

    void met(List<Subscription> changes) {
        changes.stream().sorted(Comparator.comparingLong(Subscription::no)).forEach(this::met);
    }

    private void met(Subscription one) {
        change = Math.max(change, one.change());
        String name = World.instance(one.tenant(), one.id());
        List<Subscription> known = instances.computeIfAbsent(name, n -> new ArrayList<>());
        if (names.putIfAbsent(one.no(), name + " no. " + (known.size() + 1)) == null) {
            known.add(one);
        } else {
            known.replaceAll(before -> before.no() == one.no() ? one : before);
        }
    }

    /** The number of the last change that was heard of. */
    long change() {
        return change;
    }

    String name(long no) {
        return names.getOrDefault(no, "an unknown instance");
    }

    /** The number that an instance had last, or one that none ever had. */
    long no(String name) {
        List<Subscription> known = instances.getOrDefault(name, List.of());
        return known.isEmpty() ? 1_000_000 : known.get(known.size() - 1).no();
    }

    boolean isEmpty() {
        return instances.isEmpty();
    }

    /** All that there ever were, in an order that is the same on both sides. */
    Stream<Subscription> all() {
        return instances.values().stream().flatMap(List::stream);
    }

    /** Notes what a claim has brought, in an order that is the same on both sides. */
    void took(List<Claim> claims) {
        if (!claims.isEmpty()) {
            hands.add(claims);
        }
    }

    boolean isEmptyHanded() {
        return hands.isEmpty();
    }

    /** Some of what a claim has brought: of the last one or of one before, settled since or not. */
    List<Claim> some(int before, long seed) {
        Random random = new Random(seed);
        List<Claim> all = hands.get(Math.floorMod(hands.size() - 1 - before, hands.size()));
        List<Claim> some = all.stream().filter(claim -> random.nextInt(3) > 0).toList();
        return some.isEmpty() ? all : some;
    }
}
