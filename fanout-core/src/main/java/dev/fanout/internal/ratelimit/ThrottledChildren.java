// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ratelimit;

import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Scope;
import dev.fanout.internal.store.Storage;
import java.util.List;
import java.util.Optional;

/** Determines which limit, if any, explains a child's lag. */
public record ThrottledChildren(List<Limit> limits) {

    public static final ThrottledChildren NONE = new ThrottledChildren(List.of());

    /** Reads the limits from the store. */
    public static ThrottledChildren read(Storage<?> store) {
        return new ThrottledChildren(store.rateLimits().list());
    }

    /**
     * Returns the limit that holds back an attachment's deliveries.
     *
     * @param attachment the name of a child, or of a new generation such as {@code search@2}
     * @param backfilling whether the child is being rebuilt in place
     */
    public Optional<Limit> limitOf(String attachment, boolean backfilling) {
        int at = attachment.indexOf('@');
        String child = at < 0 ? attachment : attachment.substring(0, at);
        Optional<Limit> own = at >= 0 || backfilling ? find(child, Scope.REBUILD) : Optional.empty();
        return own.or(() -> find(child, Scope.CHILD)).filter(Limit::throttled);
    }

    private Optional<Limit> find(String child, Scope scope) {
        return limits.stream()
                .filter(limit -> limit.target().scope() == scope
                        && limit.target().child().equals(child))
                .findFirst();
    }
}
