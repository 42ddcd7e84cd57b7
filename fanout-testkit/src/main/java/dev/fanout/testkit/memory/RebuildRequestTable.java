// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.RebuildRequests.Answer;
import dev.fanout.internal.store.RebuildRequests.Request;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** Stores rebuild requests and their answers. */
final class RebuildRequestTable {

    private static final Duration KEPT = Duration.ofHours(1);

    private final Map<UUID, RequestRow> rows = new LinkedHashMap<>();
    private final UndoLog undoLog;

    RebuildRequestTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    private record RequestRow(Request request, Instant expiresAt, Optional<Answer> answer) {}

    void add(Request request, Instant now, Duration timeout) {
        for (RequestRow row : List.copyOf(rows.values())) {
            if (row.expiresAt().plus(KEPT).isBefore(now)) {
                undoLog.remove(rows, row.request().id());
            }
        }
        undoLog.put(rows, request.id(), new RequestRow(request, now.plus(timeout), Optional.empty()));
    }

    List<Request> pending(Clock clock) {
        return rows.values().stream()
                .filter(row -> row.answer().isEmpty() && row.expiresAt().isAfter(clock.instant()))
                .sorted(Comparator.comparing(RequestRow::expiresAt))
                .map(RequestRow::request)
                .toList();
    }

    Set<String> pendingChildren(Clock clock) {
        return pending(clock).stream().map(Request::child).collect(Collectors.toSet());
    }

    /** Stores the first answer to a request, and returns whether this is it. */
    boolean close(UUID id, Answer answer) {
        RequestRow row = rows.get(id);
        if (row == null || row.answer().isPresent()) {
            return false;
        }
        undoLog.put(rows, id, new RequestRow(row.request(), row.expiresAt(), Optional.of(answer)));
        return true;
    }

    Optional<Answer> answer(UUID id) {
        return Optional.ofNullable(rows.get(id)).flatMap(RequestRow::answer);
    }
}
