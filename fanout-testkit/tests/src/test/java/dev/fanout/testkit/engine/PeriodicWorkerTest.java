// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.store.PendingChanges;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PeriodicWorkerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final List<Throwable> failures = new ArrayList<>();
    private final List<Duration> hangs = new ArrayList<>();
    private BooleanSupplier probe = () -> false;
    private Runnable batch = () -> {};
    private int checks;
    private Fanout<MemoryTransaction> fanout;

    @BeforeEach
    void start() {
        ScriptedResolver resolver = new ScriptedResolver();
        FanoutBuilder<MemoryTransaction> builder =
                Fanout.builder(storeWith(resolver).asStore());
        EngineAccess.of(builder).periodicWork("resolver", resolver);
        fanout = builder
                .settings(Settings.defaults().handlerTimeout(TIMEOUT).pollInterval(Duration.ofSeconds(1)))
                .listener(new FanoutListener() {
                    @Override
                    public void failed(String child, int partition, int attempts, Throwable cause, Duration pause) {
                        failures.add(cause);
                    }

                    @Override
                    public void hanging(String child, int partition, Duration elapsed) {
                        hangs.add(elapsed);
                    }
                })
                .stream("changes", stream -> stream.entities("change").partitions(1))
                .child("resolver", child -> child.of("changes").projection(resolver))
                .build();
        fanout.start();
        time.pass(TIMEOUT);
    }

    private Storage<MemoryTransaction> storeWith(PendingChanges changes) {
        Storage<MemoryTransaction> store = Storage.of(MemoryDatabase.create().connect(time));
        return Parts.with(store, PendingChanges.class, changes);
    }

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void no_batch_starts_if_the_lease_ends_during_the_probe() {
        List<String> calls = new ArrayList<>();
        batch = () -> calls.add("batch");
        probe = () -> {
            calls.add("probe");
            fanout.children().pause("resolver");
            time.pass(TIMEOUT);
            return true;
        };
        time.pass(TIMEOUT);

        assertThat(calls).containsExactly("probe");
    }

    @Test
    void a_failing_probe_counts_as_a_failure_of_the_child_and_backs_off() {
        RuntimeException denied = new IllegalStateException("permission denied");
        probe = () -> {
            throw denied;
        };
        time.pass(TIMEOUT);

        assertThat(failures).containsOnly(denied).hasSizeBetween(2, 20);
    }

    @Test
    void a_batch_that_ignores_its_interrupt_is_reported_as_hanging_and_then_as_timed_out() {
        probe = () -> true;
        batch = () -> {
            probe = () -> false;
            time.passUntil(Thread::interrupted, TIMEOUT.multipliedBy(2));
            time.pass(TIMEOUT.multipliedBy(2));
            throw new IllegalStateException("cancelled");
        };
        time.pass(TIMEOUT);

        assertThat(hangs).hasSize(1);
        assertThat(failures).singleElement().isInstanceOf(HandlerTimeoutException.class);
    }

    @Test
    void the_check_repeats_until_the_child_is_paused() {
        time.pass(TIMEOUT.multipliedBy(2));
        assertThat(checks).isGreaterThan(2);

        fanout.children().pause("resolver");
        time.pass(TIMEOUT);
        int before = checks;
        time.pass(TIMEOUT.multipliedBy(2));

        assertThat(checks).isEqualTo(before);
    }

    private final class ScriptedResolver implements Projection, PendingChanges, PeriodicWork {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public Optional<String> storeId() {
            return Optional.of("store");
        }

        @Override
        public void check() {
            checks++;
        }

        @Override
        public boolean exist(String definition) {
            return probe.getAsBoolean();
        }

        @Override
        public boolean collapse() {
            return false;
        }

        @Override
        public String topic() {
            return "products";
        }

        @Override
        public Batch resolve(boolean muteWriters) {
            batch.run();
            return Batch.EMPTY;
        }
    }
}
