// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.Audit;
import dev.fanout.FanoutBuilder;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import java.sql.Connection;
import java.time.Duration;

/** Keeps an index equal to a query over existing tables. No code calls {@code append}. */
final class ClassSearch {

    static final String NAME = "search";

    /** The defaults spare a production database. These settings finish within seconds. */
    private static final Audit AUDIT = Audit.defaults().rowsPerSecond(100_000).grace(Duration.ofMillis(200));

    private ClassSearch() {}

    /** Declares one document per class. fanout derives the tables to watch from the query. */
    static DocumentStream declare(FanoutBuilder<Connection> builder, ClassIndex index) {
        // snippet: class-documents
        String query = """
                select c.id, jsonb_build_object('name', c.name, 'package', p.name) as document
                  from class c join package p on p.id = c.package_id
                """;
        Documents classes = Documents.of("class").query(query).installTriggers();
        // end
        DocumentStream stream = classes.declare(builder);
        builder.child(NAME, c -> c.of("class").selfGated(index).latestOnly().audit(AUDIT));
        return stream;
    }
}
