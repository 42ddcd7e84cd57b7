// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;

/**
 * Safeguards that are the store's own, each taken away by one line of SQL. The simulator is tried with the like of them
 * ({@code BrokenEnginesTest}), where the store in memory stands for these lines.
 */
enum BrokenStatement {
    NO_FENCE(
            1,
            "a stale owner's write is not refused",
            "l.node = ? and l.token = ? for share)",
            "(l.node = ? and l.token = ?) is not null for share)"),

    NO_CHECK_OF_THE_TAIL(
            24,
            "a relay publishes although the log has lost what it remembers",
            "publish_few(?, ?, ?,",
            "publish_few(?, ?, (?::bigint[])[1:0],"),

    STEP_WITHOUT_THE_COMPARISON(
            6,
            "a step is written although the ledger does not stand where it begins",
            "where coalesce(s.stored_step, 0) = s.from_step and coalesce(s.stored_position, 0) = s.from_position",
            "where true"),

    STALE_STEP(
            1,
            "who has lost the lease moves the cursor",
            "where l.resource = s.resource and l.node = s.node and l.token = s.token",
            "where l.resource = s.resource"),

    EPOCH_IGNORED(
            3,
            "an attachment that is over moves the cursor",
            "s.epoch = (select a.epoch from \"fanout\".attachment a where a.no = s.attachment and a.detached_at is null)",
            "s.epoch is not null"),

    TAIL_IGNORED(
            43,
            "an attachment at the tail begins where an earlier one may have been",
            "else (select l.position + 1 from",
            "else (select 0 * l.position from"),

    DELIVERED_EARLY(
            33,
            "a record is delivered as soon as the one before it is due",
            "g.committed_at <= (select k.published from clock k) as is_due",
            "true as is_due"),

    REQUEUED_AHEAD(
            13,
            "a request takes hold of what is parked after it",
            "order by p.version desc limit 1), b.version)",
            "order by p.version desc limit 1), b.version) + 1"),

    HELD_BACK_OVERTAKEN(
            110,
            "a later event of an entity is handed out while an earlier one waits for its next attempt",
            "h.instance = w.instance and h.state <> 'DEAD'",
            "h.instance = w.instance and h.state = 'DEAD'");

    private final long sequence;
    private final String sentence;
    private final String line;
    private final String becomes;

    BrokenStatement(long sequence, String sentence, String line, String becomes) {
        this.sequence = sequence;
        this.sentence = sentence;
        this.line = line;
        this.becomes = becomes;
    }

    /** The sequence that told it when it was looked up last, and likely still does. */
    long sequence() {
        return sequence;
    }

    /** Changes the line wherever a statement has it, and notes that one did. */
    UnaryOperator<String> change(AtomicBoolean changed) {
        return sql -> {
            if (!sql.contains(line)) {
                return sql;
            }
            changed.set(true);
            return sql.replace(line, becomes);
        };
    }

    /** Returns what is wrong with it. */
    @Override
    public String toString() {
        return sentence;
    }
}
