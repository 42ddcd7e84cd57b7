// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** A transactional handler that publishes an event in its current tenant. It and that event's handler each write exactly once. */
final class FollowUps implements Feature {

    @FanoutEvent(type = "wallet.charged", entity = "wallet", id = "id")
    record WalletCharged(String id, int no, String gate) {}

    @FanoutEvent(type = "voucher.issued", entity = "voucher", id = "id")
    record VoucherIssued(String id, int no) {}

    static class Wallets {
        private final JdbcTemplate jdbc;
        private final Gate gate;
        private final ApplicationEventPublisher publisher;

        Wallets(JdbcTemplate jdbc, Gate gate, ApplicationEventPublisher publisher) {
            this.jdbc = jdbc;
            this.gate = gate;
            this.publisher = publisher;
        }

        @FanoutHandler("charges")
        @Transactional
        public void book(WalletCharged charge) throws InterruptedException {
            jdbc.update("insert into charge values (?, ?, ?)", TenantContext.current(), charge.id(), charge.no());
            publisher.publishEvent(new VoucherIssued(charge.id(), charge.no()));
            gate.pass(charge.gate());
        }

        @FanoutHandler("vouchers")
        @Transactional
        public void file(VoucherIssued voucher) {
            jdbc.update("insert into voucher values (?, ?, ?)", TenantContext.current(), voucher.id(), voucher.no());
        }
    }

    private final Cluster cluster;
    private final Random random;
    private final List<String> charged = new ArrayList<>();

    FollowUps(Cluster cluster, Random random) {
        this.cluster = cluster;
        this.random = random;
    }

    @Override
    public String tables() {
        return """
                create table charge (tenant text, id text, no int);
                create table voucher (like charge)""";
    }

    @Override
    public Class<?> bean() {
        return Wallets.class;
    }

    @Override
    public void write() {
        for (int i = 1 + random.nextInt(3); i > 0; i--) {
            charge(Gate.OPEN);
        }
    }

    @Override
    public Optional<String> blockCall() {
        String gate = cluster.closeGate("transaction");
        charge(gate);
        return Optional.of(gate);
    }

    private void charge(String gate) {
        String tenant = Cluster.TENANTS.get(random.nextInt(Cluster.TENANTS.size()));
        var charge = new WalletCharged("w" + random.nextInt(2), charged.size(), gate);
        charged.add(tenant + " " + charge.id() + " " + charge.no());
        cluster.publish(tenant, charge);
    }

    @Override
    public void verify() {
        for (String table : List.of("charge", "voucher")) {
            assertThat(cluster.database.column("select concat_ws(' ', tenant, id, no) from " + table))
                    .as(table)
                    .containsExactlyInAnyOrderElementsOf(charged);
        }
    }
}
