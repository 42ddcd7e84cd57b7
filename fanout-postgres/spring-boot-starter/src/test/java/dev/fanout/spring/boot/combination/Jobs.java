// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.springframework.jdbc.core.JdbcTemplate;

/** Jobs of a {@code @FanoutConsumer} method. Each finishes at least once, in its tenant, and before its entity's next job begins. */
final class Jobs implements Feature {

    @FanoutEvent(type = "export.requested", entity = "export", id = "id")
    record ExportRequested(String id, int no, boolean failsOnce, String gate) {}

    record Exports(JdbcTemplate jdbc, Gate gate) {

        @FanoutConsumer(value = "exports", lease = "5s")
        public void run(ExportRequested export) throws InterruptedException {
            record(export, "begun");
            if (export.failsOnce()
                    && jdbc.update("insert into job_failure values (?) on conflict do nothing", export.no()) > 0) {
                throw new IllegalStateException("the first attempt fails");
            }
            gate.pass(export.gate());
            record(export, "finished");
        }

        private void record(ExportRequested export, String phase) {
            jdbc.update(
                    "insert into job_call (tenant, id, no, phase) values (?, ?, ?, ?)",
                    TenantContext.current(),
                    export.id(),
                    export.no(),
                    phase);
        }
    }

    private final Cluster cluster;
    private final Random random;
    private final List<String> requested = new ArrayList<>();

    Jobs(Cluster cluster, Random random) {
        this.cluster = cluster;
        this.random = random;
    }

    @Override
    public String tables() {
        return """
                create table job_call (at bigserial, tenant text, id text, no int, phase text);
                create table job_failure (no int primary key)""";
    }

    @Override
    public Class<?> bean() {
        return Exports.class;
    }

    @Override
    public void write() {
        for (int i = 1 + random.nextInt(4); i > 0; i--) {
            request(Gate.OPEN);
        }
    }

    @Override
    public Optional<String> blockCall() {
        String gate = cluster.closeGate("job");
        request(gate);
        return Optional.of(gate);
    }

    private void request(String gate) {
        String tenant = Cluster.TENANTS.get(random.nextInt(Cluster.TENANTS.size()));
        int no = requested.size();
        var export = new ExportRequested("e" + random.nextInt(2), no, no % 7 == 0, gate);
        requested.add(tenant + " " + export.id() + " " + no);
        cluster.publish(tenant, export);
    }

    @Override
    public void verify() {
        assertThat(cluster.database.column(
                        "select distinct concat_ws(' ', tenant, id, no) from job_call where phase = 'finished'"))
                .as("finished jobs")
                .containsExactlyInAnyOrderElementsOf(requested);
        assertThat(cluster.database.column("""
                        with job as (select tenant, id, no, min(at) as begun, min(at) filter (where phase = 'finished') as finished
                                       from job_call group by tenant, id, no)
                        select later.no from job earlier join job later using (tenant, id)
                         where earlier.no < later.no and later.begun < earlier.finished"""))
                .as("jobs that passed an earlier one of their entity")
                .isEmpty();
    }
}
