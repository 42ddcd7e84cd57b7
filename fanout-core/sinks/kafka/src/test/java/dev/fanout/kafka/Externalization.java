// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutCustomizer;
import java.util.Map;
import java.util.UUID;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.messaging.Message;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.support.BrokerRouting;
import org.springframework.util.Assert;

// snippet: recipe-externalized
@Configuration
class Externalization {
    private final EventExternalizationConfiguration modulith;
    private final EventAppender events;
    private final StandardEvaluationContext spel = new StandardEvaluationContext();

    Externalization(EventExternalizationConfiguration modulith, EventAppender events, BeanFactory beans) {
        this.modulith = modulith;
        this.events = events;
        spel.setBeanResolver(new BeanFactoryResolver(beans));
    }

    @EventListener
    void append(Object event) {
        if (!modulith.supports(event)) {
            return;
        }
        BrokerRouting routing = BrokerRouting.of(modulith.determineTarget(event), spel);
        Object payload = modulith.map(event);
        Assert.state(!(payload instanceof Message), "map the event to its payload, not to a Message");
        String key = routing.getKey(payload);
        Append append = Append.to(routing.getTarget(payload), key != null ? key : "" + UUID.randomUUID())
                .event(event.getClass().getSimpleName(), payload);
        for (var header : modulith.getHeadersFor(payload).entrySet()) {
            append = append.header(header.getKey(), header.getValue().toString());
        }
        events.append(append);
    }

    @Bean
    KafkaSink externalizedSink(@Value("${spring.kafka.bootstrap-servers}") String servers) {
        Map<String, Object> producer = Map.of("bootstrap.servers", servers);
        return KafkaSink.builder(producer, "{type}").key(EntityRef::id).build();
    }

    @Bean
    FanoutCustomizer externalizeToKafka(KafkaSink externalizedSink) {
        return fanout -> fanout.child("externalizer", c -> c.of("externalized").selfGated(externalizedSink));
    }
}
// end
