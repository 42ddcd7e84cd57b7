// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.UnknownChildException;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

/** Changes a delay by a deploy or at run time. */
class DelayChangeTest {

    private static final Duration DELAY = Duration.ofMinutes(2);
    private static final Duration SECONDS = Duration.ofSeconds(3);

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final InstantSource clock = () -> Instant.EPOCH.plusNanos(time.nanoTime());
    private final MemoryDatabase database = MemoryDatabase.create(clock.withZone(ZoneOffset.UTC));
    private final Deliveries reminders = new Deliveries();

    @Test
    void a_shorter_delay_waits_for_the_nodes_that_declare_the_longer_one() {
        Fanout<MemoryTransaction> fanout = started();
        append(fanout);

        declaring(database.connect(time.another()), Duration.ZERO).build().start();

        time.pass(DELAY.minusSeconds(5));
        assertThat(reminders.count()).isZero();
        time.pass(Duration.ofSeconds(7));
        assertThat(reminders.count()).isOne();
    }

    @Test
    void a_delay_that_is_changed_holds_on_every_node_at_its_next_look() {
        Fanout<MemoryTransaction> fanout = started();
        append(fanout);
        time.pass(SECONDS);

        assertThat(fanout.children().delay("reminders", DELAY.multipliedBy(3))).isTrue();
        assertThat(fanout.children().delay("reminders", DELAY.multipliedBy(3))).isFalse();
        time.pass(DELAY.multipliedBy(3).minus(SECONDS).minusSeconds(1));
        assertThat(reminders.count()).isZero();
        time.pass(SECONDS);
        assertThat(reminders.count()).isOne();

        append(fanout);
        time.pass(SECONDS);
        assertThat(fanout.children().delay("reminders", Duration.ZERO)).isTrue();
        time.pass(SECONDS);
        assertThat(reminders.count()).isEqualTo(2);
        assertThat(fanout.children().list().get(0).delay()).isZero();
    }

    @Test
    void a_delay_that_is_none_and_one_of_nobody_are_refused() {
        Fanout<MemoryTransaction> fanout = started();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> fanout.children().delay("reminders", Duration.ofDays(366)))
                .withMessageContainingAll("reminders", "365 days");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fanout.children().delay("reminders", Duration.ofNanos(-1)));
        assertThatThrownBy(() -> fanout.children().delay("nobody", DELAY)).isInstanceOf(UnknownChildException.class);
    }

    @Test
    void attaching_at_run_time_changes_the_delay() {
        Fanout<MemoryTransaction> fanout = started();
        append(fanout);

        fanout.children()
                .attach(ChildSpec.<MemoryTransaction>named("reminders")
                        .of("assets")
                        .projection(reminders));

        time.pass(Duration.ofSeconds(20));
        assertThat(reminders.count()).isOne();
    }

    private Fanout<MemoryTransaction> started() {
        Fanout<MemoryTransaction> fanout =
                declaring(database.connect(time), DELAY).build();
        fanout.start();
        time.pass(SECONDS);
        return fanout;
    }

    private FanoutBuilder<MemoryTransaction> declaring(MemoryStore store, Duration delay) {
        return Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("reminders", c -> c.of("assets").delay(delay).projection(reminders));
    }

    private void append(Fanout<MemoryTransaction> fanout) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("asset", "1").event("made", 1));
            tx.commit();
        }
    }
}
