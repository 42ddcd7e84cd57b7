// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HashedQueryTextTest {

    @Test
    void question_marks_stay_as_stored_fingerprints_have_them() {
        assertThat(Fingerprints.hashedText("$é$a?$é$")).isEqualTo("($é$a??$é$\n)");
        assertThat(Fingerprints.hashedText("1 -- why\r + 1 /* a\n b? */"))
                .isEqualTo("(1 -- why\r + 1 /* a\n b?? */\n)");
        assertThat(Fingerprints.hashedText("/* a? /* b? */ c? 'd?' */ j ?| k; -- end?"))
                .isEqualTo("(/* a? /* b? */ c?? 'd?' */ j ??| k\n)");
    }
}
