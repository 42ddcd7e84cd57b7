// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.tracing;

import dev.fanout.internal.call.FanoutThread;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationPredicate;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import org.jspecify.annotations.Nullable;

/**
 * Keeps datasource-micrometer from starting a trace for each poll on fanout's threads. A handler's statements are still observed,
 * because the delivery's observation is their parent.
 */
public final class BackgroundQueries implements ObservationPredicate {

    /** All registries share the thread's current observation. The application's registry depends on this bean. */
    private final ObservationRegistry scopes = ObservationRegistry.create();

    @Override
    public boolean test(@Nullable String name, Observation.Context context) {
        if (name == null || !name.startsWith("jdbc.") || !FanoutThread.isCurrent()) {
            return true;
        }
        if (isEnabled(context.getParentObservation())) {
            return true;
        }
        // A query's parent is its connection's observation. A transactional delivery takes its
        // connection before the delivery is observed.
        Observation delivery = scopes.getCurrentObservation();
        context.setParentObservation(delivery);
        return isEnabled(delivery);
    }

    private static boolean isEnabled(@Nullable ObservationView view) {
        return view != null && !(view instanceof Observation observation && observation.isNoop());
    }
}
