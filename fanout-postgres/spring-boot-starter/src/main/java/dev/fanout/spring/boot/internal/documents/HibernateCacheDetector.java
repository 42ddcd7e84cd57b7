// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.documents.internal.definition.LoaderCall;
import dev.fanout.spring.boot.internal.StatusWarnings;
import org.hibernate.Session;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistrationException;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostLoadEvent;
import org.hibernate.event.spi.PostLoadEventListener;

/** Reports a loader that uses Hibernate's cache in spite of {@link HibernateCacheBypass}. */
record HibernateCacheDetector(StatusWarnings warnings) implements PostLoadEventListener {

    /** Detects sessions that Spring did not create during the loader's call, by the cacheable entities that they load. */
    void watch(SessionFactoryImplementor factory) {
        try {
            factory.getEventEngine()
                    .getListenerRegistry()
                    .getEventListenerGroup(EventType.POST_LOAD)
                    .appendListener(this);
        } catch (EventListenerRegistrationException duplicate) {
            // Another bean or context shares this factory, and its detector reports the reads.
        }
    }

    /** Detects cache hits in a session that should have none. A query's own cache mode overrides the session's. */
    void watch(Session session) {
        session.addEventListeners(new SessionEventListener() {
            private static final long serialVersionUID = 1;

            @Override
            public void cacheGetEnd(boolean hit) {
                if (hit && (session.getCacheMode().isGetEnabled() || isResolvingNaturalId())) {
                    report();
                }
            }
        });
    }

    @Override
    public void onPostLoad(PostLoadEvent event) {
        if (LoaderCall.current() != null
                && event.getPersister().canReadFromCache()
                && event.getSession().getCacheMode().isGetEnabled()) {
            report();
        }
    }

    /** The cache of natural ids ignores the mode. Hibernate also probes it before each put, which is harmless. */
    private static boolean isResolvingNaturalId() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("findCachedIdByNaturalId")));
    }

    private void report() {
        String documents = LoaderCall.current();
        if (documents != null) {
            warnings.addAdvice(
                    "hibernate_cache",
                    documents,
                    "the loader of documents " + documents
                            + " reads Hibernate's second-level cache, so documents can be stale",
                    "Set CacheRetrieveMode.BYPASS on your own sessions and queries, and find natural ids with a query."
                            + " Then raise the documents' revision");
        }
    }
}
