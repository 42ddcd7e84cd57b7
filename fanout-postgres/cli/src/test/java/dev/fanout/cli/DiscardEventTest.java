// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.internal.problem.DiscardRefusals;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/** Gives up single events, and traces them. Each test has its own child, whose name is also its entity type. */
@Tag("long")
@FanoutTest
class DiscardEventTest {

    private static final List<String> APPLIED = new CopyOnWriteArrayList<>();
    private static final Set<String> FAILED = ConcurrentHashMap.newKeySet();
    private static Map<String, String> environment;
    private static Fanout<Connection> node;

    private record Rebuildable(Projection handler) implements Projection, Generations<Projection> {
        @Override
        public Outcome apply(Event event) throws Exception {
            return handler.apply(event);
        }

        @Override
        public void reset() {}

        @Override
        public Projection open(int generation) {
            return this;
        }
    }

    @BeforeAll
    static void start(TestDatabase database) {
        environment = Run.environment(database);
        Projection projection = event -> {
            if (event.type().equals("Throws")) {
                FAILED.add(event.entity().type());
                throw new IllegalArgumentException("too long");
            }
            if (event.type().equals("Parks")) {
                return Outcome.park("too long");
            }
            APPLIED.add(event.entity().type() + event.version());
            return Outcome.applied();
        };
        var builder = Fanout.builder(PostgresStore.of(database.pool(8)))
                .settings(Settings.defaults()
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100)));
        for (String name : List.of("retried", "parked", "refused", "dropped")) {
            builder.stream(name + "-in", s -> s.entities(name).partitions(1))
                    .child(name, c -> c.of(name + "-in").projection(projection));
        }
        builder.stream("tickets", s -> s.entities("ticket").partitions(1));
        for (String type : List.of("Opened", "Closed")) {
            builder.child(
                    type.equals("Opened") ? "opener" : "closer",
                    c -> c.of("tickets").filter(Filter.type(type)).projection(projection));
        }
        builder.stream("strict-in", s -> s.entities("strict").partitions(1))
                .child(
                        "strict",
                        c -> c.of("strict-in")
                                .projection(new Rebuildable(projection))
                                .strictOrder());
        builder.stream("orders", s -> s.entities("order").partitions(1))
                .child(
                        "charge",
                        c -> c.of("orders")
                                .filter(Filter.type("Throws"))
                                .projection(projection)
                                .maxAttempts(3)
                                .retrySchedule(Duration.ofMillis(10))
                                .fallback((event, cause) -> {}));
        node = builder.build();
        node.start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void one_command_gives_up_an_event_that_is_being_retried() throws Exception {
        append(EntityRef.of("retried", "1"), "Throws");
        eventually(() -> FAILED.contains("retried"));
        eventually(() -> run("status").out().contains("`fanout parked discard retried retried 1 --event-version 1`"));

        for (String line : List.of("parked show retried retried 1", "parked discard retried retried 1 --yes")) {
            assertThat(run(line).exits(4).err())
                    .contains("is not parked", "fanout parked discard --event-version 1 retried retried 1")
                    .doesNotContain("Check the type");
        }
        assertThat(run("parked show retried retried 2").exits(4).err()).contains("Check the type");
        assertThat(run("parked discard retried retried 1 --event-version 1")
                        .exits(5)
                        .err())
                .contains("discard version 1 of default/retried/1");

        JsonNode result = run("parked discard retried retried 1 --event-version 1 --yes --json")
                .exits(0)
                .json();

        assertThat(result.path("version").asLong()).isOne();
        assertThat(result.at("/entity/id").asString()).isEqualTo("1");
        eventually(() -> run("trace retried 1").out().matches("(?s).*retried +discarded.*"));
        JsonNode delivery = run("trace retried 1 --json").json().at("/deliveries/0");
        assertThat(delivery.path("state").asString()).isEqualTo("excluded");
        assertThat(delivery.path("discardedVersions").toString()).isEqualTo("[1]");
    }

    @Test
    void the_suggested_command_keeps_the_good_event_behind_a_parked_one() throws Exception {
        park(new EntityRef("acme", "parked", "1"), "Parks", "Good");
        String suggested = "parked discard --event-version 1 --tenant=acme parked parked 1";

        assertThat(run("parked show parked parked 1 --tenant acme").exits(0).out())
                .contains("only this event: fanout " + suggested, "To drop 2 parked events: fanout parked discard");
        assertThat(run("parked discard parked parked 1 --tenant acme").exits(5).err())
                .contains("discard 2 parked events");
        assertThat(run(suggested + " --yes").exits(0).out()).contains("Discarded version 1 of acme/parked/1");

        eventually(() -> APPLIED.contains("parked2"));
        eventually(() -> run("trace parked 1 --tenant acme").out().matches("(?s).*parked +applied +2.*"));
        assertThat(run("trace parked 1 --tenant acme").out())
                .contains("DISCARDED IN")
                .containsPattern("Parks +parked");
    }

    @Test
    void a_fallback_does_not_read_as_applied_or_caught_up() throws Exception {
        append(EntityRef.of("order", "1"), "Throws");
        eventually(() -> run("trace order 1 --json")
                .json()
                .at("/deliveries/0/state")
                .asString()
                .equals("fell_back"));
        append(EntityRef.of("order", "1"), "Shipped");

        eventually(() -> run("trace order 1").out().matches("(?s).*charge +fell back after 3 attempts +1\\s.*"));
        assertThat(run("trace order 1").out())
                .contains("FELL BACK IN")
                .containsPattern(
                        "1 +charge +fell back after 3 attempts +\\S+Z +java.lang.IllegalArgumentException: too long");
        JsonNode outcome = run("trace order 1 --json --limit 1").json().at("/deliveries/0/outcomes/0");
        assertThat(outcome.path("attempts").asInt()).isEqualTo(3);
        assertThat(outcome.path("cause").asString()).contains("too long");
    }

    @Test
    void a_refusal_changes_nothing_and_says_why() throws Exception {
        EntityRef entity = EntityRef.of("refused", "1");
        append(entity, "Good");
        park(entity, "Parks", "Good");
        String command = "parked discard refused refused 1 --yes --event-version ";

        assertThat(run(command + 1).exits(4).err()).contains("nothing was changed", "has applied version 1");
        assertThat(run(command + 3).exits(4).err()).contains("nothing was changed", "name the version that fails");
        assertThat(run(command + 4).exits(4).err()).contains("from 1 to 3");
        run(command + "2 --instance billing").exits(64);
        run("parked discard refused --all --yes --event-version 2").exits(64);
        node.children().pause("refused");
        assertThat(run(command + 2).exits(4).err()).contains("nothing was changed", "Resume it");

        assertThat(node.children().parked("refused", entity).orElseThrow().waiting())
                .isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DISCARDED")
    void every_refusal_names_the_child(DiscardResult result) {
        assertThat(DiscardRefusals.explain(result, "totals", 7)).contains("totals");
    }

    @Test
    void handlers_of_different_event_types_are_both_caught_up() throws Exception {
        append(EntityRef.of("ticket", "1"), "Opened", "Closed");

        eventually(() -> run("trace ticket 1").out().matches("(?s).*closer +applied +2.*opener +caught up +1.*"));

        JsonNode deliveries = run("trace ticket 1 --json").json().path("deliveries");
        assertThat(deliveries)
                .extracting(one -> one.path("caughtUp").asBoolean())
                .containsExactly(true, true);
        assertThat(deliveries).extracting(one -> one.path("state").asString()).containsExactly("applied", "excluded");
    }

    @Test
    void the_events_of_a_discarded_entity_read_as_discarded() throws Exception {
        EntityRef entity = EntityRef.of("dropped", "1");
        park(entity, "Parks");
        run("parked discard dropped dropped 1 --yes").exits(0);

        eventually(() -> run("trace dropped 1").out().matches("(?s).*dropped +discarded +0.*"));
        assertThat(run("trace dropped 1").out()).containsPattern("1 +dropped +discarded +\\S+Z +.*too long");
        assertThat(run("trace dropped 1 --json")
                        .json()
                        .at("/deliveries/0/discardedVersions")
                        .toString())
                .isEqualTo("[1]");

        append(entity, "Throws");
        eventually(() -> FAILED.contains("dropped"));
        assertThat(run("parked show dropped dropped 1").err()).contains("--event-version 2 ");
    }

    @Test
    void the_command_of_the_status_gives_an_event_up_again_in_each_rebuild() throws Exception {
        append(EntityRef.of("strict", "1"), "Throws", "Good");
        eventually(() -> run("trace strict 1").out().contains("Failing in strict:"));
        assertThat(run("trace strict 1").out()).containsPattern("strict +failing .*too long");
        followStatus("strict");
        assertThat(run("trace strict 1").out()).doesNotContain("too long");

        node.rebuilds().start("strict");
        followStatus("strict");
        eventually(() -> node.rebuilds().latest("strict").orElseThrow().state().isOver());
        assertThat(run("trace strict 1").out()).containsPattern("Throws +strict");

        node.rebuilds().start("strict", Rebuilds.Option.BESIDE);
        assertThat(run("parked discard strict strict 1 --event-version 1 --yes").out())
                .contains("in the running rebuild", "strict@1");
        followStatus("strict@1");
    }

    private static void followStatus(String child) throws Exception {
        String command = "parked discard " + child + " strict 1 --event-version 1";
        eventually(() -> run("status").out().contains("`fanout " + command + "`"));
        assertThat(run(command).exits(5).err())
                .contains("never receives, except in a later rebuild, and run no fallback");
        run(command + " --yes").exits(0);
        eventually(() -> APPLIED.remove("strict2"));
        eventually(() ->
                node.status().children().stream().noneMatch(one -> one.child().equals(child) && one.pending() > 0));
    }

    private static void append(EntityRef entity, String... types) throws Exception {
        for (String type : types) {
            node.inTransaction(tx -> node.append(tx, Append.to(entity).eventJson(type, "{}")));
        }
    }

    private static void park(EntityRef entity, String... types) throws Exception {
        append(entity, types);
        eventually(() -> node.children()
                .parked(entity.type(), entity)
                .filter(parked -> parked.waiting() == types.length)
                .isPresent());
    }

    private static Run run(String line) {
        return Run.of(environment, line.split(" ", -1));
    }
}
