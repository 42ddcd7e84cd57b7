// SPDX-License-Identifier: Apache-2.0
package com.example.eventclasses.published;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application that creates an event whose id is misspelled. */
@AutoConfigurationPackage
public class PublishedEvents {

    @FanoutEvent(type = "order.shipped", entity = "order", id = "oderId")
    public record Shipped(String orderId) {}

    public Shipped ship(String order) {
        return new Shipped(order);
    }
}
