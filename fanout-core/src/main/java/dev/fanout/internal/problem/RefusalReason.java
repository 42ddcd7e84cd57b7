// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.StartRefusedException;
import java.util.Arrays;

/**
 * Classifies a refused start, so that a caller can add its own remedy without parsing the message. The reason is attached as a
 * suppressed exception, because {@link StartRefusedException} is final, and applications read its message and cause.
 */
public enum RefusalReason {
    /** The schema lacks a migration or a grant, which the application's migration tool could supply. */
    SCHEMA_NOT_PREPARED,
    /** The server is a standby, or the connections are read-only. */
    READ_ONLY,
    /** A rebuild would miss included events, because its child has not passed those from before the inclusion. */
    AWAITS_INCLUSION,
    /** A documents definition needs other watches or id columns, and the message names the Java methods for them. */
    DOCUMENT_SETTINGS;

    /** Attaches this reason to a refusal, and returns the refusal. */
    public StartRefusedException mark(StartRefusedException refusal) {
        refusal.addSuppressed(new Marker(this));
        return refusal;
    }

    /** Returns whether a failure has this reason. */
    public boolean matches(Throwable failure) {
        return Arrays.stream(failure.getSuppressed())
                .anyMatch(each -> each instanceof Marker marker && marker.reason == this);
    }

    private static final class Marker extends Exception {
        private static final long serialVersionUID = 1L;

        private final RefusalReason reason;

        Marker(RefusalReason reason) {
            super(reason.name(), null, false, false);
            this.reason = reason;
        }
    }
}
