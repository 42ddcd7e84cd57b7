// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import dev.fanout.postgres.tests.torture.History.Effect;
import dev.fanout.postgres.tests.torture.History.End;
import dev.fanout.postgres.tests.torture.History.Fact;
import dev.fanout.postgres.tests.torture.History.Fate;
import dev.fanout.postgres.tests.torture.History.HandOut;
import dev.fanout.postgres.tests.torture.History.Kind;
import dev.fanout.postgres.tests.torture.History.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Judges the lines of a queue whose history has come to rest and whose lines are empty: each instance got every event of its tenant that
 * it wants, and no other; each was done once, and not handed out again after that; what was handed out again before has a
 * cause; and the events of an entity came in the order of versions.
 *
 * <p>Times are those of the processes: that of a claim or of an answer lies between the two moments that were recorded around it. A
 * finding holds wherever it lay. The queue's own count of attempts says in which order an item was handed out.
 */
final class LineChecker {

    /**
     * The line of an instance, in order.
     *
     * @param tenant whose it is
     * @param wants which of the tenant's events it is to get
     */
    record Line(String tenant, Predicate<Fact> wants) {

        boolean gets(Fact fact) {
            return fact.tenant().equals(tenant) && wants.test(fact);
        }
    }

    private static final Comparator<HandOut> IN_ORDER =
            Comparator.comparingInt(HandOut::attempt).thenComparingLong(HandOut::asked);

    private final History history;
    private final Map<String, Line> lines;
    private final long lease;
    private final Origins origins;
    private final Map<String, Map<UUID, List<HandOut>>> items = new HashMap<>();
    private final Set<UUID> seen = new HashSet<>();
    private final List<String> findings = new ArrayList<>();

    private LineChecker(History history, Map<String, Line> lines, Duration lease) {
        this.history = history;
        this.lines = lines;
        this.lease = lease.toNanos() / 1_000;
        this.origins = new Origins(history.transactions());
        history.effects().stream().map(Effect::fact).map(Fact::event).forEach(seen::add);
        lines.keySet().forEach(line -> items.put(line, new HashMap<>()));
        history.handOuts().stream().sorted(IN_ORDER).forEach(one -> {
            seen.add(one.fact().event());
            items.get(one.line())
                    .computeIfAbsent(one.fact().event(), event -> new ArrayList<>())
                    .add(one);
        });
    }

    /** Returns what is wrong with the lines of a history; nothing if all is well. */
    static List<String> check(History history, Map<String, Line> lines, Duration lease) {
        LineChecker checker = new LineChecker(history, lines, lease);
        checker.findPhantoms();
        checker.findLost();
        checker.items.values().stream().flatMap(line -> line.values().stream()).forEach(checker::judge);
        checker.findDisorder();
        return checker.findings;
    }

    /** How many items a history has; the rest of its hand-outs are repeats. */
    static long items(History history) {
        return history.handOuts().stream()
                .map(one -> one.line() + " " + one.fact().event())
                .distinct()
                .count();
    }

    private void findPhantoms() {
        for (HandOut one : history.handOuts()) {
            Line line = lines.get(one.line());
            origins.refute(one.fact()).ifPresent(why -> findings.add("phantom: " + one.line() + " got " + why));
            if (!one.fact().tenant().equals(line.tenant())) {
                findings.add("foreign: " + one);
            } else if (!line.gets(one.fact())) {
                findings.add("unwanted: " + one);
            }
        }
    }

    /** Whatever was seen anywhere of a transaction whose end nobody knows was committed, and so all of it was. */
    private void findLost() {
        for (Transaction one : history.transactions()) {
            boolean committed = one.end() == End.COMMITTED
                    || (one.end() == End.UNKNOWN && one.facts().stream().anyMatch(fact -> seen.contains(fact.event())));
            if (committed) {
                one.facts()
                        .forEach(fact -> lines.forEach((name, line) -> {
                            if (line.gets(fact) && doneSince(name, fact) == Long.MAX_VALUE) {
                                findings.add("lost: " + name + " has not done " + fact + " of " + one.name());
                            }
                        }));
            }
        }
    }

    private List<HandOut> of(String line, Fact fact) {
        return items.get(line).getOrDefault(fact.event(), List.of());
    }

    /** The first moment at which an item may have been done; never, if nobody who had it said so or was refused. */
    private long doneSince(String line, Fact fact) {
        LongSummaryStatistics certain = sent(line, fact, Fate.ACKNOWLEDGED);
        return certain.getCount() > 0
                ? certain.getMin()
                : sent(line, fact, Fate.ACKNOWLEDGING).getMin();
    }

    private LongSummaryStatistics sent(String line, Fact fact, Fate fate) {
        return of(line, fact).stream()
                .filter(one -> one.fate() == fate)
                .mapToLong(HandOut::sent)
                .summaryStatistics();
    }

    /** What became of one event in one line. */
    private void judge(List<HandOut> ofOne) {
        List<HandOut> done =
                ofOne.stream().filter(one -> one.fate() == Fate.ACKNOWLEDGED).toList();
        if (done.size() > 1) {
            findings.add("doubled: " + done);
        }
        for (HandOut end : done) {
            ofOne.stream()
                    .filter(one -> one.attempt() > end.attempt()
                            || one.asked() > end.ended().orElseThrow())
                    .forEach(one -> findings.add("again: " + one + " after " + end));
        }
        for (int i = 1; i < ofOne.size(); i++) {
            if (!explains(ofOne.subList(0, i), ofOne.get(i))) {
                findings.add("unexplained: " + ofOne.get(i) + " after " + ofOne.get(i - 1));
            }
        }
    }

    /**
     * Each attempt of an item has its own number, but for what was claimed last before the server crashed: that may be forgotten. Which of
     * two was handed out first can't be told then: who asked earlier may have waited for the server to come back. A claim
     * that its consumer has undone uses up no number.
     */
    private boolean explains(List<HandOut> before, HandOut next) {
        int last = before.get(before.size() - 1).attempt();
        return last == next.attempt()
                ? before.stream().anyMatch(one -> crashed(one, next) || crashed(next, one))
                        || before.stream()
                                .filter(one -> one.attempt() == last)
                                .allMatch(one -> isUndoneBefore(one, next) || isUndoneBefore(next, one))
                : before.stream().filter(one -> one.attempt() == last).anyMatch(one -> isOver(one, next));
    }

    private static boolean isUndoneBefore(HandOut first, HandOut next) {
        return first.fate() == Fate.UNCLAIMING && first.sent() <= next.begun();
    }

    private boolean crashed(HandOut first, HandOut next) {
        return history.causes().stream()
                .filter(cause -> cause.kind() == Kind.CRASH_OF_SERVER)
                .anyMatch(cause -> first.asked() <= cause.at() && cause.at() <= next.begun());
    }

    /** It was given back before the next one got it, or its lease was over. */
    private boolean isOver(HandOut one, HandOut next) {
        boolean back = one.fate() == Fate.GIVEN_BACK || one.fate() == Fate.GIVING_BACK;
        return (back && one.sent() <= next.begun()) || one.asked() + lease <= next.begun();
    }

    /** Nobody gets an event before the one below it is done, but together with that. */
    private void findDisorder() {
        items.forEach((line, events) -> {
            Map<String, List<Fact>> entities = events.values().stream()
                    .map(ofOne -> ofOne.get(0).fact())
                    .sorted(Comparator.comparingLong(Fact::version))
                    .collect(Collectors.groupingBy(Fact::entity));
            for (List<Fact> versions : entities.values()) {
                for (int i = 1; i < versions.size(); i++) {
                    findDisorder(line, versions.get(i - 1), versions.get(i));
                }
            }
        });
    }

    private void findDisorder(String line, Fact before, Fact fact) {
        long done = doneSince(line, before);
        of(line, fact).stream()
                .filter(one -> one.begun() < done)
                .filter(one -> of(line, before).stream().noneMatch(one::isOfOneClaimWith))
                .forEach(one -> findings.add("disorder: " + one + " while " + before + " was not done"));
    }
}
