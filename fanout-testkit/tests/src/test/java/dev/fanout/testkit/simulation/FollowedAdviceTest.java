// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Status.Problem;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Four events arrive each second for a handler that takes two seconds. Its advice ends the backlog while they keep arriving. */
@Tag("long")
class FollowedAdviceTest {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final CoroutineScheduler scheduler = new CoroutineScheduler(new Random(1));
    private final CoroutineProcess world = scheduler.newProcess();
    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
    private final Fanout<MemoryTransaction> writer = Fanout.builder(database.connect(world)).stream(
                    "assets", stream -> stream.entities("asset"))
            .build();
    private int appended;
    private int handled;

    @AfterEach
    void close() {
        scheduler.close();
    }

    @Test
    void a_transactional_projection_catches_up_with_the_advised_concurrency() {
        Fanout<MemoryTransaction> late = start(child -> child.transactional((event, tx) -> handle()));
        arrive(60);
        int advised = Integer.parseInt(remedy().replaceAll(".*use concurrency\\((\\d+)\\).*", "$1"));

        late.close();
        start(child -> child.transactional((event, tx) -> handle()).concurrency(advised));

        assertCatchesUp();
    }

    @Test
    void three_replicas_of_a_consumer_catch_up_with_the_advised_in_flight() {
        List<Fanout<MemoryTransaction>> replicas =
                List.of(start(ChildSpec::queue), start(ChildSpec::queue), start(ChildSpec::queue));
        replicas.get(0).queue("mail").register(InstanceSpec.of("all").inFlight(4));
        replicas.forEach(replica ->
                replica.queue("mail").consume(ConsumerSpec.of(item -> handle()).concurrency(4)));
        arrive(90);
        assertThat(remedy()).contains("set inFlight to concurrency times replicas");

        replicas.get(0).queue("mail").register(InstanceSpec.of("all").inFlight(3 * 4));

        assertCatchesUp();
    }

    private Fanout<MemoryTransaction> start(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        Fanout<MemoryTransaction> node = Fanout.builder(database.connect(scheduler.newProcess())).stream(
                        "assets", stream -> stream.entities("asset"))
                .child("mail", spec -> child.apply(spec.of("assets")))
                .build();
        node.start();
        return node;
    }

    private Outcome handle() {
        assertThat(world.sleep(2 * SECOND)).isTrue();
        handled++;
        return Outcome.applied();
    }

    private void arrive(int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            try (MemoryTransaction tx = database.begin()) {
                writer.append(tx, Append.to("asset", "e" + appended++).event("changed", null));
                tx.commit();
            }
            scheduler.await(world, SECOND / 4, () -> false);
        }
        assertThat(scheduler.failure()).isNull();
    }

    private String remedy() {
        List<Problem> problems = writer.inspect().problems(writer.status());
        assertThat(problems).hasSize(1);
        return problems.get(0).remedy();
    }

    private void assertCatchesUp() {
        assertThat(appended - handled).isGreaterThan(150);
        arrive(240);
        assertThat(appended - handled).isLessThan(15);
        assertThat(writer.inspect().problems(writer.status())).isEmpty();
    }
}
