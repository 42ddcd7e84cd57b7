// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.Map;
import java.util.concurrent.Callable;
import org.slf4j.MDC;

/** Keeps the MDC entries that application code sets from reaching the thread's next call. */
public final class MdcScope {

    private MdcScope() {}

    /** Calls the code, and then restores the thread's MDC. */
    public static <R> R call(Callable<R> code) throws Exception {
        Map<String, String> before = MDC.getCopyOfContextMap();
        try {
            return code.call();
        } finally {
            if (before == null || before.isEmpty()) {
                MDC.clear();
            } else {
                MDC.setContextMap(before);
            }
        }
    }
}
