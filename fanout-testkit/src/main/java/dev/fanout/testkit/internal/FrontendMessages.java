// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.nio.ByteBuffer;

/**
 * Parses the chunks that a PostgreSQL client sends, to count round trips. The client waits if a chunk ends with a
 * message that requests a response. Such a message in the middle of a chunk does not count (pgjdbc sends {@code BEGIN}
 * with the first statement). Not thread-safe.
 *
 * <p>A message consists of a type byte, a length that includes itself, and a body. Startup messages have no type byte.
 * See the PostgreSQL manual, "Frontend/Backend Protocol", "Message Formats".
 */
final class FrontendMessages {

    private static final int SSL_REQUEST = 80877103;
    private static final int GSS_REQUEST = 80877104;
    private static final int PROTOCOL_3 = 3;
    /** Query, Sync, FunctionCall, CopyDone, CopyFail. */
    private static final String REQUEST_TYPES = "QSFcf";

    private enum Phase {
        STARTUP,
        STARTED,
        UNREADABLE
    }

    private final ByteBuffer head = ByteBuffer.allocate(8);
    private Phase phase = Phase.STARTUP;
    private long toSkip;
    private boolean expectsResponse;

    /** Parses one chunk and returns whether the client now waits for a response. */
    boolean endsInWait(byte[] bytes, int length) {
        int i = 0;
        while (i < length && phase != Phase.UNREADABLE) {
            if (toSkip > 0) {
                int skipped = (int) Math.min(toSkip, length - i);
                toSkip -= skipped;
                i += skipped;
            } else {
                take(bytes[i++]);
            }
        }
        boolean complete = toSkip == 0 && head.position() == 0;
        return complete && expectsResponse;
    }

    private void take(byte next) {
        expectsResponse = false;
        head.put(next);
        boolean startup = phase == Phase.STARTUP;
        if (head.position() == (startup ? 8 : 5)) {
            head.flip();
            expectsResponse = startup ? readStartup() : readTyped();
            head.clear();
        }
    }

    private boolean readStartup() {
        toSkip = head.getInt() - 8L;
        int code = head.getInt();
        if (code >>> 16 == PROTOCOL_3) {
            phase = Phase.STARTED;
        } else if (code != SSL_REQUEST && code != GSS_REQUEST) {
            // A cancel request, or TLS.
            phase = Phase.UNREADABLE;
        }
        return false;
    }

    private boolean readTyped() {
        int type = head.get();
        toSkip = head.getInt() - 4L;
        return REQUEST_TYPES.indexOf(type) >= 0;
    }
}
