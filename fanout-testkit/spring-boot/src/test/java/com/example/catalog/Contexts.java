// SPDX-License-Identifier: Apache-2.0
package com.example.catalog;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import java.sql.Connection;
import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** Small applications with the stream {@code orders}. */
final class Contexts {

    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private Contexts() {}

    static ApplicationContextRunner runner(DataSource dataSource) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        SslAutoConfiguration.class,
                        FanoutAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> dataSource, definition -> definition.setDestroyMethodName(""))
                .withPropertyValues("fanout.streams.orders.entities=order");
    }

    @SuppressWarnings("unchecked")
    static Fanout<Connection> engine(ApplicationContext context) {
        return context.getBean(Fanout.class);
    }

    static Appended placeOrder(ApplicationContext context, String id) throws Exception {
        Fanout<Connection> fanout = engine(context);
        return fanout.inTransaction(
                tx -> fanout.append(tx, Append.to("order", id).eventJson("order.placed", "{\"item\":\"cup\"}")));
    }
}
