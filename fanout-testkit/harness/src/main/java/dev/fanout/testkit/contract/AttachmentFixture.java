// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;

/** Fixture for tests that attach and detach children. */
abstract class AttachmentFixture<T> extends StoreFixture<T> {

    Attachments attachments;

    @BeforeEach
    void begin() {
        attachments = store.attachments();
    }

    void publishThree() throws Exception {
        appended(AppendBuilder.to("1")
                .event(route(assets(0)))
                .event(route(assets(0)))
                .event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
    }

    long entityNo() {
        List<LogRecord> records = read(assets(0));
        return records.get(0).entityNo();
    }

    Checkpoint checkpoint(Lease lease, Attachment attachment, long records, Counts lost) {
        Cursor from = store.cursors().cursor(attachment, 0);
        Counts counts = lost.plus(new Counts(records - lost.sum(), 0, 0, 0, 0, 0, 0));
        return new Checkpoint(
                lease,
                attachment,
                0,
                from,
                from.next(from.position() + records, counts),
                Map.of(entityNo(), records),
                Map.of(),
                Parking.NONE,
                List.of(),
                Optional.empty());
    }

    Cursor cursor(String child) {
        return store.cursors().cursor(stored(child).attachment(), 0);
    }

    Stored stored(String child) {
        return attachments.all().stream()
                .filter(one -> one.attachment().child().equals(child))
                .findFirst()
                .orElseThrow();
    }

    private int epochs = 0x100;

    synchronized Declaration.Child child(String name, String stream, boolean fromBeginning) {
        return StoreRecords.child(
                name, stream, "SELF_GATED", fromBeginning, "0000000000000" + Integer.toHexString(epochs++));
    }
}
