// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Stores {@link FailureFacts} in the failure's row. */
public record PostgresFailureFacts(StoreContext context) implements FailureFacts {

    @Override
    public void failed(List<Failure> failures) {
        List<Failed> texts = failures.stream().map(Failure::failed).toList();
        List<String> names = List.of("cluster/store-failure-facts");
        new PipelinedTransactions(context).call("storing failures", names, call -> {
            call.setInts("attachments", texts, Failed::attachment)
                    .setInts("partitions", texts, Failed::partition)
                    .setCauses("causes", texts, Failed::cause)
                    .setTexts("kinds", failures, failure -> failure.kind().name())
                    .setTexts("tenants", failures, of(e -> e.entity().tenant()))
                    .setTexts("types", failures, of(e -> e.entity().type()))
                    .setTexts("ids", failures, of(e -> e.entity().id()))
                    .setTexts("event_types", failures, of(FailedEvent::type))
                    .setTexts("versions", failures, of(FailedEvent::version))
                    .setTexts("retry_millis", failures, of(e -> e.retryIn().toMillis()))
                    .setTexts("suspects", failures, of(FailedEvent::suspect))
                    .setTexts("holds", failures, of(FailedEvent::holds))
                    .setTexts(
                            "grace_millis",
                            failures,
                            failure -> String.valueOf(failure.grace().toMillis()));
            return call.execute();
        });
    }

    private static Function<Failure, @Nullable String> of(Function<FailedEvent, Object> column) {
        return failure -> failure.event() == null ? null : String.valueOf(column.apply(failure.event()));
    }

    @Override
    public List<Failure> read(Attachment attachment) {
        return context.call("reading the failures of " + attachment.child(), "cluster/read-failure-facts", call -> {
            call.set("attachment", attachment.no());
            return call.query(row -> new Failure(
                    new Failed(attachment.no(), row.getInt("partition"), row.getString("cause")),
                    Kind.valueOf(row.getString("kind")),
                    row.getString("id") == null ? null : event(row)));
        });
    }

    private static FailedEvent event(ResultSet row) throws SQLException {
        return new FailedEvent(
                new EntityRef(row.getString("tenant"), row.getString("type"), row.getString("id")),
                row.getString("event_type"),
                row.getLong("version"),
                Duration.ofMillis(row.getLong("retry_millis")),
                row.getBoolean("suspect"),
                row.getBoolean("holds"));
    }
}
