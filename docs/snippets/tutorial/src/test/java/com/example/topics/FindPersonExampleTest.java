// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.support.Applications;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.ValueSearch;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the search of erasure.md. */
@FanoutTest
@Tag("long")
class FindPersonExampleTest {

    @FanoutEvent(type = "report.requested", tenant = "tenant")
    record ReportRequested(String tenant, String email) {}

    static class Reports {
        final List<String> recipients = new CopyOnWriteArrayList<>();

        @FanoutHandler("reports")
        void on(ReportRequested report) {
            recipients.add(report.email());
        }
    }

    @Test
    void an_event_without_an_id_is_found_and_erased_alone(TestDatabase database) {
        database.reset();
        try (var application = Applications.of(database, Reports.class).run()) {
            Fanout<?> fanout = application.getBean(Fanout.class);
            publish(application, new ReportRequested("acme", "ada@example.com"));
            publish(application, new ReportRequested("acme", "bob@example.com"));

            // snippet: erasure-find
            List<EntityRef> hits =
                    fanout.findEntities(ValueSearch.of("ada@example.com").tenant("acme"));
            // end

            assertThat(hits).extracting(EntityRef::type).containsExactly("fanout-unordered");
            assertThat(fanout.erase(hits.getFirst())).isTrue();
            assertThat(fanout.findEntities(ValueSearch.of("ada@example.com"))).isEmpty();
            assertThat(fanout.findEntities(ValueSearch.of("bob@example.com"))).hasSize(1);
        }
    }
}
