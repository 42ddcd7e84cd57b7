// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.spi.Claims;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Holding;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks claimed queue items: their instance, their claimant, their delivery order, and that no acknowledged item is
 * redelivered.
 */
final class LineRules {

    private final Verdict verdict;
    private final Model model;
    private final Clock clock;
    private final Map<Long, Line> lines = new HashMap<>();

    private record Item(long entityNo, long version) {

        static Item of(Claim claim) {
            return new Item(claim.entityNo(), claim.version());
        }
    }

    /** An instance queue's completed items, and the lease expiry of its in-flight items by the database clock. */
    private record Line(InstanceSpec spec, Set<Item> done, Map<Item, Instant> flights) {

        @Override
        public String toString() {
            return spec.tenant() + "/" + spec.id();
        }
    }

    LineRules(Verdict verdict, Model model, Clock clock) {
        this.verdict = verdict;
        this.model = model;
        this.clock = clock;
    }

    /** Records a registered instance. */
    void registered(long no, InstanceSpec spec) {
        lines.putIfAbsent(no, new Line(spec, new HashSet<>(), new HashMap<>()));
    }

    /** Returns the number of completed items of an instance queue. */
    long done(long no) {
        Line line = lines.get(no);
        return line == null ? 0 : line.done().size();
    }

    /** Checks newly claimed items, after expired claims have been released. */
    void claimed(List<Long> of, List<Claim> got, Duration lease, Claims claims) {
        Instant now = clock.instant();
        lines.forEach((no, line) -> {
            if (of.contains(no)) {
                line.flights().values().removeIf(until -> !until.isAfter(now));
            }
        });
        Set<Item> together = new HashSet<>();
        for (Claim claim : got) {
            Line line = lines.get(claim.line());
            if (line != null) {
                claimed(line, claim, together, claims);
                together.add(Item.of(claim));
                line.flights().put(Item.of(claim), now.plus(lease));
            }
        }
    }

    private void claimed(Line line, Claim claim, Set<Item> together, Claims claims) {
        Item item = Item.of(claim);
        EntityRef entity = model.published.entity(claim.entityNo()).orElseThrow();
        String what = "v" + claim.version() + " of " + entity;
        if (!entity.tenant().equals(line.spec().tenant())) {
            broken(line, "was handed " + what + ", which is another tenant's");
        }
        List<Entry> of = model.published.of(Child.LINES, entity);
        if (of.stream().anyMatch(entry -> entry.version() == claim.version() && !wants(line, entry))) {
            broken(line, "was handed " + what + ", which its filter keeps out");
        }
        if (line.done().contains(item)) {
            broken(line, "was handed " + what + " again, which had been acknowledged");
        }
        if (line.flights().containsKey(item)) {
            broken(line, "was handed " + what + ", which is in somebody else's hands");
        }
        int busy = line.flights().size();
        if (busy >= line.spec().inFlight()) {
            broken(line, "was handed " + what + " although " + busy + " of its items were in flight");
        }
        if (line.spec().policy() == Policy.FIFO) {
            order(line, claim, of, together, claims);
        }
    }

    private static boolean wants(Line line, Entry entry) {
        return line.spec().filter().passesType(entry.type());
    }

    /**
     * Checks that earlier versions are completed, dead, or claimed by the same consumer, which processes them in order.
     */
    private void order(Line line, Claim claim, List<Entry> of, Set<Item> together, Claims claims) {
        for (Entry before : of) {
            Item item = new Item(before.entityNo(), before.version());
            if (before.version() < claim.version()
                    && !line.done().contains(item)
                    && !together.contains(item)
                    && !isDead(claims, claim.line(), item)) {
                broken(line, "was handed v" + claim.version() + " before " + before);
            }
        }
    }

    private static boolean isDead(Claims claims, long line, Item item) {
        return claims.dead(List.of(line), Integer.MAX_VALUE).stream()
                .anyMatch(dead -> Item.of(dead.claim()).equals(item));
    }

    /** Marks items as completed, except those whose claims were lost. */
    void acknowledged(List<Claim> asked, List<Claim> lost) {
        for (Claim claim : asked) {
            Line line = lines.get(claim.line());
            if (line != null && !lost.contains(claim)) {
                line.flights().remove(Item.of(claim));
                if (!line.done().add(Item.of(claim))) {
                    broken(line, "had v" + claim.version() + " of entity " + claim.entityNo() + " acknowledged twice");
                }
            }
        }
    }

    /** Records that items were released or their leases extended. */
    void held(List<Claim> asked, List<Claim> lost, Holding how) {
        for (Claim claim : asked) {
            Line line = lines.get(claim.line());
            if (line != null && !lost.contains(claim)) {
                line.flights().remove(Item.of(claim));
                if (how.inFlight()) {
                    line.flights().put(Item.of(claim), clock.instant().plus(how.after()));
                }
            }
        }
    }

    /** Clears in-flight claims, which need not survive a crash. Acknowledgements must survive. */
    void crashed() {
        lines.values().forEach(line -> line.flights().clear());
    }

    private void broken(Line line, String seen) {
        verdict.broken(Invariant.LINES, line + " " + seen);
    }
}
