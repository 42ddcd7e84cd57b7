// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.runtime.TestPlatform;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LeaseWaitLogTest {

    private final TestPlatform platform = new TestPlatform();
    private final ListedLeases leases = new ListedLeases();

    @Test
    void a_restart_after_a_kill_logs_the_remaining_time_once() {
        ListedNode killed = start("old");
        assertThat(logOfNext(5_000)).isEmpty();
        killed.die();
        ListedNode restarted = start("new");

        assertThat(logOfNext(3_500)).singleElement().asString().contains("node=old", "expire in 7 s");
        assertThat(logOfNext(6_000)).isEmpty();
        assertThat(restarted.running).isEmpty();
        assertThat(logOfNext(1_000)).isEmpty();
        assertThat(restarted.running).hasSize(3);
        assertThat(logOfNext(100_000)).isEmpty();
    }

    @Test
    void a_rolling_deploy_logs_nothing() {
        ListedNode old = start("old");
        assertThat(logOfNext(4_100)).isEmpty();
        ListedNode next = start("new");
        assertThat(logOfNext(30_000)).isEmpty();
        old.reconciler.releaseAll();
        old.die();
        old.membership.leave();

        assertThat(logOfNext(30_000)).isEmpty();
        assertThat(next.running).hasSize(3);
    }

    @Test
    void a_live_node_with_a_longer_lease_may_send_fewer_heartbeats() {
        long old = leases.join("old", Duration.ofSeconds(60), Set.of());
        assertThat(leases.take("lane/0", 0, old)).isPresent();
        start("new");

        for (int i = 0; i < 3; i++) {
            assertThat(logOfNext(20_000)).isEmpty();
            leases.beat(old);
        }
    }

    private ListedNode start(String name) {
        ListedNode node =
                new ListedNode(platform, leases, name, Set.of(), Map.of("lane/0", "", "lane/1", "", "lane/2", ""));
        node.start();
        return node;
    }

    private List<String> logOfNext(long millis) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            platform.pass(Duration.ofMillis(millis));
        } finally {
            System.setErr(before);
        }
        return log.toString(UTF_8)
                .lines()
                .filter(line -> line.contains("waiting for the leases"))
                .toList();
    }
}
