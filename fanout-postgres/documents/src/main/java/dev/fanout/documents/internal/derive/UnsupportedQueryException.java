// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

/** Ends a derivation. The message becomes the reason for every table of the query. */
final class UnsupportedQueryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UnsupportedQueryException(String reason) {
        super(reason);
    }
}
