// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static dev.fanout.rabbitmq.Broker.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.ConnectionFactory;
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.rabbitmq.autoconfigure.RabbitAutoConfiguration;
import org.springframework.boot.rabbitmq.autoconfigure.RabbitConnectionDetails;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;

/** Runs the snippets of the manual's RabbitMQ page. */
@Tag("long")
@FanoutTest
class RabbitPageTest {

    private Broker broker;
    private FanoutBuilder<Connection> builder;

    @BeforeEach
    void prepare(TestDatabase database) throws Exception {
        broker = Broker.shared();
        broker.bind("shop", "billing", Map.of(), "order", "order.placed");
        database.reset();
        builder = Fanout.builder(PostgresStore.of(database.dataSource())).stream("orders", s -> s.entities("order"));
    }

    @Test
    void the_plain_example_publishes() throws Exception {
        String uri = "amqp://" + Broker.HOST + ":" + broker.port;
        // snippet: rabbit-sink
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(uri); // amqp://user:password@host:5672/vhost; for amqps, see TLS below
        RabbitSink sink = RabbitSink.builder(factory, "shop")
                .routingKeys(Event::type, "order.placed", "order.paid")
                .build();
        builder.child("orders-to-rabbit", c -> c.of("orders").selfGated(sink));
        // end
        try (sink) {
            assertPublishes();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_spring_example_uses_the_connection_of_boot(boolean addresses) throws Exception {
        Map<String, Object> properties = addresses
                ? Map.of("spring.rabbitmq.addresses", "amqp://guest:guest@" + Broker.HOST + ":" + broker.port)
                : Map.of("spring.rabbitmq.host", Broker.HOST, "spring.rabbitmq.port", broker.port);
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
            context.register(RabbitConfiguration.class);
            context.refresh();
            context.getBean(FanoutCustomizer.class).customize(builder);
            assertPublishes();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(RabbitAutoConfiguration.class)
    static class RabbitConfiguration {
        // snippet: rabbit-sink-spring
        @Bean
        RabbitSink orderSink(CachingConnectionFactory boot, RabbitConnectionDetails details) {
            List<Address> nodes = details.getAddresses().stream()
                    .map(node -> new Address(node.host(), node.port()))
                    .toList();
            return RabbitSink.builder(boot.getRabbitConnectionFactory(), "shop")
                    .addresses(nodes)
                    .build();
        }

        @Bean
        FanoutCustomizer ordersToRabbit(RabbitSink orderSink) {
            return fanout ->
                    fanout.child("orders-to-rabbit", c -> c.of("orders").selfGated(orderSink));
        }
        // end
    }

    private void assertPublishes() throws Exception {
        try (Fanout<Connection> fanout = builder.build()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "a").event("order.placed", "x")));
            Drained.await(fanout, PATIENCE);
        }
        assertThat(broker.drainNames("billing")).containsExactly("a1");
    }
}
