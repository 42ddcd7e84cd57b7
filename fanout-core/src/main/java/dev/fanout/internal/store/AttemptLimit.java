// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.ChildSpec;

/**
 * A child's limit of failed calls per event.
 *
 * @param calls the limit; 0 for none
 */
public record AttemptLimit(int calls, boolean hasFallback) {

    public static final AttemptLimit NONE = new AttemptLimit(0, false);

    public static AttemptLimit of(ChildSpec<?> child) {
        return new AttemptLimit(child.maxAttempts(), child.fallback() != null || child.transactionalFallback() != null);
    }

    public boolean isDeclared() {
        return calls > 0;
    }
}
