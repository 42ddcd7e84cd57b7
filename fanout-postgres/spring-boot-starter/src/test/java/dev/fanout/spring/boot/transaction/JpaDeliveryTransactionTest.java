// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static dev.fanout.spring.boot.transaction.Application.CHILD;
import static dev.fanout.spring.boot.transaction.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.transaction.event.TransactionPhase.BEFORE_COMMIT;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.spring.boot.internal.transaction.SpringDeliveryInterceptor;
import jakarta.persistence.EntityManager;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.hibernate.Session;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class JpaDeliveryTransactionTest extends DeliveryTransactionContract {

    @Override
    boolean jpa() {
        return true;
    }

    @ParameterizedTest
    @ValueSource(strings = {"event", "commit"})
    void aFailedFlushParksOnlyItsEntity(String flush) throws Exception {
        String poison = flush + "-poison";
        app.handler = event -> {
            String id = event.entity().id();
            Runnable deposit = () -> app.deposit(id, id.equals(poison) ? -1 : 1);
            if (flush.equals("commit")) {
                on(BEFORE_COMMIT, deposit);
            } else {
                deposit.run();
            }
        };
        List<Appended> batch = app.append(flush + "-a", poison, flush + "-b");
        assertThat(awaitParked(poison).cause()).contains("account_balance_check");
        assertThat(app.fanout.awaitApplied(CHILD, batch.get(2), TIMEOUT)).isEqualTo(Applied.APPLIED);
        assertThat(database.column("select id || ' ' || balance from account where id like ? order by 1", flush + "-%"))
                .containsExactly(flush + "-a 1", flush + "-b 1");
    }

    @Test
    void eachEventOfABatchStartsWithAnEmptyPersistenceContext() throws Exception {
        database.execute("insert into account values ('mixed', 0)");
        EntityManager entities = app.context.getBean(EntityManager.class);
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        List<String> transactions = new CopyOnWriteArrayList<>();
        app.handler = event -> {
            sizes.add(entities.unwrap(Session.class).getStatistics().getEntityCount());
            transactions.add(app.jdbc.queryForObject("select pg_current_xact_id()::text", String.class));
            app.jdbc.update("update account set balance = balance + 10 where id = 'mixed'");
            app.deposit("mixed", 1);
        };
        deliver(Collections.nCopies(10, "mixed").toArray(String[]::new));
        assertThat(Set.copyOf(transactions)).as("events share transactions").hasSizeLessThan(10);
        assertThat(sizes).hasSize(10).containsOnly(0);
        assertThat(database.number("select balance from account where id = 'mixed'"))
                .isEqualTo(110);
    }

    @Test
    void nothingStaysBoundToTheThread() throws Exception {
        DataSource dataSource = app.context.getBean(DataSource.class);
        TransactionManagerSelectionTest.assertUnbinds(
                new SpringDeliveryInterceptor(app.context, dataSource), dataSource);
    }

    @Test
    void aBeforeCommitListenerCanStillChangeAnEntity() throws Exception {
        app.handler = event -> {
            Account account = app.deposit("managed", 1);
            on(BEFORE_COMMIT, () -> account.add(10));
        };
        deliver("managed", "managed");
        assertThat(database.number("select balance from account where id = 'managed'"))
                .isEqualTo(22);
    }
}
