// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.util.List;
import java.util.Locale;

/**
 * The divergences of one approach after one failure, over all stores.
 *
 * @param delays the sorted times until a signal, in microseconds, of the divergences that had one
 * @param silent the divergences that had no signal and were still wrong at the end
 */
record Summary(int occurred, List<Long> delays, long stillWrong, long silent) {

    static Summary of(List<Result> results, Approach approach, Failure failure) {
        List<Divergence> all = results.stream()
                .filter(result -> result.approach() == approach)
                .flatMap(result -> result.divergences().stream())
                .filter(divergence -> divergence.failure() == failure)
                .toList();
        return new Summary(
                all.size(),
                all.stream()
                        .filter(divergence -> divergence.detected().isPresent())
                        .map(divergence -> divergence.detected().getAsLong() - divergence.start())
                        .sorted()
                        .toList(),
                all.stream().filter(Divergence::stillWrong).count(),
                all.stream()
                        .filter(divergence ->
                                divergence.stillWrong() && divergence.detected().isEmpty())
                        .count());
    }

    int neverDetected() {
        return occurred - delays.size();
    }

    /** Formats the nearest-rank percentile of the time until a signal. */
    String delay(int percent) {
        return delays.isEmpty() ? "-" : String.format(Locale.ROOT, "%.1f s", percentile(delays, percent) / 1e6);
    }

    static long percentile(List<Long> sorted, int percent) {
        return sorted.get((sorted.size() * percent + 99) / 100 - 1);
    }
}
