// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutEvent;
import java.math.BigDecimal;

/** A customer has placed an order. */
@FanoutEvent(type = "order.placed", entity = "order", id = "orderId")
record OrderPlaced(long orderId, String customer, String product, BigDecimal total) {}
