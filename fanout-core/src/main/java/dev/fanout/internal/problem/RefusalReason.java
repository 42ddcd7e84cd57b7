// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.CodecException;
import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Classifies a refusal, so that a caller can add its own remedy without parsing the message. The reason is attached as a
 * suppressed exception, because {@link StartRefusedException} and {@link CodecException} are final, and applications read their
 * message and cause.
 */
public enum RefusalReason {
    /** The schema lacks a migration or a grant, which the application's migration tool could supply. */
    SCHEMA_NOT_PREPARED,
    /** The server is a standby, or the connections are read-only. */
    READ_ONLY,
    /** A rebuild would miss included events, because its child has not passed those from before the inclusion. */
    AWAITS_INCLUSION,
    /** A documents definition needs other watches or id columns, and the message names the Java methods for them. */
    DOCUMENT_SETTINGS,
    /** A payload's field has a sealed type without type information. The message has the complete remedy. */
    SEALED_FIELD;

    /** Attaches this reason to a refusal, and returns the refusal. */
    public <E extends FanoutException> E mark(E refusal) {
        return mark(refusal, List.of());
    }

    /** As {@link #mark(FanoutException)}, with lines of Spring Boot properties that would remove the reason. */
    public <E extends FanoutException> E mark(E refusal, List<String> properties) {
        refusal.addSuppressed(new Marker(this, properties));
        return refusal;
    }

    /** Returns the properties that a refusal was marked with. */
    public static List<String> properties(Throwable failure) {
        return Arrays.stream(failure.getSuppressed())
                .flatMap(each -> each instanceof Marker marker ? Arrays.stream(marker.properties) : Stream.empty())
                .toList();
    }

    /** Returns whether a failure has this reason. */
    public boolean matches(Throwable failure) {
        return Arrays.stream(failure.getSuppressed())
                .anyMatch(each -> each instanceof Marker marker && marker.reason == this);
    }

    private static final class Marker extends Exception {
        private static final long serialVersionUID = 1L;

        private final RefusalReason reason;
        private final String[] properties;

        Marker(RefusalReason reason, List<String> properties) {
            super(reason.name(), null, false, false);
            this.reason = reason;
            this.properties = properties.stream().map(FanoutException::oneLine).toArray(String[]::new);
        }
    }
}
