// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutInterceptor;
import dev.fanout.spring.boot.FanoutCustomizer;
import java.sql.Connection;
import org.slf4j.MDC;
import org.springframework.stereotype.Component;

// snippet: spring-interceptor
@Component
class EventTypeLogging implements FanoutCustomizer, FanoutInterceptor {
    @Override
    public void customize(FanoutBuilder<Connection> builder) {
        builder.interceptor(this);
    }

    @Override
    public Scope beforeDelivery(Delivery delivery) {
        MDC.put("eventType", delivery.events().get(0).type());
        return () -> MDC.remove("eventType");
    }
}
// end
