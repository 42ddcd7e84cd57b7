// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.fanout.postgres.tests.differential.Comparison.Difference;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A comparison that finds nothing proves nothing unless it finds what is there. */
@FanoutTest
@Tag("long")
class BrokenStatementsTest {

    private static final Logger LOG = LoggerFactory.getLogger(BrokenStatementsTest.class);
    private static final int SEQUENCES = 500;

    @ParameterizedTest
    @EnumSource
    void each_broken_statement_is_told_within_the_sequences_of_the_default_run(
            BrokenStatement broken, TestDatabase database) throws Exception {
        AtomicBoolean changed = new AtomicBoolean();
        database.reset();
        try (Comparison comparison = new Comparison(database, broken.change(changed))) {
            for (long seed : LongStream.concat(LongStream.of(broken.sequence()), LongStream.rangeClosed(1, SEQUENCES))
                    .toArray()) {
                Optional<Difference> difference = comparison.run(Generator.sequence(seed));
                if (difference.isPresent()) {
                    LOG.info("{}: told by sequence {}: {}", broken, seed, difference.get());
                    assertThat(changed).as("some statement has the line").isTrue();
                    return;
                }
            }
        }
        fail("not told by " + SEQUENCES + " sequences");
    }
}
