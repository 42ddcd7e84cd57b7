// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class BenchmarksTest {

    @Test
    void refuses_an_unknown_group(@TempDir Path directory) {
        Figures figures = new Figures(System.out, directory.resolve("figures.txt"));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> Benchmarks.run(Form.toy(), figures, Set.of("append", "writers")))
                .withMessageContainingAll("no group is called writers", "append, writer, paced");
    }

    @Test
    void a_group_can_have_its_own_number_of_rounds() {
        RoundCounts counts = RoundCounts.parse("4,consumers:2");

        assertThat(counts.applyTo(Form.quick(), "append").comparison().appendRounds())
                .isEqualTo(4);
        assertThat(counts.applyTo(Form.quick(), "consumers").comparison().rounds())
                .isEqualTo(2);
        assertThat(RoundCounts.parse("").applyTo(Form.quick(), "append")).isEqualTo(Form.quick());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RoundCounts.parse("0"))
                .withMessageContaining("bench.rounds");
    }

    @Test
    void every_figure_can_be_measured_and_has_a_line_of_its_own(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("figures.txt");

        boolean complete = Benchmarks.run(Form.toy(), new Figures(System.out, file), Set.of("all"));

        assertThat(complete).isTrue();
        List<String> lines = Files.readAllLines(file);
        // at toy size a rate may be 0, and a ratio to it no number
        assertThat(lines).allMatch(line -> line.matches("[a-z0-9.]+ (-?[0-9]+(\\.[0-9]+)?|Infinity|NaN) \\S+"));
        assertThat(lines.stream().map(line -> line.substring(0, line.indexOf(' '))))
                .doesNotHaveDuplicates()
                .contains(
                        "append.ratio.1",
                        "append.ratio.2",
                        "append.down",
                        "writer.total.ratio",
                        "writer.emit.ratio",
                        "writer.trigger.ratio",
                        "writer.emit.net.ratio",
                        "writer.trigger.net.ratio",
                        "paced.400.p50.ratio",
                        "paced.50.cpu.ratio",
                        "paced.50.p50.ratio",
                        "paced.400.p99.ratio",
                        "paced.50.statements",
                        "idle.cpu.server",
                        "idle.cpu.jvm",
                        "latency.local.p50",
                        "latency.local.p99",
                        "latency.remote.p50",
                        "latency.remote.p99",
                        "latency.loop.p50",
                        "latency.loop.p99",
                        "drain.ratio",
                        "drain.flat",
                        "drain.snapshot",
                        "consumers.2.drain.fanout",
                        "consumers.2.backlog.fanout",
                        "consumers.2.p99.linger",
                        "handlers.model.default.drain.fanout",
                        "handlers.model.tuned.drain.fanout",
                        "handlers.wait.default.drain.fanout",
                        "handlers.wait.tuned.ideal.fanout",
                        "flow.uneven.ideal.fanout",
                        "flow.outage.recovery.fanout",
                        "await.local.alone.ratio",
                        "await.remote.busy.ratio",
                        "sustained.ratio",
                        "sustained.lag",
                        "capacity.lanes.events",
                        "idle.statements",
                        "children.100",
                        "fanout.cost",
                        "match.flat",
                        "concurrency.ratio",
                        "replicas.ratio",
                        "replicas.pool.ratio",
                        "service.one.statements",
                        "service.one.cpu",
                        "service.spread.p50",
                        "service.spread.p99",
                        "isolation.p99",
                        "delay.idle",
                        "delay.heap",
                        "jobs.drain.fanout",
                        "jobs.p50.hand",
                        "recovery.parked.requeue.200.statements",
                        "recovery.queue.half.20.buffers",
                        "recovery.hand.take.200.time",
                        "queue.rate",
                        "queue.ratio",
                        "queue.actor",
                        "queue.flat",
                        "queue.snapshot",
                        "rollup.hot",
                        "rebuild.rate",
                        "rebuild.memory",
                        "inclusion.append.ratio",
                        "inclusion.publish.few.buffers.ratio",
                        "inclusion.publish.batch.time.ratio",
                        "inclusion.declare.ratio",
                        "inclusion.backfill.1k.memory",
                        "inclusion.gain.start.ratio",
                        "disk.latest.growth",
                        "disk.window.entity",
                        "disk.append.ratio",
                        "documents.trigger.ratio",
                        "documents.trigger.baseline.ratio",
                        "documents.scaling.ratio",
                        "documents.latency.unsignalled.ratio",
                        "documents.idle.statements",
                        "documents.trigger.unused.ratio",
                        "documents.bulk.ratio",
                        "documents.latency.ratio",
                        "documents.backfill.600.ratio",
                        "documents.backfill.1k.flat",
                        "documents.expansion.max",
                        "audit.pass.600.ratio",
                        "audit.pass.1k.flat",
                        "audit.latency.ratio");
    }
}
