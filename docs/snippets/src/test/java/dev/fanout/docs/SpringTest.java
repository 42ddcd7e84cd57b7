// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.SpringAppender;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Appends through {@link SpringAppender}, as publishing.md describes. */
@FanoutTest
class SpringTest {

    record Renamed(String name) {}

    @Test
    void an_appender_joins_springs_transaction(TestDatabase database) {
        DataSource dataSource = database.pool(2);
        JdbcTransactionManager transactionManager = new JdbcTransactionManager(dataSource);
        try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(dataSource)).stream(
                        "assets", s -> s.entities("asset"))
                .build()) {
            SpringAppender appender = SpringAppender.of(fanout, dataSource, transactionManager); // once, as a bean
            TransactionTemplate transaction = new TransactionTemplate(transactionManager); // or @Transactional

            Append renamed = Append.to("asset", "42").event("asset.renamed", new Renamed("pump-7"));
            transaction.executeWithoutResult(status -> appender.append(renamed));
        }
        assertThat(database.column("select id from fanout.entity")).containsExactly("42");
    }
}
