// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Publishes a deletion through sinks that Spring properties declare. */
@Tag("long")
@FanoutTest
class TombstonePropertyTest {

    @FanoutEvent(type = "product.deleted", entity = "product", id = "id", deleted = true)
    record ProductDeleted(String id, String reason) {}

    @ImportAutoConfiguration({
        FanoutAutoConfiguration.class,
        FanoutAppenderAutoConfiguration.class,
        FanoutHandlersAutoConfiguration.class,
        FanoutTransactionAutoConfiguration.class
    })
    static class Application {}

    private final Broker broker = Broker.shared();

    @Test
    void a_deletion_ends_with_a_null_value_with_and_without_the_property(TestDatabase database) {
        String standard = broker.createTopic("standard-" + UUID.randomUUID(), 1, Map.of("cleanup.policy", "compact"));
        String bare = broker.createTopic(1);
        Map<String, Object> properties = Map.of(
                "spring.kafka.bootstrap-servers", broker.bootstrapServers(),
                "fanout.streams.products.entities", "product",
                "fanout.kafka.standard.stream", "products",
                "fanout.kafka.standard.topic", standard,
                "fanout.kafka.bare.stream", "products",
                "fanout.kafka.bare.topic", bare,
                "fanout.kafka.bare.tombstone-payloads", "false");
        database.reset();
        try (var pool = database.pool(6);
                var context = new AnnotationConfigApplicationContext()) {
            JdbcTransactionManager transactions = new JdbcTransactionManager(pool);
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
            context.registerBean(DataSource.class, () -> pool);
            context.registerBean(JdbcTransactionManager.class, () -> transactions);
            context.register(Application.class);
            context.refresh();
            new TransactionTemplate(transactions)
                    .executeWithoutResult(transaction -> context.publishEvent(new ProductDeleted("7", "sold out")));
            Drained.await(context.getBean(Fanout.class), Duration.ofMinutes(2));
        }
        assertThat(broker.read(standard)).map(record -> record.value() == null).containsExactly(false, true);
        assertThat(broker.read(bare)).map(record -> record.value() == null).containsExactly(true);
    }
}
