// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import dev.fanout.internal.store.Notifications.Awaited;
import java.util.Optional;

/** Encodes an {@link Awaited} as the payload {@code child/partition/entity/version}. Child names contain no slash. */
final class AwaitNotificationCodec {

    private static final int PARTS = 4;
    private static final int HEX = 16;

    private AwaitNotificationCodec() {}

    static String of(Awaited awaited) {
        return String.join(
                "/",
                awaited.child(),
                Integer.toString(awaited.partition()),
                Long.toHexString(awaited.entity()),
                Long.toString(awaited.version()));
    }

    /** Parses a payload. Returns empty if it is malformed, because any database user can send notifications. */
    static Optional<Awaited> read(String payload) {
        String[] parts = payload.split("/", -1);
        try {
            return parts.length == PARTS
                    ? Optional.of(new Awaited(
                            parts[0],
                            Integer.parseInt(parts[1]),
                            Long.parseUnsignedLong(parts[2], HEX),
                            Long.parseLong(parts[3])))
                    : Optional.empty();
        } catch (NumberFormatException malformed) {
            return Optional.empty();
        }
    }
}
