// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.upcast;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.runtime.DeferredEventException;

/** Thrown for an event whose revision is newer than this process knows. */
public final class UnknownRevisionException extends DeferredEventException {

    private static final long serialVersionUID = 1L;

    UnknownRevisionException(Event event, int known) {
        super(event.entity() + " version " + event.version() + " has revision " + event.revision() + " of '"
                + event.type() + "', but this process knows it only up to revision " + known
                + ": register the upcasters that lead to the newer revision");
    }

    /** Returns the outcome that leaves the event to another process. */
    @Override
    public Outcome outcome() {
        return Outcome.unknown(String.valueOf(getMessage()));
    }
}
