// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import dev.fanout.Projection;
import dev.fanout.benchmarks.SinkTarget;
import java.util.Date;
import java.util.HashMap;
import java.util.Map;

/** A durable classic queue. The plain client sends persistent, mandatory messages on one channel with confirms. */
public final class RabbitTarget implements SinkTarget {

    private final Broker broker;
    private final String name;
    private AutoCloseable sender;

    public RabbitTarget() throws Exception {
        broker = Broker.shared();
        name = broker.declare();
    }

    @Override
    public Workload workload() {
        return new Workload(30_000, 1_000, number -> PAYLOAD, 1_024, true);
    }

    @Override
    public Projection openSink() {
        RabbitSink sink = RabbitSink.builder(broker.factory(), name).build();
        sender = sink;
        return sink;
    }

    @Override
    public Client openClient() throws Exception {
        Connection connection = broker.factory().newConnection();
        sender = connection;
        Channel channel = connection.createChannel();
        channel.confirmSelect();
        return rows -> {
            for (Row row : rows) {
                channel.basicPublish(
                        name, ENTITY_TYPE, true, properties(row), row.payload().getBytes(UTF_8));
            }
            channel.waitForConfirmsOrDie(TIMEOUT.toMillis());
        };
    }

    @SuppressWarnings("JavaUtilDate") // The client's type.
    private static AMQP.BasicProperties properties(Row row) {
        String version = Long.toString(row.version());
        Map<String, Object> headers = new HashMap<>();
        headers.put("cloudEvents_specversion", "1.0");
        headers.put("cloudEvents_id", row.eventId());
        headers.put("cloudEvents_source", "/fanout");
        headers.put("cloudEvents_type", EVENT_TYPE);
        headers.put("cloudEvents_time", row.occurredAt().toString());
        headers.put("cloudEvents_subject", row.entityId());
        headers.put("cloudEvents_tenant", "default");
        headers.put("cloudEvents_entitytype", ENTITY_TYPE);
        headers.put("cloudEvents_entityversion", version);
        headers.put("cloudEvents_gateversion", version);
        return new AMQP.BasicProperties.Builder()
                .deliveryMode(2)
                .messageId(row.eventId())
                .type(EVENT_TYPE)
                .timestamp(Date.from(row.occurredAt()))
                .contentType("application/json")
                .headers(headers)
                .build();
    }

    @Override
    public void verifyAndClear(int events) throws Exception {
        sender.close();
        int messages = broker.admin(channel -> channel.queuePurge(name).getMessageCount());
        assertThat(messages).as("messages in the queue").isEqualTo(events);
    }

    @Override
    public void stop() {
        broker.kill();
    }
}
