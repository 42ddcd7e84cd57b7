// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.awaitility.Awaitility.await;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.EventListener;
import org.springframework.transaction.event.TransactionalEventListener;

/** The events that a {@link Habit} publishes, and their receivers in plain Spring and in fanout. */
final class FollowUps {

    @FanoutEvent(type = "follow-up.requested", entity = "order", fallbackTransaction = true)
    record Requested(String what) {}

    static final class Legacy extends ApplicationEvent {
        private static final long serialVersionUID = 1L;

        Legacy(String what) {
            super(what);
        }
    }

    static class Listeners {
        @Autowired
        Workload app;

        @TransactionalEventListener(fallbackExecution = true)
        void on(Requested event) {
            app.calls.add(event.what());
        }

        @TransactionalEventListener
        void on(Legacy event) {
            app.calls.add(event.getSource().toString());
        }
    }

    static class Handlers {
        @Autowired
        Workload app;

        @FanoutHandler("follow-up")
        void on(Requested event) {
            app.calls.add(event.what());
        }

        @EventListener
        Requested on(Legacy event) {
            return new Requested(event.getSource().toString());
        }
    }

    private FollowUps() {}

    static void awaitHandled(TestDatabase database) {
        String unhandled =
                "select seq from fanout.event where type = 'follow-up.requested' and entity_no not in (select entity_no"
                        + " from fanout.gate g join fanout.attachment a on a.no = g.attachment where a.child = 'follow-up')";
        await().pollDelay(Duration.ZERO)
                .atMost(Application.TIMEOUT)
                .until(() -> database.column(unhandled).isEmpty());
    }
}
