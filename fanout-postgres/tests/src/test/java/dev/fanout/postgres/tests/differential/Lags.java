// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Lag.Lane;
import dev.fanout.internal.store.Lag.Reading;
import dev.fanout.postgres.tests.differential.Steps.Place;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** How far everything is. */
final class Lags {

    private Lags() {}

    /** A delivery fails. */
    record Fail(Place place, int nth) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            int attachment = place.attachment(side).no();
            side.store
                    .failureFacts()
                    .failed(List.of(new FailureFacts.Failure(
                            new Failed(attachment, place.partition(), "cause " + nth), FailureFacts.Kind.OTHER, null)));
            return "failed";
        }
    }

    /** Reads all distances. Their times are told in parts of an hour: only what was made older is old. */
    record Read() implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Reading reading = side.store.lag().read();
            return reading.lanes().stream()
                            .sorted(Comparator.comparingInt(Lane::lane))
                            .map(lane -> "\n    lane " + lane.lane() + ": " + lane.waiting() + " wait")
                            .collect(Collectors.joining())
                    + reading.places().stream().map(Read::words).sorted().collect(Collectors.joining());
        }

        private static String words(Lag.Place place) {
            return "\n    " + place.child() + "/" + place.partition() + " of " + place.stream() + " " + place.cursor()
                    + " of " + place.head() + ", " + place.due() + " due for " + Words.roughly(place.age())
                    + ", the last took " + Words.roughly(place.apply())
                    + ", " + place.ofHistory()
                    + (place.needsRebuild() ? ", needs a rebuild" : "")
                    + place.failure().map(failure -> ", " + failure.cause()).orElse("")
                    + place.drill()
                            .map(drill -> ", a drill found " + drill.difference())
                            .orElse("");
        }
    }
}
