// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.error;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Walks the causes of an exception. An application's chain may be cyclic or endless, and its {@code getCause} may throw. */
public final class CauseChain {

    private static final int MAX_LENGTH = 100;

    private CauseChain() {}

    /** Returns the exception and its causes, each once, up to the first that cannot be read. */
    public static List<Throwable> of(@Nullable Throwable failure) {
        List<Throwable> chain = new ArrayList<>();
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        try {
            for (Throwable link = failure;
                    link != null && chain.size() < MAX_LENGTH && seen.add(link);
                    link = link.getCause()) {
                chain.add(link);
            }
            return chain;
        } catch (RuntimeException | StackOverflowError broken) {
            return chain;
        }
    }
}
