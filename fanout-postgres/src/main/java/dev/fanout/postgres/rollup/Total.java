// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import java.math.BigDecimal;

/**
 * The total of a non-empty group.
 *
 * @param count the number of entities, at least 1
 * @param sum the sum of their amounts
 * @param lowest the lowest amount
 * @param highest the highest amount
 */
public record Total(long count, BigDecimal sum, BigDecimal lowest, BigDecimal highest) {}
