// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * An inferred join: each purchase is stored once, with the country that its shopper had then. While one tenant's move fails, that
 * tenant's later purchases and erasures wait, the other tenants continue, and the status names the event.
 */
final class HeldTenant implements Feature {

    private static final String SHOPPER = "regular";
    private static final String LEAVER = "leaver";

    @FanoutEvent(type = "shopper.moved", entity = "shopper", id = "id")
    record ShopperMoved(String id, String country) {}

    @FanoutEvent(type = "shopper.deleted", entity = "shopper", id = "id", deleted = true)
    record ShopperDeleted(String id) {}

    @FanoutEvent(type = "purchase.made", entity = "purchase", id = "id")
    record PurchaseMade(String id, String shopper) {}

    static class Sales {
        private final JdbcTemplate jdbc;

        Sales(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler("sales")
        @Transactional
        public void on(ShopperMoved move) {
            if (!jdbc.queryForList("select from unknown_country where name = ?", move.country())
                    .isEmpty()) {
                throw new IllegalStateException("the country is unknown");
            }
            jdbc.update(
                    "insert into shopper values (?, ?, ?) on conflict (tenant, id) do update set country = excluded.country",
                    TenantContext.current(),
                    move.id(),
                    move.country());
        }

        @FanoutHandler("sales")
        @Transactional
        public void on(ShopperDeleted shopper) {
            jdbc.update("delete from shopper where tenant = ? and id = ?", TenantContext.current(), shopper.id());
        }

        @FanoutHandler("sales")
        @Transactional
        public void on(PurchaseMade purchase) {
            String tenant = TenantContext.current();
            jdbc.update(
                    "insert into sale values (?, ?, (select country from shopper where tenant = ? and id = ?))",
                    tenant,
                    purchase.id(),
                    tenant,
                    purchase.shopper());
        }
    }

    private final Cluster cluster;
    private final Random random;
    private final String failingTenant;
    private final List<String> sales = new ArrayList<>();
    private final List<String> heldSales = new ArrayList<>();
    private final Set<String> tenantsWithLeaver = new HashSet<>();
    private boolean isHeld;
    private int moves;

    HeldTenant(Cluster cluster, Random random) {
        this.cluster = cluster;
        this.random = random;
        this.failingTenant = Cluster.TENANTS.get(random.nextInt(Cluster.TENANTS.size()));
    }

    @Override
    public String tables() {
        return """
                create table shopper (tenant text, id text, country text, primary key (tenant, id));
                create table sale (tenant text, id text, country text);
                create table unknown_country (name text)""";
    }

    @Override
    public Class<?> bean() {
        return Sales.class;
    }

    @Override
    public void write() {
        Cluster.TENANTS.forEach(tenant -> moveAndBuy(tenant, "country-" + ++moves));
    }

    private void moveAndBuy(String tenant, String country) {
        cluster.publish(tenant, new ShopperMoved(SHOPPER, country));
        for (int i = 1 + random.nextInt(2); i > 0; i--) {
            String id = "p" + (sales.size() + heldSales.size());
            (isHeld && tenant.equals(failingTenant) ? heldSales : sales).add(tenant + " " + id + " " + country);
            cluster.publish(tenant, new PurchaseMade(id, SHOPPER));
        }
    }

    @Override
    public List<Step> steps() {
        return List.of(
                new Step("hold " + failingTenant, this::hold),
                new Step("erase a shopper of " + failingTenant, this::eraseLeaver),
                new Step("release " + failingTenant, this::release));
    }

    private void hold() {
        Cluster.TENANTS.forEach(tenant -> cluster.publish(tenant, new ShopperMoved(LEAVER, "home")));
        tenantsWithLeaver.addAll(Cluster.TENANTS);
        cluster.database.execute("insert into unknown_country values ('atlantis')");
        isHeld = true;
        moveAndBuy(failingTenant, "atlantis");
        cluster.eventually(this::verify);
    }

    private void eraseLeaver() {
        assertThat(cluster.operator().erase(new EntityRef(failingTenant, "shopper", LEAVER)))
                .isTrue();
    }

    private void release() {
        cluster.eventually(this::verify);
        cluster.database.execute("delete from unknown_country");
        isHeld = false;
        sales.addAll(heldSales);
        heldSales.clear();
        tenantsWithLeaver.remove(failingTenant);
    }

    @Override
    public void verify() {
        assertThat(cluster.database.column("select concat_ws(' ', tenant, id, country) from sale"))
                .as("sales")
                .containsExactlyInAnyOrderElementsOf(sales);
        assertThat(cluster.database.column("select tenant from shopper where id = ?", LEAVER))
                .as("tenants that store the shopper who is erased in %s", failingTenant)
                .containsExactlyInAnyOrderElementsOf(tenantsWithLeaver);
        if (isHeld) {
            assertThat(cluster.problems()).anySatisfy(problem -> {
                assertThat(problem.summary()).contains(failingTenant + "/shopper/" + SHOPPER);
                assertThat(problem.cause()).contains("the country is unknown");
            });
        }
    }
}
