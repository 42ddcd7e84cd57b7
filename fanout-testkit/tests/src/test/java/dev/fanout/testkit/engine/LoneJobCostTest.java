// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Platform;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Counts the threads that one job wakes between its commit and its acknowledgement. */
class LoneJobCostTest extends VirtualScene {

    private static final int JOBS = 100;

    private final AtomicInteger tasks = new AtomicInteger();
    private final AtomicInteger handled = new AtomicInteger();

    @Test
    void a_job_wakes_no_thread_to_renew_its_lease() {
        Fanout<MemoryTransaction> node = Fanout.builder(database.connect(counting(time.another()))).stream(
                        "assets", stream -> stream.entities("asset"))
                .child("jobs", child -> child.of("assets").queue())
                .build();
        node.start();
        node.queue("jobs").register(InstanceSpec.of("worker").inFlight(8));
        ConsumerSpec spec = ConsumerSpec.of(_ -> {
            handled.incrementAndGet();
            return Outcome.applied();
        });
        node.queue("jobs").consume(spec.instance("worker").concurrency(8));
        time.pass(SECOND.multipliedBy(5));
        tasks.set(0);

        for (int i = 0; i < JOBS; i++) {
            append(node, "asset-" + i);
            time.pass(Duration.ofMillis(200));
        }

        assertThat(handled).hasValue(JOBS);
        // This includes the relay, the enqueue and the node's periodic work. A renewal task per job would add one.
        assertThat(tasks.get() / (double) JOBS).as("tasks per job").isLessThan(8.5);
    }

    private Platform counting(Platform platform) {
        return (Platform) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Platform.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("execute")) {
                        tasks.incrementAndGet();
                    }
                    Object result = method.invoke(platform, arguments);
                    return platform.equals(result) ? proxy : result;
                });
    }
}
