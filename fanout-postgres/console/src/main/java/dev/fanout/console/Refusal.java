// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import org.jspecify.annotations.Nullable;

/** Ends a request with an error page. */
final class Refusal extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final int status;
    private final String title;

    Refusal(int status, String title, @Nullable String explanation) {
        super(explanation, null, false, false);
        this.status = status;
        this.title = title;
    }

    static Refusal invalid(@Nullable String explanation) {
        return new Refusal(400, "Invalid request", explanation);
    }

    static Refusal notFound(@Nullable String explanation) {
        return new Refusal(404, "Not found", explanation);
    }

    static Refusal conflict(@Nullable String explanation) {
        return new Refusal(409, "The request was refused", explanation);
    }

    int status() {
        return status;
    }

    String title() {
        return title;
    }
}
