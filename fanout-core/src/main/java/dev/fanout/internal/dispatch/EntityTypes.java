// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.EntityRef;
import dev.fanout.spi.LogRecord;
import org.jspecify.annotations.Nullable;

/** Notes whether some records have had more than one entity type, and whether they mix the default tenant with
 * another. Only the worker's thread adds records. */
public final class EntityTypes {

    private @Nullable String first;
    private volatile boolean several;
    private volatile boolean hasDefaultTenant;
    private volatile boolean hasOtherTenant;

    public void add(LogRecord record) {
        if (!record.event().entity().tenant().equals(EntityRef.DEFAULT_TENANT)) {
            if (!hasOtherTenant) {
                hasOtherTenant = true;
            }
        } else if (!hasDefaultTenant) {
            hasDefaultTenant = true;
        }
        if (!several) {
            String type = record.event().entity().type();
            first = first == null ? type : first;
            if (!first.equals(type)) {
                several = true;
            }
        }
    }

    public boolean mixDefaultTenant() {
        return hasDefaultTenant && hasOtherTenant;
    }

    public boolean areSeveral() {
        return several;
    }
}
