// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.schedule;

import dev.fanout.Entity;
import dev.fanout.Fanout;
import java.time.Instant;
import java.util.ServiceLoader;

/** Says how far a schedule has come. That is the database's time, unless a test has made the schedule's timers fire early. */
public interface ScheduleClock {

    ScheduleClock DATABASE = (_, _, now) -> now;

    /** Returns the time after which the next run is due. */
    Instant reached(Fanout<?> fanout, Entity schedule, Instant now);

    /**
     * Returns the testkit's clock if that is on the class path. A test cannot install it later, because a schedule sets its timer at
     * the start, and an earlier test may have advanced the same database.
     */
    static ScheduleClock find() {
        return ServiceLoader.load(ScheduleClock.class, ScheduleClock.class.getClassLoader())
                .findFirst()
                .orElse(DATABASE);
    }
}
