// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.postgres.rollup.Total;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Checks that every derived store equals what the primary implies, or that the status says why not. */
final class Oracle {

    private final Application application;
    private final Primary primary;

    Oracle(Application application, Primary primary) {
        this.application = application;
        this.primary = primary;
    }

    /** Returns the pending work if there is any, and otherwise the differences that the status does not explain. */
    List<String> findings() throws Exception {
        Fanout<Connection> fanout = application.fanout();
        Status status = fanout.status();
        List<String> findings = new ArrayList<>();
        if (!status.isDrained()) {
            findings.add("not drained: outbox " + status.waiting());
            status.children().stream()
                    .filter(child -> child.pending() > 0 || child.lag().events() > 0)
                    .forEach(child -> findings.add(child.toString()));
            return findings;
        }
        application.stores.forEach((name, store) -> {
            if (!needsRebuild(status, name)) {
                Set<EntityRef> parked = fanout.children().parked(name).stream()
                        .filter(entity -> name.equals(LimitedAttempts.CHILD)
                                ? !application.limited.hasFallback()
                                : needsOperator(entity.cause()))
                        .map(ParkedEntity::entity)
                        .collect(Collectors.toSet());
                compare(name, store, parked, findings);
            }
        });
        compareInstances(status, findings);
        if (!needsRebuild(status, Ledger.CHILD)) {
            compareLedger(findings);
        }
        findings.addAll(application.cache.differences(primary));
        if (!needsRebuild(status, Application.TOTALS) && !application.totalsAreIncomplete) {
            compareTotals(findings);
        }
        return findings;
    }

    /** Returns the events that reached a store whose filter excludes their entity. */
    List<String> strayEvents() {
        List<String> events = new ArrayList<>();
        application.stores.forEach(
                (name, store) -> store.strayEvents.forEach(event -> events.add(name + ": " + event)));
        application.instances.forEach(
                (key, store) -> store.strayEvents.forEach(event -> events.add(key + ": " + event)));
        return events;
    }

    /** An outage that has ended explains no difference, because fanout must retry its failures. */
    private static boolean needsOperator(String cause) {
        return !cause.contains(DerivedStore.OUTAGE);
    }

    static boolean needsRebuild(Status status, String child) {
        return status.children().stream()
                .anyMatch(partition -> partition.child().equals(child) && partition.needsRebuild());
    }

    private void compare(String name, DerivedStore store, Set<EntityRef> reported, List<String> findings) {
        compare(name, store.covers, store::amount, store.completeAfter, reported, findings);
    }

    private void compareLedger(List<String> findings) {
        Ledger ledger = application.ledger;
        Set<EntityRef> parked = application.fanout().children().parked(Ledger.CHILD).stream()
                .map(ParkedEntity::entity)
                .collect(Collectors.toSet());
        compare(Ledger.CHILD, entity -> true, ledger::amount, ledger.completeAfter, parked, findings);
    }

    private void compare(
            String name,
            Predicate<EntityRef> covers,
            Function<EntityRef, Long> amounts,
            long completeAfter,
            Set<EntityRef> reported,
            List<String> findings) {
        for (EntityRef entity : Primary.ENTITIES) {
            Long expected = covers.test(entity) ? primary.amount(entity) : null;
            Long actual = amounts.apply(entity);
            boolean predatesStore = actual == null && !primary.wasWrittenAfter(entity, completeAfter);
            if (!Objects.equals(expected, actual) && !predatesStore && !reported.contains(entity)) {
                findings.add(name + " has " + actual + " for " + entity + ", and the primary has " + expected);
            }
        }
    }

    private void compareInstances(Status status, List<String> findings) {
        Queue queue = application.fanout().queue(Application.QUEUE);
        application.instances.forEach((key, store) -> {
            if (!needsRebuild(status, Application.QUEUE)) {
                Set<EntityRef> dead = queue.dead(key.get(0), key.get(1), 1_000).stream()
                        .filter(item -> needsOperator(item.cause()))
                        .map(item -> item.item().event().entity())
                        .collect(Collectors.toSet());
                compare(key.toString(), store, dead, findings);
            }
        });
    }

    private void compareTotals(List<String> findings) throws Exception {
        for (String tenant : Primary.TENANTS) {
            for (String region : List.of("eu", "us")) {
                long expected = Primary.ENTITIES.stream()
                        .filter(entity -> entity.tenant().equals(tenant)
                                && Primary.region(entity).equals(region))
                        .map(primary::amount)
                        .filter(Objects::nonNull)
                        .mapToLong(Long::longValue)
                        .sum();
                long actual = application
                        .fanout()
                        .inTransaction(tx -> application.totals.total(tx, tenant, region))
                        .map(Total::sum)
                        .map(Number::longValue)
                        .orElse(0L);
                if (actual != expected) {
                    findings.add("the total of " + tenant + "/" + region + " is " + actual + ", not " + expected);
                }
            }
        }
    }
}
