// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import org.jspecify.annotations.Nullable;

/** Thrown when an object cannot be encoded as JSON, or a document cannot be decoded to the requested type. */
public final class CodecException extends FanoutException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what does not fit, and where
     * @param cause the codec library's own exception, or null
     */
    public CodecException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
