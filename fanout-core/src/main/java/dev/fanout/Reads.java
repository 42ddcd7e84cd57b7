// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Provides read-your-writes consistency. A read uses the derived store if that store has applied the client's last
 * append, and otherwise the primary. Immutable and thread-safe.
 *
 * <pre>{@code
 * Reads assets = Reads.of(fanout, "asset-search", Duration.ofMillis(50));
 * // a client that has written sends back the token() of its last append
 * Asset asset = assets.fresh(token, () -> search.find(id), () -> table.find(id));
 * }</pre>
 */
public final class Reads {

    private final Function<Appended, Applied> awaitApplied;

    private Reads(Function<Appended, Applied> awaitApplied) {
        this.awaitApplied = awaitApplied;
    }

    /**
     * Creates a reader for a child's derived store.
     *
     * @param fanout the engine, which need not be started
     * @param child a child that the engine declares
     * @param patience how long a read with a token waits for the child before it falls back to the primary; zero checks
     *     without waiting
     * @return the reader
     * @throws IllegalArgumentException if the child is not declared
     */
    public static Reads of(Fanout<?> fanout, String child, Duration patience) {
        Objects.requireNonNull(fanout, "fanout");
        Objects.requireNonNull(child, "child");
        Objects.requireNonNull(patience, "patience");
        fanout.requireDeclared(child);
        return new Reads(appended -> fanout.awaitApplied(child, appended, patience));
    }

    /**
     * Reads the derived store if it reflects the token's append, and otherwise the primary.
     *
     * @param <R> the result type
     * @param token the {@linkplain Appended#token() token} of the append that the client must see; null or empty
     *     selects the derived store. A malformed token, or one for more than 1,001 events, selects the primary
     * @param derived reads the derived store; called if the child has applied the event or the event never reaches it
     * @param primary reads the primary; called if the child has not applied the event in time, has parked it, or is
     *     being rebuilt
     * @return the result of the read
     * @throws Exception if the read throws it
     * @throws ClosedException if the engine is closed
     */
    public <R> R fresh(@Nullable String token, Callable<R> derived, Callable<R> primary) throws Exception {
        return token == null || token.isEmpty() || isFresh(Tokens.read(token)) ? derived.call() : primary.call();
    }

    private boolean isFresh(Optional<Appended> written) {
        return written.map(awaitApplied)
                .filter(applied -> applied == Applied.APPLIED || applied == Applied.FILTERED)
                .isPresent();
    }
}
