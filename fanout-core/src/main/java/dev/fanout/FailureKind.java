// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.error.CauseChain;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Says whether an exception of a projection, filter or queue handler points to the event or to the target. The engine
 * retries every kind, and uses {@link #of} to tell an outage from a poison event. The Kafka runner also uses it to decide on
 * dead letters. Later releases may add constants.
 */
public enum FailureKind {
    /** An {@link OutageException} that is not wrapped. The target accepts no event now. */
    OUTAGE,
    /** The cause chain contains a {@link CodecException}, so only another release can handle the event. */
    UNDECODABLE,
    /**
     * The cause chain contains a transient failure or a wrapped {@link OutageException}. {@link #transientRule} names the
     * rule that matches, and later releases may add rules. These failures are transient:
     *
     * <ul>
     *   <li>A plain {@link java.io.IOException}.
     *   <li>The HTTP statuses 408, 429, 502, 503 and 504, and gRPC's {@code UNAVAILABLE}, {@code DEADLINE_EXCEEDED}, {@code
     *       RESOURCE_EXHAUSTED} and {@code ABORTED}, if getters such as {@code getStatusCode}, {@code status}, {@code code}
     *       or {@code getResponse} lead to them.
     *   <li>An SQLState that starts with {@code 08}, {@code 53} or {@code 57P}, a deadlock, a serialization failure, a
     *       read-only transaction, and a lock, statement or transaction timeout.
     *   <li>SMTP's 4xx replies, AWS's throttling, a closed AMQP connection, MongoDB's retryable errors, and a Redis server
     *       that is loading, busy or read-only. The failures inside a {@code MailSendException} or a {@code
     *       MessagingException} count as its causes.
     *   <li>A class or superclass whose name points to the network, a timeout, overload or a lock conflict. Examples are
     *       names that contain {@code Connect}, {@code Socket}, {@code Unavailable}, {@code EOF}, {@code SSL}, {@code
     *       Timeout}, {@code RateLimit}, {@code Bulkhead}, {@code Deadlock} or {@code Retriable}.
     * </ul>
     */
    LIKELY_OUTAGE,
    /** Any other exception. Only the success of other events shows that the event is at fault. */
    UNSPECIFIC;

    /** Bounds the search through causes and the failures nested in them. */
    private static final int MAX_INSPECTED = 10_000;

    /**
     * Classifies an exception. Tolerates a cause chain that is cyclic or whose {@code getCause} throws.
     *
     * @param failure the exception
     * @return the first constant, in the order of declaration, that applies
     */
    public static FailureKind of(Throwable failure) {
        if (failure instanceof OutageException) {
            return OUTAGE;
        }
        List<Throwable> chain = CauseChain.of(failure);
        if (chain.stream().anyMatch(CodecException.class::isInstance)) {
            return UNDECODABLE;
        }
        return firstRule(chain).isPresent() ? LIKELY_OUTAGE : UNSPECIFIC;
    }

    /**
     * Says why an exception is a {@link #LIKELY_OUTAGE}. The wording may change between releases.
     *
     * @param failure the exception
     * @return a description such as {@code HTTP status 503}, or empty if the exception is of another kind
     */
    public static Optional<String> transientRule(Throwable failure) {
        return of(failure) == LIKELY_OUTAGE ? firstRule(CauseChain.of(failure)) : Optional.empty();
    }

    private static Optional<String> firstRule(List<Throwable> chain) {
        Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Throwable> open = new ArrayDeque<>(chain);
        while (!open.isEmpty() && seen.size() < MAX_INSPECTED) {
            Throwable next = open.remove();
            if (seen.add(next)) {
                Optional<String> rule = TransientFailures.rule(next);
                if (rule.isPresent()) {
                    return rule;
                }
                TransientFailures.nested(next).forEach(nested -> open.addAll(CauseChain.of(nested)));
            }
        }
        return Optional.empty();
    }
}
