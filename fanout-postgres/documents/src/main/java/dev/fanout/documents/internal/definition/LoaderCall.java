// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.definition;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Marks the thread that runs a Java loader, so that the Spring Boot starter can bypass caches for it. */
public final class LoaderCall {

    private static final ScopedValue<String> CURRENT = ScopedValue.newInstance();

    private LoaderCall() {}

    /** Returns the name of the documents that this thread is loading, or null outside a loader. */
    public static @Nullable String current() {
        return CURRENT.isBound() ? CURRENT.get() : null;
    }

    /** Runs the loader of the named documents. */
    public static <R> R run(String documents, Callable<R> loader) throws Exception {
        return ScopedValue.where(CURRENT, documents).call(loader::call);
    }
}
