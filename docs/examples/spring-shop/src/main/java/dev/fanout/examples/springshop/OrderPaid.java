// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutEvent;
import java.math.BigDecimal;

/** An order was paid before its deadline. */
@FanoutEvent(type = "order.paid", entity = "order", id = "orderId")
record OrderPaid(long orderId, String customer, BigDecimal total) {}
