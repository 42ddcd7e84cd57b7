// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;

/** Implements {@link FailureFacts} in memory. */
record MemoryFailureFacts(MemoryDatabase database, NodeConnection nodeConnection) implements FailureFacts {

    @Override
    public void failed(List<Failure> failures) {
        nodeConnection.writeAsync(() -> {
            failures.stream()
                    .filter(failure ->
                            !database.layout.hasEnded(failure.failed().attachment()))
                    .forEach(failure -> database.progress.failed(failure, database.clock.instant(), database.entities));
            return true;
        });
    }

    @Override
    public List<Failure> read(Attachment attachment) {
        return nodeConnection.read(
                () -> database.progress.facts(attachment.no(), database.clock.instant(), database.entities));
    }
}
