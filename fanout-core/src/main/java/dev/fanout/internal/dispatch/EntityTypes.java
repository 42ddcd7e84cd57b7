// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.LogRecord;

/**
 * Notes whether some records have had more than one entity type, and whether they mix the default tenant with another. Only the
 * worker's thread adds records.
 */
public final class EntityTypes {

    /** The last record's type and position, and the last position of another type. */
    private String lastType = "";

    private long lastAt = -1;
    private long otherAt = -1;
    private volatile boolean several;
    private volatile boolean hasDefaultTenant;
    private volatile boolean hasOtherTenant;

    public void add(LogRecord record) {
        addTenant(record);
        String type = record.event().entity().type();
        if (!type.equals(lastType) && !lastType.isEmpty()) {
            several = true;
            otherAt = Math.max(otherAt, Math.min(lastAt, record.position()));
        }
        if (record.position() > lastAt || lastType.isEmpty()) {
            lastType = type;
            lastAt = record.position();
        }
    }

    public void addTenant(LogRecord record) {
        boolean isDefault = record.event().entity().tenant().equals(EntityRef.DEFAULT_TENANT);
        if (isDefault && !hasDefaultTenant) {
            hasDefaultTenant = true;
        } else if (!isDefault && !hasOtherTenant) {
            hasOtherTenant = true;
        }
    }

    public boolean mixDefaultTenant() {
        return hasDefaultTenant && hasOtherTenant;
    }

    public boolean areSeveral() {
        return several;
    }

    /** Returns whether a record from a position on has another entity type than the given one. */
    public boolean hasOtherThan(String type, long from) {
        return (type.equals(lastType) ? otherAt : lastAt) >= from;
    }
}
