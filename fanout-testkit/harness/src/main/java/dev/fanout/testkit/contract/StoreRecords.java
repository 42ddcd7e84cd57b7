// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Declaration;
import java.time.Duration;

/** Creates the store's records with the values that most tests need. */
public final class StoreRecords {

    private StoreRecords() {}

    /** Declares a child with no target stream, delay, filter or previous name. */
    public static Declaration.Child child(
            String name, String stream, String kind, boolean fromBeginning, String epoch) {
        return new Declaration.Child(name, stream, kind, null, Duration.ZERO, null, fromBeginning, epoch, null);
    }

    /** Creates a failure that no retry schedule requeues. */
    public static Cursors.Blocked blocked(long entityNo, long version, String cause, int attempts, int answered) {
        return new Cursors.Blocked(entityNo, version, cause, attempts, answered, false, false, null);
    }
}
