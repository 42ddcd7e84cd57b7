// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** Keeps the MDC entries that application code sets from reaching the thread's next call. */
public final class MdcScope {

    private final @Nullable Map<String, String> before = MDC.getCopyOfContextMap();

    /** Gives the thread the MDC that it had when this scope was created. */
    public void restore() {
        if (before == null || before.isEmpty()) {
            MDC.clear();
        } else {
            MDC.setContextMap(before);
        }
    }
}
