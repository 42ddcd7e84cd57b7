// SPDX-License-Identifier: Apache-2.0
package com.example.mixedtenants;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application in which one of an order's event classes lacks the tenant. */
@AutoConfigurationPackage
public class MixedEvents {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id", tenant = "shop")
    public record Placed(String shop, int id) {}

    @FanoutEvent(type = "order.shipped", entity = "order", id = "id")
    public record Shipped(int id) {}

    public static Shipped ship(int id) {
        return new Shipped(id);
    }
}
