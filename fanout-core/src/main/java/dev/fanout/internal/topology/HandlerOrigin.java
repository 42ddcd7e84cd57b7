// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import java.util.Collections;
import java.util.Set;

/** Identifies the code behind a handler's name. All values except the application's name are fingerprints. */
public record HandlerOrigin(String code, String filter, String application, Set<String> classes) {

    /** Applications with different names may share a handler's code, and two releases of one application may differ in it. */
    public boolean isOtherService(HandlerOrigin other) {
        if ((application.isEmpty() || other.application.isEmpty()) && !code.equals(other.code)) {
            return !includes(other) && !other.includes(this);
        }
        return !application.equals(other.application) && (!code.equals(other.code) || !filter.equals(other.filter));
    }

    /** Returns whether the other belongs to another named application, and shares no class with this one. */
    public boolean isUnrelated(HandlerOrigin other) {
        return !other.application.isEmpty()
                && !application.equals(other.application)
                && Collections.disjoint(classes, other.classes);
    }

    /** A process that has all of another's classes can handle that one's events too. */
    private boolean includes(HandlerOrigin other) {
        return !other.classes.isEmpty() && classes.containsAll(other.classes);
    }
}
