// SPDX-License-Identifier: Apache-2.0
package com.example.agreedtenants;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application whose event classes differ in their tenants without splitting an entity by mistake. */
@AutoConfigurationPackage
public class AgreedEvents {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id", tenant = "shop")
    public record Placed(String shop, int id) {}

    @FanoutEvent(type = "order.counted", entity = "order")
    public record Counted(int orders) {}

    @FanoutEvent(type = "order.sampled", entity = "order", id = "id", tenant = "'default'")
    public record Sampled(int id) {}

    @FanoutEvent(type = "price.set", entity = "price", id = "id", tenant = "'default'")
    public record PriceSet(int id) {}

    @FanoutEvent(type = "price.raised", entity = "price", id = "id")
    public record PriceRaised(int id) {}

    @FanoutEvent(type = "price.viewed", entity = "price", tenant = "shop")
    public record PriceViewed(String shop) {}
}
