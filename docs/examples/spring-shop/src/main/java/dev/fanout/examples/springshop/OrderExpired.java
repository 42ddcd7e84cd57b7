// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import java.math.BigDecimal;

/** The payload of {@code order.expired}. */
record OrderExpired(long orderId, String customer, BigDecimal total) {}
