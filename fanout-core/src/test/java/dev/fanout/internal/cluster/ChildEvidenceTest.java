// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.cursor.Records;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Promotions.Read;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ChildEvidenceTest {

    private static final Instant BEFORE = Instant.EPOCH;
    private static final Instant AFTER = BEFORE.plusSeconds(1);

    private final ChildEvidence evidence = new ChildEvidence();

    @Test
    void a_later_publication_proves_the_earlier_ones() {
        read(0, 5, BEFORE);
        read(5, 2_100, AFTER);

        assertThat(publications()).containsExactly(AFTER);
    }

    @Test
    void records_that_are_read_twice_add_nothing() {
        read(0, 2_100, BEFORE);
        read(0, 2_100, BEFORE);

        assertThat(publications()).containsExactly(BEFORE);
    }

    @Test
    void a_record_whose_position_was_reused_is_kept_until_a_later_survey_shows_the_same_incarnation() {
        read(0, 5, BEFORE);
        read(4, 2_100, AFTER);
        assertThat(publications()).containsExactlyInAnyOrder(BEFORE, AFTER);

        // This survey may have begun before the read.
        evidence.surveyed("mail", 1);
        assertThat(publications()).containsExactlyInAnyOrder(BEFORE, AFTER);

        evidence.surveyed("mail", 1);
        assertThat(publications()).containsExactly(AFTER);
    }

    private List<Instant> publications() {
        return evidence.of(1).earlier().stream().map(Read::committedAt).toList();
    }

    private void read(long from, long to, Instant committedAt) {
        evidence.read(
                0,
                LongStream.range(from, to)
                        .mapToObj(position -> Records.record(position, 1, position + 1))
                        .map(one -> new LogRecord(one.position(), committedAt, one.entityNo(), one.size(), one.event()))
                        .toList());
    }
}
