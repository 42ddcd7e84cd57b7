// SPDX-License-Identifier: Apache-2.0
package com.example.jobs;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import java.io.IOException;
import org.springframework.stereotype.Component;

// snippet: job-exports
@Component
class Exports {
    @FanoutEvent(type = "export.requested", entity = "export", id = "id")
    record Requested(String id) {}

    interface Exporter {
        void write(String id) throws IOException, InterruptedException;
    }

    private final Exporter exporter;

    Exports(Exporter exporter) {
        this.exporter = exporter;
    }

    @FanoutConsumer("exports")
    void run(Requested export) throws IOException, InterruptedException {
        exporter.write(export.id());
    }
}
// end
