// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutSubscriber;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

@AutoConfigurationPackage(basePackages = "com.example.queues") // its order.* events have one entity type
class OrderCache {
    final Map<String, String> cache = new ConcurrentHashMap<>();

    // snippet: spring-subscriber
    @FanoutSubscriber(types = "order.*", onGap = "clear")
    public void evict(Event event) {
        cache.remove(event.entity().id());
    }

    public void clear() {
        cache.clear();
    }
    // end
}
