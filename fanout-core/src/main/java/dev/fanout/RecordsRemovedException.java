// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.InstanceSpec.Start;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Thrown when an instance cannot start at the requested time because retention has removed records published since
 * then.
 */
public final class RecordsRemovedException extends FanoutException {

    private static final long serialVersionUID = 1L;

    private final Instant since;
    private final Instant oldest;

    private RecordsRemovedException(String instance, Instant since, Instant oldest) {
        super("instance '" + instance + "' can't start at " + since
                + ": the stream has removed records that were published" + " since then, and holds them from " + oldest
                + " on; start later, or use fromBeginning() to read the retained records");
        this.since = since;
        this.oldest = oldest;
    }

    /**
     * Checks that an instance does not start before the retained records.
     *
     * @param instance the instance
     * @param oldest the publication time of the oldest record in a partition from which records were removed
     * @throws RecordsRemovedException if records published since the instance's start time may be missing
     */
    public static void check(InstanceSpec instance, Instant oldest) {
        if (instance.start() instanceof Start.Since start && !start.moment().isAfter(oldest)) {
            throw new RecordsRemovedException(instance.id(), start.moment(), oldest.plus(1, ChronoUnit.MICROS));
        }
    }

    /** {@return the requested start time} */
    public Instant since() {
        return since;
    }

    /** {@return the earliest possible start time, from which the stream holds all records} */
    public Instant oldest() {
        return oldest;
    }
}
