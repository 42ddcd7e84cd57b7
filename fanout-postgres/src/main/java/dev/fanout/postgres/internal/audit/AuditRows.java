// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.audit;

import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Kind;
import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import dev.fanout.EntityRef;
import dev.fanout.Status;
import dev.fanout.internal.problem.AuditProblems;
import dev.fanout.internal.store.AuditRecords.Checkpoint;
import dev.fanout.internal.store.AuditRecords.Control;
import dev.fanout.internal.store.AuditRecords.Counts;
import dev.fanout.internal.store.AuditRecords.Phase;
import dev.fanout.internal.store.AuditRecords.Progress;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Maps the rows and the parameters of the audit's statements. */
public final class AuditRows {

    private AuditRows() {}

    /** Maps a row of {@code read-audit-status.sql} to the audit's problems. */
    public static List<Status.Problem> problems(ResultSet row) throws SQLException {
        return AuditProblems.of(summary(row), row.getBoolean("overdue"), row.getString("limitations"));
    }

    static Summary summary(ResultSet row) throws SQLException {
        return new Summary(
                row.getString("name"),
                row.getBoolean("shadow"),
                state(row),
                row.getLong("missing"),
                row.getLong("different"),
                row.getLong("excess"),
                row.getLong("repaired"),
                row.getLong("progress"),
                Optional.ofNullable(lastPass(row)),
                Duration.ofNanos(row.getLong("age") * 1_000),
                Optional.ofNullable(row.getString("error")),
                Optional.ofNullable(row.getString("repair_refusal")),
                row.getBoolean("repairable"));
    }

    static Control control(ResultSet row) throws SQLException {
        String position = row.getString("position");
        Progress progress = new Progress(
                row.getLong("pass"),
                row.getString("epoch"),
                EventRowMapper.instant(row.getLong("started_at")),
                Phase.valueOf(row.getString("phase")),
                position == null ? null : decode(position),
                row.getLong("checked"),
                row.getLong("skipped"),
                counts(row, "unlisted"),
                row.getLong("repaired_in_pass"));
        return new Control(
                EventRowMapper.instant(row.getLong("now")),
                new Checkpoint(
                        row.getBoolean("shadow"),
                        row.getBoolean("repairable"),
                        state(row),
                        progress,
                        lastPass(row),
                        counts(row, "last_unlisted"),
                        row.getLong("repaired"),
                        Duration.ofNanos(row.getLong("max_age") * 1_000),
                        row.getString("error"),
                        row.getString("repair_refusal"),
                        row.getString("limitations")),
                row.getLong("requested_pass"),
                row.getInt("requested_cap"),
                row.getLong("stored"));
    }

    static Finding finding(ResultSet row) throws SQLException {
        return new Finding(
                Kind.valueOf(row.getString("kind").toUpperCase(Locale.ROOT)),
                row.getString("key"),
                Optional.ofNullable(entity(row)),
                List.of((String[]) row.getArray("fields").getArray()),
                EventRowMapper.instant(row.getLong("found_at")));
    }

    static @Nullable EntityRef entity(ResultSet row) throws SQLException {
        String id = row.getString("entity_id");
        return id == null ? null : new EntityRef(row.getString("tenant"), row.getString("entity_type"), id);
    }

    private static State state(ResultSet row) throws SQLException {
        return State.valueOf(row.getString("state").toUpperCase(Locale.ROOT));
    }

    private static @Nullable Pass lastPass(ResultSet row) throws SQLException {
        return row.getLong("last_pass") == 0
                ? null
                : new Pass(
                        row.getLong("last_pass"),
                        EventRowMapper.instant(row.getLong("last_pass_started_at")),
                        EventRowMapper.instant(row.getLong("last_pass_completed_at")),
                        row.getLong("last_pass_checked"),
                        row.getLong("last_pass_skipped"));
    }

    private static Counts counts(ResultSet row, String column) throws SQLException {
        Long[] counts = (Long[]) row.getArray(column).getArray();
        return new Counts(counts[0], counts[1], counts[2]);
    }

    /** Binds the columns of {@code save-audit.sql}. */
    static Parameters bind(Parameters to, Checkpoint checkpoint) throws SQLException {
        Progress progress = checkpoint.progress();
        String position = progress.position();
        Pass last = checkpoint.lastPass();
        return to.set("shadow", checkpoint.shadow())
                .set("repairable", checkpoint.repairable())
                .set("state", checkpoint.state().name().toLowerCase(Locale.ROOT))
                .set("max_age", EventRowMapper.micros(checkpoint.maxAge()))
                .setCause("error", checkpoint.error())
                .setCause("repair_refusal", checkpoint.repairRefusal())
                .setCause("limitations", checkpoint.limitations())
                .set("repaired", checkpoint.repaired())
                .set("pass", progress.pass())
                .set("epoch", progress.epoch())
                .set("started_at", EventRowMapper.micros(progress.startedAt()))
                .set("phase", progress.phase().name())
                .set("position", position == null ? null : encode(position))
                .set("checked", progress.checked())
                .set("skipped", progress.skipped())
                .set("repaired_in_pass", progress.repaired())
                .set("unlisted", array(progress.unlisted()))
                .set("last_unlisted", array(checkpoint.lastUnlisted()))
                .set("last_pass", last == null ? 0 : last.number())
                .set("last_pass_started_at", last == null ? -1 : EventRowMapper.micros(last.startedAt()))
                .set("last_pass_completed_at", last == null ? -1 : EventRowMapper.micros(last.completedAt()))
                .set("last_pass_checked", last == null ? -1 : last.checked())
                .set("last_pass_skipped", last == null ? -1 : last.skipped());
    }

    private static long[] array(Counts counts) {
        return new long[] {counts.missing(), counts.different(), counts.excess()};
    }

    /** Encodes any string, also one with NUL or an unpaired surrogate, as text that every database can store. */
    static String encode(String text) {
        ByteBuffer bytes = ByteBuffer.allocate(2 * text.length());
        bytes.asCharBuffer().put(text);
        return Base64.getEncoder().encodeToString(bytes.array());
    }

    static String decode(String encoded) {
        return ByteBuffer.wrap(Base64.getDecoder().decode(encoded))
                .asCharBuffer()
                .toString();
    }
}
