// SPDX-License-Identifier: Apache-2.0
package com.example.readtenants;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** A service that reads another's orders through classes of its own, of which only one needs the tenant. */
@AutoConfigurationPackage
public class ReadEvents {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    public record Placed(int id) {}

    @FanoutEvent(type = "order.deleted", entity = "order", id = "id", tenant = "shop", deleted = true)
    public record Deleted(String shop, int id) {}

    public final List<Integer> orders = new CopyOnWriteArrayList<>();

    @FanoutHandler("own-classes")
    void on(Placed order) {
        orders.add(order.id());
    }

    @FanoutHandler("own-classes")
    void on(Deleted order) {}
}
