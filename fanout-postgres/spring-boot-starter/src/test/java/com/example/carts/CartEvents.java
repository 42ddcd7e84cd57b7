// SPDX-License-Identifier: Apache-2.0
package com.example.carts;

import dev.fanout.spring.boot.FanoutEvent;
import java.util.ArrayList;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application's package with an event class that is itself a list. */
@AutoConfigurationPackage
public class CartEvents {

    @FanoutEvent(type = "cart.filled", entity = "cart")
    public static class Filled extends ArrayList<String> {
        private static final long serialVersionUID = 1;
    }
}
