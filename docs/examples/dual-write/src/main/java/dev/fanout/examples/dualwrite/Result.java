// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The measurements of one approach with one number of stores. Times are in microseconds.
 *
 * @param window the length of the observation
 * @param lags the lengths of the differences that ended within the tolerance
 */
record Result(Approach approach, int stores, long writes, long window, List<Divergence> divergences, List<Long> lags) {

    /** Returns the average number of entities that were wrong in at least one store without a signal. */
    double exposure() {
        Map<String, Long> countedUntil = new HashMap<>();
        long total = 0;
        for (Divergence divergence : divergences.stream()
                .sorted(Comparator.comparingLong(Divergence::start))
                .toList()) {
            long from = Math.max(divergence.start(), countedUntil.getOrDefault(divergence.id(), Long.MIN_VALUE));
            total += Math.max(0, divergence.undetectedUntil() - from);
            countedUntil.merge(divergence.id(), divergence.undetectedUntil(), Math::max);
        }
        return (double) total / window;
    }

    /** Returns the share of derived writes that led to a divergence. */
    double failureProbability() {
        return (double) divergences.size() / (writes * stores);
    }

    /** Returns the mean time until a signal. Without one, a divergence counts until it or the observation ended. */
    double meanUndetected() {
        return divergences.stream()
                .mapToLong(divergence -> divergence.undetectedUntil() - divergence.start())
                .average()
                .orElse(0);
    }

    /** Predicts the exposure with a number of stores that fail independently, each as in this result. */
    double predictExposure(int storeCount) {
        double anyFails = 1 - Math.pow(1 - failureProbability(), storeCount);
        return (double) writes / window * anyFails * meanUndetected();
    }
}
