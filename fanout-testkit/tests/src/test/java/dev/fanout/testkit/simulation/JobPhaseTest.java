// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class JobPhaseTest {

    @Test
    void transactional_jobs_commit_once_and_long_jobs_resume_after_kills() {
        List<JobPhase.Drawn> runs = LongStream.range(0, 12)
                .mapToObj(seed -> new JobPhase(seed).run())
                .toList();

        assertThat(runs).flatMap(JobPhase.Drawn::violations).isEmpty();
        assertThat(runs.stream().mapToInt(JobPhase.Drawn::commits).sum()).isGreaterThan(1_000);
        assertThat(runs.stream().mapToInt(JobPhase.Drawn::resumes).sum()).isGreaterThan(10);
    }
}
