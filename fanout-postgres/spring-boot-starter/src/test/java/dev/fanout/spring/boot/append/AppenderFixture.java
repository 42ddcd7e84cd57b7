// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.append;

import dev.fanout.Append;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.testkit.TestDatabase;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** A context with the appender, a JDBC transaction manager and a stream for the entity type {@code order}. */
@ImportAutoConfiguration({FanoutAutoConfiguration.class, FanoutAppenderAutoConfiguration.class})
class AppenderFixture {

    /** Returns a context that is not refreshed yet. */
    static AnnotationConfigApplicationContext context(TestDatabase database) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.registerBean(DataSource.class, () -> database.pool(8));
        context.register(AppenderFixture.class);
        return context;
    }

    static Append placed(String id) {
        return Append.to("order", id).event("order.placed", Map.of());
    }

    @Bean
    JdbcTransactionManager transactionManager(DataSource dataSource) {
        return new JdbcTransactionManager(dataSource);
    }

    @Bean
    FanoutCustomizer orders() {
        return builder -> builder.stream("orders", stream -> stream.entities("order"));
    }
}
