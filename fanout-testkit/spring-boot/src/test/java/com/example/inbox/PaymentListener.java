// SPDX-License-Identifier: Apache-2.0
package com.example.inbox;

import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.backoff.FixedBackOff;

// snippet: recipe-kafka-inbox
@Component
class PaymentListener {
    private final EventAppender events;

    PaymentListener(EventAppender events) {
        this.events = events;
    }

    @KafkaListener(topics = "payments", groupId = "shop")
    @Transactional
    public void receive(ConsumerRecord<String, String> payment, @Header("ce_id") String messageId) {
        events.append(Append.to("order", payment.key()).key(messageId).eventJson("order.paid", payment.value()));
    }

    @Bean
    static DefaultErrorHandler retryWithoutEnd() {
        return new DefaultErrorHandler(new FixedBackOff(1_000, FixedBackOff.UNLIMITED_ATTEMPTS));
    }
}
// end
