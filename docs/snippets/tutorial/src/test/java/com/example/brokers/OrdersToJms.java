// SPDX-License-Identifier: Apache-2.0
package com.example.brokers;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import jakarta.jms.TextMessage;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.jms.core.JmsTemplate;
import tools.jackson.databind.json.JsonMapper;

// snippet: jms-sink
@FanoutProjection(name = "orders-to-jms", concurrency = "8")
class OrdersToJms {
    private final JmsTemplate jms;

    OrdersToJms(JmsTemplate jms) {
        this.jms = jms;
    }

    @OnEvent("order.*")
    void send(Event event) {
        jms.send("orders", session -> {
            TextMessage message = session.createTextMessage(event.payload().json());
            message.setJMSType(event.type());
            message.setStringProperty("eventId", event.id().toString());
            message.setStringProperty("tenant", event.entity().tenant());
            message.setStringProperty("entityType", event.entity().type());
            message.setStringProperty("entityId", event.entity().id());
            message.setBooleanProperty("deleted", event.deleted());
            message.setStringProperty("headers", headers(event));
            message.setStringProperty("JMSXGroupID", group(event));
            message.setStringProperty("_AMQ_DUPL_ID", event.id().toString()); // only for Artemis
            return message;
        });
    }

    // Artemis remembers each group's consumer, so a group per order would fill its memory.
    private static String group(Event event) {
        return "orders-" + Math.floorMod(event.entity().toString().hashCode(), 1024);
    }

    // Headers that start with mdc- or local- can name users, and stay in the application.
    private static String headers(Event event) {
        Map<String, String> headers = new TreeMap<>(event.headers());
        headers.keySet().removeIf(name -> name.matches("(?is)(mdc|local)-.*"));
        return JsonMapper.shared().writeValueAsString(headers);
    }
}
// end
