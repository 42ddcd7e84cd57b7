// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import java.math.BigDecimal;

/** The payload of {@code order.placed}. */
record OrderPlaced(long orderId, String customer, String product, BigDecimal total) {}
