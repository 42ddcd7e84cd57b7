// SPDX-License-Identifier: Apache-2.0
package com.example.brokers;

import dev.fanout.AsyncSink;
import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutProjection;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;
import software.amazon.awssdk.services.sqs.model.MessageAttributeValue;
import tools.jackson.databind.json.JsonMapper;

// snippet: sqs-sink
@Configuration
class OrdersToSqs {
    @Bean
    @FanoutProjection(name = "orders-to-sqs", filter = "{\"type\": \"order.*\"}")
    AsyncSink orderSink(SqsAsyncClient sqs, @Value("${orders.queue-url}") String queueUrl) {
        return AsyncSink.of(event -> sqs.sendMessage(message -> message.queueUrl(queueUrl)
                .messageBody(event.payload().json())
                .messageGroupId(group(event))
                .messageDeduplicationId(event.id().toString())
                .messageAttributes(Map.of(
                        "type",
                        text(event.type()),
                        "eventId",
                        text(event.id()),
                        "tenant",
                        text(event.entity().tenant()),
                        "entityType",
                        text(event.entity().type()),
                        "entityId",
                        text(event.entity().id()),
                        "deleted",
                        text(event.deleted()),
                        "headers",
                        text(headers(event))))));
    }

    // A group id is limited to 128 ASCII characters without spaces, and an entity's id is not.
    private static String group(Event event) {
        byte[] entity = event.entity().toString().getBytes(StandardCharsets.UTF_8);
        return UUID.nameUUIDFromBytes(entity).toString();
    }

    // Headers that start with mdc- or local- can name users, and stay in the application.
    private static String headers(Event event) {
        Map<String, String> headers = new TreeMap<>(event.headers());
        headers.keySet().removeIf(name -> name.matches("(?is)(mdc|local)-.*"));
        return JsonMapper.shared().writeValueAsString(headers);
    }

    private static MessageAttributeValue text(Object value) {
        return MessageAttributeValue.builder()
                .dataType("String")
                .stringValue(value.toString())
                .build();
    }
}
// end
