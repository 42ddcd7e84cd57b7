// SPDX-License-Identifier: Apache-2.0
package com.example.brokers;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.support.InstalledServer;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.TestDatabase;
import jakarta.jms.JMSConsumer;
import jakarta.jms.JMSContext;
import jakarta.jms.JMSException;
import jakarta.jms.Message;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.activemq.artemis.api.core.QueueConfiguration;
import org.apache.activemq.artemis.api.core.RoutingType;
import org.apache.activemq.artemis.core.config.Configuration;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jms.connection.CachingConnectionFactory;

/** Runs the recipe for JMS against an embedded Artemis on a loopback port. Its outage is a stopped broker. */
class JmsRecipeTest extends BrokerRecipe {

    private final EmbeddedActiveMQ broker = new EmbeddedActiveMQ();
    private ActiveMQConnectionFactory factory;

    @BeforeEach
    void startBroker(@TempDir Path directory) throws Exception {
        String url = "tcp://127.0.0.1:" + InstalledServer.freePort();
        Configuration configuration = new ConfigurationImpl()
                .setSecurityEnabled(false)
                .setJMXManagementEnabled(false)
                // To read its journal at a restart, Artemis needs sun.misc.Unsafe, which Netty avoids on Java 25.
                .setPersistenceEnabled(false)
                .setMaxDiskUsage(-1)
                .addAcceptorConfiguration("tcp", url)
                .addQueueConfiguration(QueueConfiguration.of("orders").setRoutingType(RoutingType.ANYCAST));
        configuration.setBrokerInstance(directory.toFile());
        broker.setConfiguration(configuration).start();
        factory = new ActiveMQConnectionFactory(url);
    }

    @AfterEach
    void stopBroker() throws Exception {
        factory.close();
        broker.stop();
    }

    @Test
    void more_orders_than_groups_share_the_groups(TestDatabase database) throws JMSException {
        try (var application = start(database)) {
            IntStream.range(0, 1100)
                    .parallel()
                    .mapToObj(order -> Events.of(EntityRef.of("order", "order-" + order), 1, "order.placed", 0))
                    .forEach(event -> send(application, event));

            List<Received> messages = receive();
            assertThat(messages).hasSize(1100);
            assertThat(messages.stream().map(Received::group).distinct()).hasSizeBetween(256, 1024);
        }
    }

    /** Declares the factory as Boot's Artemis starter does, which would start a broker in this module's other tests. */
    @Override
    SpringApplicationBuilder withRecipe(SpringApplicationBuilder application) {
        return application
                .sources(OrdersToJms.class)
                .initializers((GenericApplicationContext context) -> context.registerBean(
                        CachingConnectionFactory.class, () -> new CachingConnectionFactory(factory)));
    }

    @Override
    void breakQueue() throws Exception {
        broker.getActiveMQServer().stop();
    }

    @Override
    void repairQueue() throws Exception {
        broker.getActiveMQServer().start();
    }

    @Override
    void send(ApplicationContext application, Event event) {
        application.getBean(OrdersToJms.class).send(event);
    }

    @Override
    List<Received> receive() throws JMSException {
        long stored = broker.getActiveMQServer().locateQueue("orders").getMessageCount();
        List<Received> messages = new ArrayList<>();
        try (JMSContext jms = factory.createContext();
                JMSConsumer consumer = jms.createConsumer(jms.createQueue("orders"))) {
            while (true) {
                // receiveNoWait can return null while the queue still has messages, so wait for each that it counted.
                Message message =
                        messages.size() < stored ? consumer.receive(PATIENCE.toMillis()) : consumer.receiveNoWait();
                if (message == null) {
                    return messages;
                }
                messages.add(new Received(
                        message.getStringProperty("eventId"),
                        message.getJMSType(),
                        new EntityRef(
                                message.getStringProperty("tenant"),
                                message.getStringProperty("entityType"),
                                message.getStringProperty("entityId")),
                        message.getBooleanProperty("deleted"),
                        message.getStringProperty("headers"),
                        message.getStringProperty("JMSXGroupID"),
                        message.getBody(String.class)));
            }
        }
    }
}
