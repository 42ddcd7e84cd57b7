// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Configures an audit, which continuously compares the content of a derived store with the expected values. Declare it
 * with {@link ChildSpec#audit(Audit)}, or with {@link FanoutBuilder#audit} for a store that fanout does not feed. {@link
 * Fanout#audits()} has the results. Immutable: each modifying method returns a copy.
 *
 * <p>One node runs an audit. A pass reads all expected values and all keys of the store. Recent changes are checked ahead
 * of the pass, and between passes. A difference becomes a finding only if it is unchanged after the child has caught up
 * and the {@linkplain #grace(Duration) grace period} has passed.
 *
 * <ul>
 *   <li>If an entity's newest event is filtered out, the audit expects the last one that the child applied. If it was
 *       discarded, the outdated entry is a finding. So are the entities that a child lacks because it was attached at the
 *       tail.
 *   <li>Once a history window has removed a tombstone, the audit cannot tell a deletion from an erasure, and skips the row.
 *   <li>With a source that returns content, name the entity whose events change the entry. A parked event of another entity
 *       causes a finding.
 *   <li>For documents, the audit skips unresolved changes, unfinished refreshes, failing documents and held deletions.
 *   <li>During a rebuild in place the audit waits, and after any rebuild it starts a new pass.
 * </ul>
 */
public final class Audit {

    /** The highest cap of a repair. */
    public static final int MAX_REPAIRS = 100_000;

    private static final Duration LONGEST = Duration.ofDays(365);

    private int rowsPerSecond = 1_000;
    private Duration interval = Duration.ofMinutes(10);
    private Duration grace = Duration.ofSeconds(5);
    private Duration overdueAfter = Duration.ofDays(1);
    private int repairCap;
    private boolean allowsPartial;
    private @Nullable AuditSource source;
    private @Nullable AuditedStore store;

    /**
     * One page of a listing.
     *
     * @param <E> the type of the items
     * @param items the items; may be empty although more follow
     * @param next the position after this page, or null if it is the last. It is stored until the pass moves on, so that
     *     another node can continue
     */
    public record Page<E>(List<E> items, @Nullable String next) {

        /** Copies the list. */
        public Page {
            items = List.copyOf(items);
        }
    }

    private Audit() {}

    /** {@return the default settings, which only report} */
    public static Audit defaults() {
        return new Audit();
    }

    /**
     * Sets where the expected values come from. A child's default is the {@linkplain FanoutBuilder#auditSource source of
     * its stream}, such as the tables of a documents definition. Without one it is each entity's newest event, which
     * requires {@link ChildSpec#latestOnly()}.
     *
     * @param expected the source
     * @return the settings
     */
    @CheckReturnValue
    public Audit source(AuditSource expected) {
        return with(copy -> copy.source = Objects.requireNonNull(expected, "source"));
    }

    /**
     * Sets how the store is read. A child's default is its projection, if that implements {@link AuditedStore}.
     *
     * @param actual the store
     * @return the settings
     */
    @CheckReturnValue
    public Audit store(AuditedStore actual) {
        return with(copy -> copy.store = Objects.requireNonNull(actual, "store"));
    }

    /**
     * Limits the load. A pass costs 1.5 to 2.5 rows per entry, because it also lists the store's keys.
     *
     * @param rows the rows per second, at least 1; the default is 1,000
     * @return the settings
     * @throws IllegalArgumentException if the number is not positive
     */
    @CheckReturnValue
    public Audit rowsPerSecond(int rows) {
        if (rows < 1) {
            throw new IllegalArgumentException("audit: rowsPerSecond " + rows + "; use at least 1");
        }
        return with(copy -> copy.rowsPerSecond = rows);
    }

    /**
     * Sets the time from the end of a pass to the start of the next.
     *
     * @param time zero to 365 days; the default is 10 minutes
     * @return the settings
     * @throws IllegalArgumentException if the time is out of range
     */
    @CheckReturnValue
    public Audit interval(Duration time) {
        return with(copy -> copy.interval = check("interval", time, Duration.ZERO));
    }

    /**
     * Sets how long a difference must last after the child has caught up. It must exceed the time until the store shows a
     * write to {@link AuditedStore#read}. In shadow mode it must also exceed the time that the application takes to write.
     *
     * @param time 1 millisecond to 365 days; the default is 5 seconds
     * @return the settings
     * @throws IllegalArgumentException if the time is out of range
     */
    @CheckReturnValue
    public Audit grace(Duration time) {
        return with(copy -> copy.grace = check("grace", time, Duration.ofMillis(1)));
    }

    /**
     * Sets how long after the {@linkplain #interval(Duration) interval} the next pass must be complete. The status then
     * shows the warning {@code audit_overdue}, which fails health probes.
     *
     * @param time 1 second to 365 days; the default is 1 day
     * @return the settings
     * @throws IllegalArgumentException if the time is out of range
     */
    @CheckReturnValue
    public Audit overdueAfter(Duration time) {
        return with(copy -> copy.overdueAfter = check("overdueAfter", time, Duration.ofSeconds(1)));
    }

    /**
     * Repairs findings at the end of each pass, and between passes. If there are more than the cap, or the source is empty,
     * the audit repairs none and the status shows {@code audit_repair_refused}. So a wrong query cannot empty a store.
     *
     * @param cap the most entries to repair per pass, up to {@link #MAX_REPAIRS}; the default, 0, only reports
     * @return the settings
     * @throws IllegalArgumentException if the cap is out of range
     */
    @CheckReturnValue
    public Audit repairUpTo(int cap) {
        if (cap < 0 || cap > MAX_REPAIRS) {
            throw new IllegalArgumentException("audit: repairUpTo " + cap + "; use 0 to " + MAX_REPAIRS);
        }
        return with(copy -> copy.repairCap = cap);
    }

    /**
     * Accepts the store's {@linkplain AuditedStore#limitations() limitations}, which otherwise show as the advice {@code
     * audit_partial}.
     *
     * @param allowed whether the audit may miss those faults without that advice; the default is false
     * @return the settings
     */
    @CheckReturnValue
    public Audit allowPartial(boolean allowed) {
        return with(copy -> copy.allowsPartial = allowed);
    }

    /** {@return whether the store's limitations are accepted} */
    public boolean allowsPartial() {
        return allowsPartial;
    }

    /** {@return the source of the expected values, or null for the default} */
    public @Nullable AuditSource source() {
        return source;
    }

    /** {@return the store, or null for the default} */
    public @Nullable AuditedStore store() {
        return store;
    }

    /** {@return the entries to check per second} */
    public int rowsPerSecond() {
        return rowsPerSecond;
    }

    /** {@return the time between passes} */
    public Duration interval() {
        return interval;
    }

    /** {@return how long a difference must last} */
    public Duration grace() {
        return grace;
    }

    /** {@return how long after the interval the next pass must be complete} */
    public Duration overdueAfter() {
        return overdueAfter;
    }

    /** {@return the most entries to repair per pass, or 0 if the audit only reports} */
    public int repairCap() {
        return repairCap;
    }

    private static Duration check(String setting, Duration time, Duration least) {
        if (Objects.requireNonNull(time, setting).compareTo(least) < 0 || time.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(
                    "audit: " + setting + " " + time + "; use " + least + " to " + LONGEST.toDays() + " days");
        }
        return time;
    }

    private Audit with(Consumer<Audit> change) {
        Audit copy = new Audit();
        copy.rowsPerSecond = rowsPerSecond;
        copy.interval = interval;
        copy.grace = grace;
        copy.overdueAfter = overdueAfter;
        copy.repairCap = repairCap;
        copy.allowsPartial = allowsPartial;
        copy.source = source;
        copy.store = store;
        change.accept(copy);
        return copy;
    }
}
