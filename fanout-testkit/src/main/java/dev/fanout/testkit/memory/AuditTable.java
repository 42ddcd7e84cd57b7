// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import dev.fanout.EntityRef;
import dev.fanout.Status;
import dev.fanout.internal.problem.AuditProblems;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.AuditRecords.Checkpoint;
import dev.fanout.internal.store.AuditRecords.Confirmed;
import dev.fanout.internal.store.AuditRecords.Counts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The progress and the findings of audits. */
final class AuditTable {

    /** A stored audit. */
    record AuditRow(Checkpoint checkpoint, Instant createdAt, Instant seenAt, long requestedPass, int requestedCap) {}

    /** A stored finding. */
    record FindingRow(Confirmed finding, Instant foundAt) {}

    private final Map<String, AuditRow> audits = new TreeMap<>();
    private final Map<String, TreeMap<String, FindingRow>> findings = new HashMap<>();
    private final UndoLog undoLog;

    AuditTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    Optional<AuditRow> find(String audit) {
        return Optional.ofNullable(audits.get(audit));
    }

    void put(String audit, AuditRow row) {
        undoLog.put(audits, audit, row);
    }

    boolean remove(String audit) {
        undoLog.removeIf(findings(audit), key -> true);
        return undoLog.remove(audits, audit) > 0;
    }

    /** Returns an audit's findings by key. Change them through the undo log only. */
    @SuppressWarnings("NonApiType")
    TreeMap<String, FindingRow> findings(String audit) {
        return findings.computeIfAbsent(audit, name -> new TreeMap<>());
    }

    void erase(EntityRef entity) {
        findings.values()
                .forEach(rows -> undoLog.removeIf(
                        rows,
                        key -> entity.equals(Objects.requireNonNull(rows.get(key))
                                .finding()
                                .key()
                                .entity())));
    }

    List<Summary> summaries(Instant now) {
        return audits.entrySet().stream()
                .map(audit -> summary(audit.getKey(), audit.getValue(), now))
                .toList();
    }

    List<Status.Problem> problems(Instant now) {
        List<Status.Problem> problems = new ArrayList<>();
        audits.forEach((name, row) -> {
            Summary summary = summary(name, row, now);
            problems.addAll(AuditProblems.of(
                    summary,
                    summary.age().compareTo(row.checkpoint().maxAge()) > 0,
                    row.checkpoint().limitations()));
        });
        return problems;
    }

    private Summary summary(String name, AuditRow row, Instant now) {
        Checkpoint checkpoint = row.checkpoint();
        Counts counts = checkpoint.lastUnlisted().max(checkpoint.progress().unlisted());
        for (FindingRow stored : findings(name).values()) {
            counts = counts.plus(stored.finding().kind(), 1);
        }
        Optional<Pass> lastPass = Optional.ofNullable(checkpoint.lastPass());
        Instant since = lastPass.map(Pass::completedAt).orElse(row.createdAt());
        return new Summary(
                name,
                checkpoint.shadow(),
                row.seenAt().plus(AuditRecords.STOPPED_AFTER).isBefore(now) ? State.STOPPED : checkpoint.state(),
                counts.missing(),
                counts.different(),
                counts.excess(),
                checkpoint.repaired(),
                checkpoint.progress().checked(),
                lastPass,
                since.isBefore(now) ? Duration.between(since, now) : Duration.ZERO,
                Optional.ofNullable(checkpoint.error()),
                Optional.ofNullable(checkpoint.repairRefusal()),
                checkpoint.repairable());
    }
}
