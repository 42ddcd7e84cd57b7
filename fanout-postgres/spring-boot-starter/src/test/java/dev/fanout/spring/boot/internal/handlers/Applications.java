// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

/** Small applications with one stream, {@code orders}. */
public final class Applications {

    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    private Applications() {}

    public static ApplicationContextRunner runner(DataSource dataSource, Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> dataSource, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(dataSource))
                .withPropertyValues("fanout.streams.orders.entities=order", "fanout.streams.orders.partitions=1")
                .withUserConfiguration(beans);
    }

    @SuppressWarnings("unchecked")
    static Fanout<Connection> engine(ApplicationContext context) {
        return context.getBean(Fanout.class);
    }

    static Appended append(ApplicationContext context, Append append) throws Exception {
        Fanout<Connection> fanout = engine(context);
        return fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    /** Appends to order 1 and waits for all children. */
    static Map<String, Applied> deliver(ApplicationContext context, String type, Object payload) throws Exception {
        return engine(context)
                .awaitApplied(append(context, Append.to("order", "1").event(type, payload)), TIMEOUT);
    }

    static Rebuild rebuild(ApplicationContext context, String child, Rebuilds.Option... options) {
        Rebuilds<Connection> rebuilds = engine(context).rebuilds();
        rebuilds.start(child, options);
        return rebuilds.await(child, TIMEOUT, progress -> {}).orElseThrow();
    }
}
