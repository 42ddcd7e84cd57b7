// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.spi.LogRecord;
import org.jspecify.annotations.Nullable;

/** Notes whether some records have had more than one entity type. Only the worker's thread adds records. */
public final class EntityTypes {

    private @Nullable String first;
    private volatile boolean several;

    public void add(LogRecord record) {
        if (!several) {
            String type = record.event().entity().type();
            first = first == null ? type : first;
            if (!first.equals(type)) {
                several = true;
            }
        }
    }

    public boolean areSeveral() {
        return several;
    }
}
