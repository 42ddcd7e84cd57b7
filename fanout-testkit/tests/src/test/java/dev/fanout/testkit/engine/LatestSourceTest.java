// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Adds a child to a stream that includes {@code prices}, whose policy {@code latest} has pruned events. */
@Tag("long")
class LatestSourceTest extends VirtualScene {

    private final List<String> received = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({
        "plain,",
        "waived,",
        "filtered,",
        "oneSource,",
        "inferred, joins(false)",
        "ownType, joins(false)",
        "declared, joins(false)",
        "strict, joins(false)",
        "policyChanged, another policy",
        "onlyReminder, and kept price.reminded"
    })
    void only_a_child_that_may_need_the_pruned_events_is_reported(String kind, String cause) {
        Fanout<MemoryTransaction> shop = shop().build();
        shop.start();
        save(shop, "price", "p1", "saved");
        save(shop, "order", "o1", "saved");
        save(shop, "price", "p1", kind.equals("onlyReminder") ? "reminded" : "saved");
        save(shop, "price", "p2", "saved");
        time.pass(MINUTE);
        Storage.of(connect())
                .leases()
                .survey()
                .heads()
                .keySet()
                .forEach(log -> database.ageRecords(log, Long.MAX_VALUE, Duration.ofDays(30)));
        time.pass(MINUTE.multipliedBy(3));
        shop.close();

        Fanout<MemoryTransaction> fanout = shop().stream("sales", stream -> switch (kind) {
                    case "oneSource", "declared" -> stream.including("prices");
                    case "ownType" -> stream.entities("refund").including("prices", "orders");
                    default -> stream.including("prices", "orders");
                })
                .child("revenue", child -> declare(kind, child.of("sales").fromHistory()))
                .build();
        if (kind.equals("policyChanged")) {
            fanout.rebuilds().setHistoryPolicy("prices", HistoryPolicy.all());
        }
        fanout.start();
        time.pass(MINUTE);

        assertThat(received).contains("p2 1").doesNotContain("p1 1");
        List<String> causes = fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("rebuild_incomplete"))
                .map(Status.Problem::cause)
                .toList();
        if (cause == null) {
            assertThat(causes).isEmpty();
            assertThat(received).contains("p1 2");
        } else {
            assertThat(causes).singleElement().asString().contains(cause);
        }
    }

    private ChildSpec<MemoryTransaction> declare(String kind, ChildSpec<MemoryTransaction> child) {
        ChildSpec<MemoryTransaction> transactional = child.transactional((event, tx) -> {
            received.add(event.entity().id() + " " + event.version());
            return Outcome.applied();
        });
        return switch (kind) {
            case "plain" ->
                child.projection(event -> {
                    received.add(event.entity().id() + " " + event.version());
                    return Outcome.applied();
                });
            case "waived", "policyChanged" -> transactional.joins(false);
            case "filtered", "onlyReminder" -> transactional.filter(Filter.type("price.saved"));
            case "declared" -> transactional.joins(true);
            case "strict" -> transactional.strictOrder().filter(Filter.type("price.saved"));
            default -> transactional;
        };
    }

    private FanoutBuilder<MemoryTransaction> shop() {
        return Fanout.builder(connect()).stream(
                "prices", stream -> stream.entities("price").history(HistoryPolicy.latest()))
                .stream("orders", stream -> stream.entities("order"));
    }

    private void save(Fanout<MemoryTransaction> fanout, String type, String id, String verb) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to(type, id).event(type + "." + verb, null));
            tx.commit();
        }
    }
}
