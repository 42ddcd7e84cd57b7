// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.error;

/** Thrown by a default method of the API, so that fanout can tell it from an implementation that throws. */
public final class NotImplementedException extends UnsupportedOperationException {

    private static final long serialVersionUID = 1L;

    public NotImplementedException(String method) {
        super(method + " is not implemented");
    }
}
