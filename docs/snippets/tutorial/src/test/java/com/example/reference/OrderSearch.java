// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.Event;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

@AutoConfigurationPackage
// snippet: spring-projection
@FanoutProjection(name = "search")
record OrderSearch(SearchIndex index) {

    @OnEvent("order.*")
    void put(Event event) {
        index.put(event.entity().id(), event.payload().json());
    }

    @OnEvent("order.deleted")
    void delete(Event event) {
        index.delete(event.entity().id());
    }
}
// end
