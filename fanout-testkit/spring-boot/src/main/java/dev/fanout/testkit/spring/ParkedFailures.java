// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.Children;
import dev.fanout.ParkedEntity;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.store.StoredCauses;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Finds the parked events that a test has not expected. Thread-safe. */
final class ParkedFailures {

    private static final int MAX_SHOWN = 10;

    private final Set<String> expected = ConcurrentHashMap.newKeySet();

    void expect(String child) {
        expected.add(child);
    }

    boolean isExpected(String child) {
        return expected.contains(child);
    }

    void clearExpected() {
        expected.clear();
    }

    /** Describes the parked entities that a wait must not pass. */
    List<String> describe(Children<?> children, Status status) {
        return status.children().stream()
                .filter(child -> child.parked() > 0)
                .map(Status.Child::child)
                .distinct()
                .flatMap(child -> describe(children, child).stream())
                .toList();
    }

    private List<String> describe(Children<?> children, String child) {
        List<ParkedEntity> parked = children.parked(child);
        Function<ParkedEntity, ParkedOutlook> outlooks =
                EngineAccess.of(children).outlooksOf(child, null, parked);
        return parked.stream()
                .filter(entity -> isAwaited(child, entity, outlooks.apply(entity)))
                .limit(MAX_SHOWN)
                .map(entity -> "handler '" + child + "' has parked " + entity.entity() + " ("
                        + outlooks.apply(entity).describe() + "). If the test expects that, call awaitFailure(\""
                        + child
                        + "\") first. Cause: " + entity.cause())
                .toList();
    }

    private boolean isAwaited(String child, ParkedEntity entity, ParkedOutlook outlook) {
        return switch (outlook.stage()) {
            case REQUESTED -> true;
            case BEFORE_FALLBACK -> false;
            case FAILING -> !expected.contains(child);
            // The store keeps noRetryOn and Outcome.park alike.
            case ENDED -> !expected.contains(child) && isException(entity.cause());
        };
    }

    /** Returns whether a stored cause is an exception's. The cause of {@code Outcome.park} has no frames and no cause chain. */
    private static boolean isException(String cause) {
        return cause.contains(StoredCauses.FRAME)
                || cause.contains(StoredCauses.CAUSED_BY)
                || cause.contains(StoredCauses.TRANSIENT_RULE);
    }
}
