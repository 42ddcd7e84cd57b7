// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.ItemRetries.Failing;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link CallScript} explains the notation of the calls. */
class LastCallsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # calls                   | pace    | failures | the last call passes a failure
            ok                        | QUICK   | 0 | false
            slow-ok                   | SLOW    | 0 | false
            refused                   | QUICK   | 1 | false
            slow-refused              | FAILING | 1 | false
            slow-refused refused      | QUICK   | 2 | false
            slow-refused ok           | QUICK   | 0 | true
            slow-refused slow-ok      | SLOW    | 0 | true
            refused overlapping-ok    | SLOW    | 1 | false
            retry-ok                  | QUICK   | 0 | true
            refused deferred          | QUICK   | 1 | false
            """)
    void the_last_call_gives_the_pace_and_only_a_later_success_ends_the_failures(
            String calls, LatencyClass pace, int failures, boolean passes) {
        CallScript script = new CallScript(false);

        assertThat(script.run(1, calls)).isEqualTo(passes);
        assertThat(script.lastCalls.latencyClassOf(CallScript.line(1))).isEqualTo(pace);
        assertThat(script.lastCalls.failures(CallScript.line(1))).isEqualTo(failures);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # backOffByInstance | calls             | first attempts rest (ms) | retries rest (ms)
            false | refused refused refused         | 0    | 0
            false | deferred                        | 0    | 0
            false | outage                          | 1000 | 1000
            false | outage outage                   | 2000 | 2000
            false | outage ok                       | 0    | 0
            true  | refused                         | 0    | 0
            true  | refused refused                 | 100  | 100
            true  | refused refused refused         | 400  | 400
            true  | bug bug bug                     | 0    | 0
            true  | refused retry-refused           | 0    | 2000
            true  | refused refused ok              | 0    | 0
            true  | deferred                        | 7000 | 7000
            true  | deferred overlapping-ok         | 7000 | 7000
            """)
    void an_instance_rests_only_if_that_is_declared(boolean backsOff, String calls, long firstAttempts, long retries) {
        CallScript script = new CallScript(backsOff);

        script.run(1, calls);

        assertThat(script.lastCalls.remainingBackoff(CallScript.line(1), false, script.now))
                .isEqualTo(Duration.ofMillis(firstAttempts).toNanos());
        assertThat(script.lastCalls.remainingBackoff(CallScript.line(1), true, script.now))
                .isEqualTo(Duration.ofMillis(retries).toNanos());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # instances | their call | of those, marked | the marks' age (s) | then, in another instance | an outage
            9 | refused       | 9 | 0    |    | true
            8 | refused       | 8 | 0    |    | false
            3 | outage        | 3 | 0    |    | true
            2 | outage        | 2 | 0    |    | false
            9 | retry-refused | 9 | 0    |    | false
            9 | refused       | 8 | 0    |    | false
            9 | refused       | 9 | 3600 |    | false
            9 | refused       | 9 | 0    | ok | false
            """)
    void many_instances_are_an_outage_if_they_are_marked_and_began_to_fail_here(
            int instances, String call, int marked, long age, String then, boolean isOutage) {
        CallScript script = new CallScript(false);
        IntStream.range(0, instances).forEach(instance -> script.run(instance, call));
        if (then != null) {
            script.run(instances, then);
        }
        List<Failing> marks = IntStream.range(0, marked)
                .mapToObj(instance -> new Failing(CallScript.line(instance), 1, Duration.ofSeconds(age), "refused"))
                .toList();

        assertThat(script.lastCalls.haveManyBegunToFail(marks, script.now)).isEqualTo(isOutage);
    }
}
