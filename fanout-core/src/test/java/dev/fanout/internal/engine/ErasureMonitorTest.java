// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.internal.store.Storage;
import java.lang.reflect.Constructor;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ErasureMonitorTest {
    private static final Duration GRACE = Duration.ofMinutes(5);

    private long now;
    private long changed;
    private int sweeps;

    @Test
    void the_sweep_ends_with_the_first_complete_run_after_the_grace_period() throws Exception {
        ErasureMonitor monitor = new ErasureMonitor(store(), Settings.defaults(), () -> {}, () -> {});
        assertThat(sweepsInTenMinutes(monitor, 0)).as("without an erasure").isZero();
        assertThat(sweepsInTenMinutes(monitor, 1)).as("after an erasure").isEqualTo(6);
        assertThat(sweepsInTenMinutes(monitor, 1)).as("later").isZero();
        changed = Integer.MAX_VALUE;
        assertThat(sweepsInTenMinutes(monitor, 2)).as("while rows remain").isEqualTo(10);
        changed = 0;
        assertThat(sweepsInTenMinutes(monitor, 2)).as("once none remain").isEqualTo(1);
    }

    @Test
    void a_node_that_starts_sweeps_for_earlier_erasures() throws Exception {
        ErasureMonitor monitor = new ErasureMonitor(store(), Settings.defaults(), () -> {}, () -> {});

        assertThat(sweepsInTenMinutes(monitor, 7)).isEqualTo(6);
    }

    private int sweepsInTenMinutes(ErasureMonitor monitor, long erasures) {
        sweeps = 0;
        for (int minute = 0; minute < 10; minute++) {
            monitor.onSurvey(erasures);
            monitor.sweep(GRACE);
            now += Duration.ofMinutes(1).toNanos();
        }
        return sweeps;
    }

    private Storage<?> store() throws ReflectiveOperationException {
        Constructor<?> constructor = Storage.class.getConstructors()[0];
        return (Storage<?>) constructor.newInstance(
                Arrays.stream(constructor.getParameterTypes()).map(this::part).toArray());
    }

    private @Nullable Object part(Class<?> type) {
        if (!type.isInterface()) {
            return null;
        }
        return Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> switch (method.getName()) {
                    case "nanoTime" -> now;
                    case "clearCauses" -> {
                        sweeps++;
                        yield changed;
                    }
                    default -> null;
                });
    }
}
