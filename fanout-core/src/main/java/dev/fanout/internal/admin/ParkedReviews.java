// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.store.Parked.UNBOUNDED;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.ParkedOperations.ParkedReview;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Selected;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Binds a discard to the parked events that an operator has reviewed, without storing the review.
 *
 * <p>A token holds the latest parking time and the latest publication time in the selection, and a digest of its entities
 * and versions. The times exclude what is parked later, so a child that keeps parking does not invalidate the review. They
 * are not exact, because transactions commit out of order and a child can lag. The digest detects those cases.
 *
 * <p>Each request names the last reviewed version, so the partition's owner discards no more however late it runs.
 */
record ParkedReviews(
        Parked selections,
        Attachment attachment,
        @Nullable String causeKey,
        @Nullable EntityRef entity) {

    private static final String TIME = "([0-9]{1,11})_([0-9]{1,9})";
    private static final Pattern TOKEN = Pattern.compile(TIME + "-" + TIME + "-([0-9a-f]{32})");

    ParkedReview review() {
        List<Selected> selected = selections.select(attachment, causeKey, entity, UNBOUNDED, UNBOUNDED);
        return new ParkedReview(
                selected.size(),
                selected.stream().mapToLong(Selected::events).sum(),
                latest(selected, Selected::parkedAt) + "-" + latest(selected, Selected::publishedAt) + "-"
                        + digest(selected),
                Causes.summarize(selected.stream().map(Selected::message)));
    }

    OptionalLong discard(String token) {
        Matcher parts = TOKEN.matcher(token);
        if (!parts.matches()) {
            throw new IllegalArgumentException("malformed review of parked events; use the token of reviewParked(..)");
        }
        List<Selected> selected = selections.select(attachment, causeKey, entity, time(parts, 1), time(parts, 3));
        return digest(selected).equals(parts.group(5))
                ? OptionalLong.of(selections.requestSelected(attachment, selected, Action.DISCARD))
                : OptionalLong.empty();
    }

    private static String latest(List<Selected> selected, Function<Selected, Instant> time) {
        Instant latest =
                selected.stream().map(time).max(Comparator.naturalOrder()).orElse(Instant.EPOCH);
        return latest.getEpochSecond() + "_" + latest.getNano();
    }

    private static Instant time(Matcher parts, int group) {
        return Instant.ofEpochSecond(Long.parseLong(parts.group(group)), Long.parseLong(parts.group(group + 1)));
    }

    private String digest(List<Selected> selected) {
        MessageDigest digest;
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
        for (Selected one : selected) {
            digest.update(ByteBuffer.allocate(4 * Long.BYTES)
                    .putLong(attachment.no())
                    .putLong(one.entityNo())
                    .putLong(one.upTo())
                    .putLong(one.events())
                    .array());
        }
        return HexFormat.of().formatHex(digest.digest(), 0, 16);
    }
}
