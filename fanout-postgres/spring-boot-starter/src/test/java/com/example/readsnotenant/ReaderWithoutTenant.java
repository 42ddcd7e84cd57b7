// SPDX-License-Identifier: Apache-2.0
package com.example.readsnotenant;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** A service whose class omits the tenant's property, and whose unit test constructs that class. */
@AutoConfigurationPackage
public class ReaderWithoutTenant {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id", tenant = "shop")
    public record Placed(String id) {}

    @FanoutHandler("invoices")
    public void on(Placed order) {}

    public static Placed sample() {
        return new Placed("1");
    }
}
