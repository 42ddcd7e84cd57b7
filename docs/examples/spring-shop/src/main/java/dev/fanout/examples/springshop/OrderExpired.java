// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutEvent;
import java.math.BigDecimal;

/** An order's deadline has passed without a payment. */
@FanoutEvent(type = "order.expired", entity = "order", id = "orderId")
record OrderExpired(long orderId, String customer, BigDecimal total) {}
