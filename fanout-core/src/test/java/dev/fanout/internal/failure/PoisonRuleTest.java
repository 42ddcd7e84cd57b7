// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.failure.FailureState.Fact;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PoisonRuleTest {

    @ParameterizedTest
    @CsvSource({
        "PROJECTION, 1, 0, PERMANENT, POISON",
        "PROJECTION, 99, 0, '', UNDECIDED",
        "PROJECTION, 4, 2, OTHERS_SUCCEED, COUNTED",
        "PROJECTION, 5, 3, OTHERS_SUCCEED, POISON",
        "PROJECTION, 5, 3, '', UNDECIDED",
        "PROJECTION, 4, 0, AUTOMATIC SUCCESS_SINCE_FIRST, UNDECIDED",
        "PROJECTION, 5, 0, AUTOMATIC SUCCESS_SINCE_FIRST, POISON",
        "PROJECTION, 5, 0, SUCCESS_SINCE_FIRST RETRIES_BEHIND, UNDECIDED",
        "PROJECTION, 1, 0, AUTOMATIC RETRIES_BEHIND, POISON",
        "PROJECTION, 1, 0, AUTOMATIC HOLDS_BARRIER, UNDECIDED",
        "PROJECTION, 2, 0, AUTOMATIC HOLDS_BARRIER, POISON",
        "PROJECTION, 2, 0, HOLDS_BARRIER, POISON",
        "PROJECTION, 2, 0, QUIET_TOO_LONG, POISON",
        "PROJECTION, 4, 0, BLAMED_IN_REBUILD, UNDECIDED",
        "PROJECTION, 5, 0, BLAMED_IN_REBUILD, POISON",
        "CONSUMER, 1, 0, PERMANENT, POISON",
        "CONSUMER, 9, 8, OTHERS_SUCCEED, COUNTED",
        "CONSUMER, 2, 0, TRANSIENT OTHERS_SUCCEED, UNDECIDED",
        "CONSUMER, 2, 0, TRANSIENT SUCCESS_SINCE_LAST, COUNTED",
        "CONSUMER, 2, 0, QUIET_TOO_LONG, COUNTED",
        "CONSUMER, 1, 0, REQUEUED, COUNTED",
        "CONSUMER, 1, 0, REQUEUED TRANSIENT, UNDECIDED",
        "CONSUMER, 1, 0, REQUEUED TRANSIENT SCHEDULED, COUNTED",
        "CONSUMER, 1, 0, REQUEUED DECLARED_OUTAGE, UNDECIDED"
    })
    void judges_a_failure_with_a_limit_of_five(
            PoisonRule rule, int attempts, int counted, String names, FailureVerdict expected) {
        Set<Fact> facts = Stream.of(names.split(" "))
                .filter(name -> !name.isEmpty())
                .map(Fact::valueOf)
                .collect(Collectors.toSet());
        assertThat(rule.judge(new FailureState(attempts, counted, facts), 5)).isEqualTo(expected);
    }
}
