// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.ValueSearch;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/**
 * Members whose addresses a handler and a job copy, and whom letters mention. The search lists exactly the entities that hold an
 * address. After their erasure, no table of fanout, of the handler or of the job has it, and all other members stay.
 */
final class Erasures implements Feature {

    /** No other feature uses this tenant, so its erasure changes no other model. */
    private static final String LEAVING = "leaving";

    private static final List<String> TENANTS =
            Stream.concat(Cluster.TENANTS.stream(), Stream.of(LEAVING)).toList();

    @FanoutEvent(type = "member.joined", entity = "member", id = "id")
    record MemberJoined(String id, String address) {}

    @FanoutEvent(type = "member.deleted", entity = "member", id = "id", deleted = true)
    record MemberDeleted(String id) {}

    @FanoutEvent(type = "letter.sent", entity = "letter", id = "id")
    record LetterSent(String id, List<String> recipients) {}

    static class Members {
        private final JdbcTemplate jdbc;

        Members(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler("contacts")
        @Transactional
        public void add(MemberJoined member) {
            jdbc.update("insert into contact values (?, ?, ?)", TenantContext.current(), member.id(), member.address());
        }

        @FanoutHandler("contacts")
        @Transactional
        public void remove(MemberDeleted member) {
            jdbc.update("delete from contact where tenant = ? and id = ?", TenantContext.current(), member.id());
        }

        @FanoutConsumer(value = "newsletter", lease = "5s")
        public void subscribe(MemberJoined member) {
            jdbc.update(
                    "insert into subscriber values (?, ?, ?) on conflict do nothing",
                    TenantContext.current(),
                    member.id(),
                    member.address());
        }

        /** Keeps a row without the address, because a job that has lost its lease can finish after the tombstone. */
        @FanoutConsumer("newsletter")
        public void unsubscribe(MemberDeleted member) {
            jdbc.update(
                    "insert into subscriber values (?, ?, null) on conflict (tenant, id) do update set address = null",
                    TenantContext.current(),
                    member.id());
        }
    }

    private final Cluster cluster;
    private final Random random;

    /** The address that each entity holds, until it is erased. */
    private final Map<EntityRef, String> addresses = new TreeMap<>();

    private final List<String> erasedAddresses = new ArrayList<>();
    private boolean hasTenantLeft;
    private int round;

    Erasures(Cluster cluster, Random random) {
        this.cluster = cluster;
        this.random = random;
    }

    @Override
    public String tables() {
        return """
                create table contact (tenant text, id text, address text);
                create table subscriber (like contact, primary key (tenant, id))""";
    }

    @Override
    public Class<?> bean() {
        return Members.class;
    }

    /** Adds a member with the same id to each tenant, and a letter to that member in a shared tenant. */
    @Override
    public void write() {
        round++;
        for (String tenant : hasTenantLeft ? Cluster.TENANTS : TENANTS) {
            String address = "m" + round + "@" + tenant + ".example";
            addresses.put(new EntityRef(tenant, "member", "m" + round), address);
            cluster.publish(tenant, new MemberJoined("m" + round, address));
            var letter = new EntityRef(tenant.equals(LEAVING) ? LEAVING : pickTenant(), "letter", tenant + round);
            addresses.put(letter, address);
            cluster.publish(letter.tenant(), new LetterSent(letter.id(), List.of(address)));
        }
    }

    private String pickTenant() {
        return Cluster.TENANTS.get(random.nextInt(Cluster.TENANTS.size()));
    }

    @Override
    public List<Step> steps() {
        List<Step> steps = new ArrayList<>(List.of(
                new Step("find and erase the newest member", () -> erasePerson(round)),
                new Step("find and erase an earlier member", () -> erasePerson(1 + random.nextInt(round))),
                new Step("erase a tenant", this::eraseTenant)));
        Collections.shuffle(steps, random);
        return steps;
    }

    private void erasePerson(int number) {
        List<String> candidates = Cluster.TENANTS.stream()
                .map(tenant -> "m" + number + "@" + tenant + ".example")
                .filter(addresses::containsValue)
                .toList();
        String address = candidates.get(random.nextInt(candidates.size()));
        cluster.awaitAppended();
        assertThat(tablesWith(List.of(address))).contains("event");
        for (String tenant : TENANTS) {
            assertThat(cluster.operator().findEntities(ValueSearch.of(address).tenant(tenant)))
                    .containsExactlyInAnyOrderElementsOf(holders(address).stream()
                            .filter(entity -> entity.tenant().equals(tenant))
                            .toList());
        }
        List<EntityRef> hits = cluster.operator().findEntities(ValueSearch.of(address));
        assertThat(hits).containsExactlyInAnyOrderElementsOf(holders(address));
        hits.forEach(hit -> assertThat(cluster.operator().erase(hit)).isTrue());
        erased(hits::contains);
    }

    private void eraseTenant() {
        hasTenantLeft = true;
        cluster.awaitAppended();
        cluster.operator().eraseTenant(LEAVING);
        erased(entity -> entity.tenant().equals(LEAVING));
    }

    /** Updates the model. fanout's own tables must be clean as soon as the erasure has returned. */
    private void erased(Predicate<EntityRef> isErased) {
        List<EntityRef> entities = addresses.keySet().stream().filter(isErased).toList();
        entities.stream().map(addresses::remove).distinct().forEach(erasedAddresses::add);
        assertThat(tablesWith(erasedAddresses)).isEmpty();
        assertThat(cluster.operator().findEntities(ValueSearch.of(erasedAddresses.getLast())))
                .isEmpty();
    }

    private List<EntityRef> holders(String address) {
        return addresses.keySet().stream()
                .filter(entity -> address.equals(addresses.get(entity)))
                .toList();
    }

    /** Returns the tables of fanout in which any column of any row contains one of the values. */
    private List<String> tablesWith(List<String> values) {
        String query = """
                with own as materialized (select tablename from pg_tables where schemaname = 'fanout')
                select tablename from own
                 where query_to_xml(format('select t::text from fanout.%I t', tablename), false, false, '')::text ~ ?""";
        return cluster.database.column(query, String.join("|", values));
    }

    @Override
    public void verify() {
        List<String> members = addresses.entrySet().stream()
                .filter(entry -> entry.getKey().type().equals("member"))
                .map(entry -> entry.getKey().tenant() + " " + entry.getKey().id() + " " + entry.getValue())
                .toList();
        for (String table : List.of("contact", "subscriber")) {
            assertThat(cluster.database.column(
                            "select concat_ws(' ', tenant, id, address) from " + table + " where address is not null"))
                    .as(table)
                    .containsExactlyInAnyOrderElementsOf(members);
        }
        if (!erasedAddresses.isEmpty()) {
            assertThat(tablesWith(erasedAddresses))
                    .as("tables with an erased address")
                    .isEmpty();
        }
    }
}
