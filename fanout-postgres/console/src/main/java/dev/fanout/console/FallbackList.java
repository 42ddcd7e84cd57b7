// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.store.EventOutcomes.Fallback;
import dev.fanout.internal.store.Parked;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Counts and lists the events that a handler's fallback has handled. */
final class FallbackList {

    private static final int PAGE_SIZE = 25;
    private static final int MAX_COUNT = 10_000;

    private FallbackList() {}

    /** Returns the values of the template {@code fallbacks}, or null if the handler has none. */
    static @Nullable Model model(Exchange exchange, String handler) {
        if (!(exchange.fanout().inspect() instanceof DeliveryTrace.Source source)) {
            return null;
        }
        long seconds = Math.min(exchange.number("fallbackAt", Long.MAX_VALUE), Parked.UNBOUNDED.getEpochSecond());
        Instant at = Instant.ofEpochSecond(seconds, exchange.number("fallbackNanos", 0) % 1_000_000_000);
        long entityNo = exchange.number("fallbackEntity", 0);
        DeliveryTrace.Fallbacks found =
                source.fallbacks(handler, new Parked.Position(at, entityNo), PAGE_SIZE + 1, MAX_COUNT + 1);
        if (found.count() == 0) {
            return null;
        }
        List<Fallback> page = found.page();
        boolean more = page.size() > PAGE_SIZE;
        String total = Formats.count(Math.min(found.count(), MAX_COUNT), "event", "events");
        return new Model()
                .with("total", found.count() > MAX_COUNT ? "Over " + total : total)
                .withRows("rows", page, PAGE_SIZE, one -> row(exchange, one))
                .with("paged", more || entityNo > 0)
                .with("newestUrl", entityNo > 0 ? exchange.childUrl(handler) + "#fallbacks" : "")
                .with(
                        "olderUrl",
                        more
                                ? olderUrl(
                                        exchange,
                                        handler,
                                        page.get(PAGE_SIZE - 1).position())
                                : "");
    }

    private static Model row(Exchange exchange, Fallback fallback) {
        return EntityPage.outcome(fallback.outcome())
                .with("key", fallback.entity() + "/" + fallback.outcome().version())
                .with("entity", exchange.entityLink(fallback.entity()))
                .with("attempts", fallback.outcome().attempts());
    }

    private static String olderUrl(Exchange exchange, String handler, Parked.Position last) {
        Instant at = last.parkedAt();
        String position = "&fallbackAt=" + at.getEpochSecond() + "&fallbackNanos=" + at.getNano();
        return exchange.childUrl(handler) + position + "&fallbackEntity=" + last.entityNo() + "#fallbacks";
    }
}
