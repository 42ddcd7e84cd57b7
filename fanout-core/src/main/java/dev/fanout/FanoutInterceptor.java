// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Opens a scope, such as a span or a logging context, around appends and around calls of projections and queue
 * handlers. Register it with {@link FanoutBuilder#interceptor}. Many threads call an interceptor at once; each scope is
 * opened, used and closed on the thread of its call.
 *
 * <p>An interceptor cannot change a result. The engine logs whatever an interceptor or a scope throws, and carries on.
 */
public interface FanoutInterceptor {

    /**
     * Returns an interceptor that sets SLF4J's MDC while a projection or a queue handler runs, and restores it
     * afterwards. {@code fanout.child} is the child's name, {@code fanout.entity} is {@code tenant/type/id} with
     * control characters escaped, and {@code fanout.event} is the event's id. In a batch, the last two are set only if
     * all events share them.
     *
     * @return the interceptor
     */
    static FanoutInterceptor mdc() {
        return new MdcInterceptor();
    }

    /**
     * Called before an append is checked and written. The scope closes before the caller's transaction commits.
     *
     * @param batch the appends of one call
     * @return the scope of the call, or null to ignore the call
     */
    default @Nullable Scope beforeAppend(List<Append> batch) {
        return null;
    }

    /**
     * Called before a projection or a queue handler, on every attempt. A projection that overrides the batch method is
     * intercepted once per batch, and any other once per event. For a transactional projection, the scope closes before
     * the transaction commits.
     *
     * @param delivery the child and the events
     * @return the scope of the call, or null to ignore the call
     */
    default @Nullable Scope beforeDelivery(Delivery delivery) {
        return null;
    }

    /** One call of a projection or a queue handler. */
    interface Delivery {

        /**
         * Returns the name of the child, which for a queue handler is the queue.
         *
         * @return the name
         */
        String child();

        /**
         * Returns where the events are read from.
         *
         * @return the name of a projection's stream, or of a queue handler's queue
         */
        String source();

        /**
         * Returns the events of the call.
         *
         * @return the events in order, at least one
         */
        List<Event> events();

        /**
         * Returns whether the events are read from the history, to backfill a new child or to rebuild one. Such events
         * may be years old, whether or not they are {@linkplain Event#replayed() replayed}.
         *
         * @return true if they are
         */
        boolean fromHistory();
    }

    /** One intercepted call. The engine reports either its result or its exception, and then closes the scope. */
    @FunctionalInterface
    interface Scope {

        /**
         * Returns headers to add to an append. They never replace a header that the append has. A header that is
         * invalid, or headers that would take the call over a size limit, are left out with a warning.
         *
         * @param append one append of the call
         * @return the headers; none by default
         */
        default Map<String, String> headers(Append append) {
            return Map.of();
        }

        /**
         * Reports that an append call returned. With the starter's {@code fanout.publish=at-commit}, a published event
         * is not written yet: its result has the event's id and streams, and the version 0.
         *
         * @param results the result of each append
         */
        default void appended(List<Appended> results) {}

        /**
         * Reports that a projection or a queue handler returned.
         *
         * @param outcomes the outcomes of a prefix of the events
         */
        default void delivered(List<Outcome> outcomes) {}

        /**
         * Reports that the call threw, or returned null.
         *
         * @param failure the exception
         */
        default void failed(Throwable failure) {}

        /** Ends the scope. Scopes close in the reverse order of their opening. */
        void close();
    }
}
