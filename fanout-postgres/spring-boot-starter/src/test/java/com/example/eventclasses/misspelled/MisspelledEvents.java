// SPDX-License-Identifier: Apache-2.0
package com.example.eventclasses.misspelled;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application whose subclass lacks the property that its abstract base class names. */
@AutoConfigurationPackage
public class MisspelledEvents {

    @FanoutEvent(type = "order.placed", entity = "order", id = "orderId")
    public abstract static class Placed {}

    public static class PlacedOnline extends Placed {
        public String oderId = "1";
    }
}
