// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.internal.append.HibernateFlusher;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Convert;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityListeners;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.OneToMany;
import jakarta.persistence.PreUpdate;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.math.BigDecimal;
import java.sql.Date;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.hibernate.Interceptor;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.resource.beans.spi.ManagedBeanRegistry;
import org.hibernate.type.Type;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.annotation.LastModifiedDate;
import org.springframework.data.auditing.AuditingHandler;
import org.springframework.data.jpa.domain.support.AuditingEntityListener;
import org.springframework.data.jpa.mapping.JpaMetamodelMappingContext;
import org.springframework.data.mapping.context.PersistentEntities;
import org.springframework.transaction.annotation.Propagation;

/** The flush before an append changes nothing that the application's transaction stores. */
@FanoutTest
@Tag("long")
class FlushedMappingsTest {

    @Entity(name = "Posting")
    static class Posting {
        @Id
        int id;
    }

    @Entity(name = "Voucher")
    static class Voucher {
        @Id
        BigDecimal id = BigDecimal.TEN;

        @OneToMany(cascade = CascadeType.ALL)
        @JoinColumn(name = "voucher", nullable = false)
        List<Posting> postings = new ArrayList<>(List.of(new Posting()));
    }

    @Entity(name = "Shift")
    static class Shift {
        @Id
        int id;
    }

    @Entity(name = "Workday")
    static class Workday {
        @Id
        Date id = Date.valueOf("2020-02-03");

        @OneToMany(cascade = CascadeType.ALL)
        @JoinColumn(name = "workday", nullable = false)
        List<Shift> shifts = new ArrayList<>(List.of(new Shift()));
    }

    @Entity(name = "Line")
    static class Line {
        @Id
        int id;

        int cents;
    }

    @MappedSuperclass
    static class Cart {
        @Id
        int id;

        @Version
        int version;

        int total;

        @Convert(converter = Ledger.NoteConverter.class)
        Ledger.Note note;

        @OneToMany
        @JoinColumn(name = "cart")
        List<Line> lines;

        int sum() {
            return lines.stream().mapToInt(line -> line.cents).sum();
        }
    }

    @Entity(name = "PlainCart")
    @Table(name = "cart")
    static class PlainCart extends Cart {}

    @Entity(name = "CartWithCallback")
    @Table(name = "cart")
    static class CartWithCallback extends Cart {
        @PreUpdate
        void updating() {
            total = sum();
        }
    }

    @Entity(name = "CartWithListener")
    @Table(name = "cart")
    @EntityListeners(Totals.class)
    static class CartWithListener extends Cart {}

    @Entity(name = "AuditedCart")
    @Table(name = "cart")
    @EntityListeners(AuditingEntityListener.class)
    static class AuditedCart extends Cart {
        @LastModifiedDate
        Instant modified;
    }

    @Entity(name = "AuditedCartWithCallback")
    @Table(name = "cart")
    @EntityListeners(AuditingEntityListener.class)
    static class AuditedCartWithCallback extends Cart {
        @PreUpdate
        void updating() {
            total = sum();
        }
    }

    static class Totals implements Interceptor {
        @PreUpdate
        void updating(Cart cart) {
            cart.total = cart.sum();
        }

        @Override
        public boolean onFlushDirty(
                Object entity, Object id, Object[] state, Object[] old, String[] names, Type[] types) {
            if (entity instanceof Cart cart) {
                state[List.of(names).indexOf("total")] = cart.sum();
            }
            return entity instanceof Cart;
        }
    }

    private static TestDatabase database;
    private static WorkloadRunner runner;

    @BeforeAll
    static void open(TestDatabase given) {
        database = given;
        runner = new WorkloadRunner(database);
        database.execute("""
                create table voucher (id numeric); create table posting (id int, voucher numeric);
                create table workday (id date); create table shift (id int, workday date);
                create table cart (id int, version int, total int, note text, modified timestamptz); create table line (id int, cents int, cart int)
                """);
    }

    @AfterAll
    static void close() {
        runner.close();
    }

    @BeforeEach
    void fillCart() {
        database.execute(
                "truncate cart, line; insert into cart values (1, 0, 5, ''); insert into line values (1, 5, 1)");
    }

    @Test
    void a_child_with_a_back_reference_is_stored() {
        request(app -> {
            app.entities.persist(new Voucher());
            app.entities.persist(new Workday());
            publish(app);
            publish(app);
        });

        assertThat(database.column("select voucher::text from posting union all select workday::text from shift"))
                .containsExactly("10", "2020-02-03");
    }

    @ParameterizedTest
    @ValueSource(classes = {CartWithCallback.class, CartWithListener.class, AuditedCartWithCallback.class})
    void a_callback_sees_a_change_after_the_publication(Class<? extends Cart> type) {
        request(app -> changeLineAfterPublishing(app, type));

        assertThat(database.number("select total from cart")).isEqualTo(7);
    }

    @Test
    void the_version_of_an_audited_entity_after_a_publication_is_the_stored_one() {
        var factory = runner.factory().unwrap(SessionFactoryImplementor.class);
        var mappings = new JpaMetamodelMappingContext(Set.of(runner.factory().getMetamodel()));
        mappings.getRequiredPersistentEntity(AuditedCart.class);
        factory.getServiceRegistry()
                .requireService(ManagedBeanRegistry.class)
                .getBean(AuditingEntityListener.class)
                .getBeanInstance()
                .setAuditingHandler(() -> new AuditingHandler(PersistentEntities.of(mappings)));
        AtomicInteger returned = new AtomicInteger();
        runner.application(WorkloadRunner.Shared.class, 1, true, (app, n) -> {})
                .withUserConfiguration(FollowUps.Handlers.class)
                .run(context -> {
                    Workload app = context.getBean(Workload.class);
                    for (int edit = 1; edit <= 5; edit++) {
                        app.within(Propagation.REQUIRED, () -> {
                            Cart cart = app.entities.find(AuditedCart.class, 1);
                            cart.note.text += "x";
                            publish(app);
                            returned.set(cart.version);
                        });
                        assertThat(database.number("select version from cart")).isEqualTo(returned.get());
                    }
                });

        assertThat(database.text("select note from cart where modified is not null"))
                .isEqualTo("xxxxx");
    }

    @Test
    void an_interceptor_sees_a_change_after_the_flush() {
        request(app -> {
            SessionFactory factory = app.entities.getEntityManagerFactory().unwrap(SessionFactory.class);
            try (Session session =
                    factory.withOptions().interceptor(new Totals()).openSession()) {
                session.beginTransaction();
                Line line = session.find(PlainCart.class, 1).lines.get(0);
                HibernateFlusher.flush(session);
                line.cents = 7;
                session.getTransaction().commit();
            }
        });

        assertThat(database.number("select total from cart")).isEqualTo(7);
    }

    @Test
    void an_entity_without_a_callback_is_updated_once() {
        request(app -> changeLineAfterPublishing(app, PlainCart.class));

        assertThat(database.number("select version from cart")).isOne();
        assertThat(database.number("select cents from line")).isEqualTo(7);
    }

    private static void changeLineAfterPublishing(Workload app, Class<? extends Cart> type) {
        Line line = app.entities.find(type, 1).lines.get(0);
        publish(app);
        line.cents = 7;
    }

    private static void publish(Workload app) {
        app.events.publishEvent(new FollowUps.Requested("flushes"));
    }

    private static void request(Consumer<Workload> code) {
        runner.application(WorkloadRunner.Shared.class, 1, true, (app, n) -> {})
                .withUserConfiguration(FollowUps.Handlers.class)
                .run(context -> {
                    Workload app = context.getBean(Workload.class);
                    app.within(Propagation.REQUIRED, () -> code.accept(app));
                });
    }
}
