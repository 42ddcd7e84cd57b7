// SPDX-License-Identifier: Apache-2.0
package com.example.renaming;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application that publishes the class which its read model takes. */
@AutoConfigurationPackage
public class PublishedOrders {

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind", defaultImpl = Placed.class)
    @JsonTypeName("placed")
    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    public record Placed(String id, String product, String coupon) {
        public boolean isGift() {
            return false;
        }
    }

    public static Placed place(String id) {
        return new Placed(id, "tea", "none");
    }
}
