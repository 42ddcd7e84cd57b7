// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import org.jspecify.annotations.Nullable;

/** The names of a record's headers. Topics outlive releases, so these names must not change. */
final class HeaderNames {

    static final String SPEC_VERSION = "ce_specversion";
    static final String ID = "ce_id";
    static final String SOURCE = "ce_source";
    static final String TYPE = "ce_type";
    static final String TIME = "ce_time";
    static final String SUBJECT = "ce_subject";
    static final String CONTENT_TYPE = "content-type";
    static final String TENANT = "ce_tenant";
    static final String ENTITY_TYPE = "ce_entitytype";
    static final String VERSION = "ce_entityversion";
    static final String GATE_VERSION = "ce_gateversion";
    static final String TENANT_SEQUENCE = "ce_tenantsequence";
    static final String DELETED = "ce_deleted";
    static final String REPLAYED = "ce_replayed";
    static final String DEBEZIUM_ID = "id";

    /** Marks a value that holds the payload as a JSON string. */
    static final String QUOTED = "fanout_quoted";

    /** Marks a value that the application's serializer wrote, which is not the payload's JSON. */
    static final String SERIALIZED = "fanout_serialized";

    /** Marks a record that repeats a tombstone with a null value, so that compaction removes its key. */
    static final String FOLLOW_UP = "fanout_followup";

    /** Names the additional header that holds the event type. */
    static final String TYPE_HEADER = "fanout_typeheader";

    private static final String ESCAPE = "fanout_header_";

    private HeaderNames() {}

    /** Ignores case, where CloudEvents readers do. Dead-letter copies add the kafka_dlt headers. */
    static boolean isReserved(String name) {
        return name.regionMatches(true, 0, "ce_", 0, 3)
                || name.startsWith("fanout_")
                || name.startsWith("kafka_dlt-")
                || name.equalsIgnoreCase(CONTENT_TYPE)
                || name.equals(DEBEZIUM_ID);
    }

    /** Returns the name that an event's own header has in a record. */
    static String escape(String name, @Nullable String typeHeader) {
        return isReserved(name) || name.equals(typeHeader) ? ESCAPE + name : name;
    }

    /** Reverses {@link #escape}. Returns null for a header that the sink added. */
    static @Nullable String unescape(String name, @Nullable String typeHeader) {
        if (name.startsWith(ESCAPE)) {
            return name.substring(ESCAPE.length());
        }
        return isReserved(name) || name.equals(typeHeader) ? null : name;
    }
}
