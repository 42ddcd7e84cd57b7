// SPDX-License-Identifier: Apache-2.0
package com.example.jobs;

import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import java.io.IOException;
import org.springframework.stereotype.Component;

// snippet: job-exports
@Component
class Exports {
    @FanoutEvent(type = "export.requested", entity = "export", id = "id")
    record Requested(String id, int pages) {}

    interface Exporter {
        void write(String id, long page) throws IOException, InterruptedException;
    }

    private final Exporter exporter;

    Exports(Exporter exporter) {
        this.exporter = exporter;
    }

    @FanoutConsumer("exports")
    void run(Requested export, Queue.Item item) throws IOException, InterruptedException {
        for (long page = item.progress().done(); page < export.pages(); page++) {
            exporter.write(export.id(), page);
            item.progress(page + 1, export.pages());
        }
    }
}
// end
