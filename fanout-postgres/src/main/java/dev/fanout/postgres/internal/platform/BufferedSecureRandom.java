// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.platform;

import java.nio.ByteBuffer;
import java.security.SecureRandom;

/**
 * A cryptographic random source that buffers 2 KiB. Every event id takes two numbers, and the buffer avoids a system
 * call for each. Thread-safe.
 */
final class BufferedSecureRandom {

    private static final int PAGE = 2_048;

    private final SecureRandom source = new SecureRandom();
    private final ByteBuffer page = ByteBuffer.allocate(PAGE).limit(0);

    /** Returns 64 new random bits. */
    synchronized long next() {
        if (!page.hasRemaining()) {
            source.nextBytes(page.array());
            page.clear();
        }
        return page.getLong();
    }
}
