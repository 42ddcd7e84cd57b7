// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import java.math.BigDecimal;

/** The payload of {@code order.paid}. */
record OrderPaid(long orderId, String customer, BigDecimal total) {}
