// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MisspelledTypesTest {

    @ParameterizedTest
    @CsvSource({
        "order.placed, order.plcaed, true",
        "order.placed, order.place, true",
        "order.placed, orders.placed, true",
        "order.placed, order.plased, true",
        "order.placed, OrderPlaced, true",
        "order.cancelled, order.canceled, true",
        "order.placed, order.replaced, false",
        "order.shipped, order.skipped, false",
        "account.locked, account.blocked, false",
        "card.charged, card.changed, false",
        "order.shipped, order.shiped, true",
        "order.paid, order.unpaid, false",
        "order.picked, order.packed, false",
        "order.placed.v1, order.placed.v2, false",
        "order.placed, order.placed2, false",
        "plan.tier_a, plan.tier_b, false",
        "a, b, false"
    })
    void tellsTypingErrorsFromOtherNames(String expected, String actual, boolean similar) {
        assertThat(MisspelledTypes.resemble(expected, actual)).isEqualTo(similar);
        assertThat(MisspelledTypes.resemble(actual, expected)).isEqualTo(similar);
    }
}
