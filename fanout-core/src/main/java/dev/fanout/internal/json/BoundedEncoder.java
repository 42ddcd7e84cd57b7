// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.CodecException;
import java.io.IOException;
import java.io.Writer;
import org.jspecify.annotations.Nullable;

/** A codec that can stop encoding an oversized object before its JSON fills the heap. */
public interface BoundedEncoder {

    /**
     * Encodes and checks an object like {@link dev.fanout.Codec#encode}.
     *
     * @param value the object
     * @param maxLength the number of characters at which to stop
     * @return the JSON text, or null if it is longer
     * @throws CodecException if the object cannot be encoded
     */
    @Nullable
    String encode(@Nullable Object value, long maxLength);

    /** Collects text and fails once it would exceed a length. */
    final class Buffer extends Writer {

        private final StringBuilder text = new StringBuilder();
        private final long maxLength;
        private boolean overflowed;

        Buffer(long maxLength) {
            this.maxLength = maxLength;
        }

        boolean overflowed() {
            return overflowed;
        }

        @Override
        public void write(char[] characters, int offset, int length) throws IOException {
            if ((long) text.length() + length > maxLength) {
                overflowed = true;
                throw new IOException("the document is longer than " + maxLength + " characters");
            }
            text.append(characters, offset, length);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}

        @Override
        public String toString() {
            return text.toString();
        }
    }
}
