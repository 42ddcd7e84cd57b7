// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Fanout;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The web console, as a function from HTTP requests to responses. It shows what the database stores, so the engine
 * needs no declarations and need not be started.
 *
 * <p>This class does not authenticate. The server that calls {@link #handle} must admit operators only.
 *
 * <p>It uses at most four pooled connections, and reports the database as unreachable after 5 seconds. A page must be open
 * for one lease length before it shows a node as dead. A backlog that does not shrink is <i>Behind</i> until
 * {@link dev.fanout.LagLimits#stuck()} has passed, whereas {@code fanout status} calls it stuck after one lease length.
 * The search for parked entities omits what a queue's filter function has parked. Without JavaScript, the browser's Back
 * button can offer to resend a form.
 *
 * <p>Safe for concurrent use. A console keeps no session, so any node of an application can answer any request.
 */
public final class Console {

    private final Fanout<?> fanout;
    private final boolean writable;
    private final boolean showPayloads;
    private final Router router = new Router();

    private Console(Builder builder) {
        fanout = builder.fanout;
        writable = builder.writable;
        showPayloads = builder.showPayloads;
    }

    /**
     * Starts building a console that is read-only and hides payloads.
     *
     * @param fanout the engine; the console does not start or close it
     * @return the builder
     */
    public static Builder builder(Fanout<?> fanout) {
        return new Builder(Objects.requireNonNull(fanout, "fanout"));
    }

    /**
     * Answers a request. Invalid requests and database failures produce error pages instead of exceptions.
     *
     * @param request the request
     * @return the response; for {@code HEAD}, the server must omit the body
     */
    public Response handle(Request request) {
        Objects.requireNonNull(request, "request");
        return router.route(new Exchange(fanout, writable, showPayloads, request, new Csrf(request), Set.of()));
    }

    /** Configures a {@link Console}. */
    public static final class Builder {

        private final Fanout<?> fanout;
        private boolean writable;
        private boolean showPayloads;

        private Builder(Fanout<?> fanout) {
            this.fanout = fanout;
        }

        /**
         * Allows requeueing, discarding, pausing and rebuilding. The logger {@code dev.fanout.console.audit} records
         * each change at INFO.
         *
         * @param allowed whether the console accepts changes; false by default
         * @return this builder
         */
        public Builder writable(boolean allowed) {
            writable = allowed;
            return this;
        }

        /**
         * Shows the payloads and headers of events, and the differing fields of an audit's findings. Entity ids, the keys of
         * findings and the causes of failures are always shown.
         *
         * @param shown whether pages contain payloads and headers; false by default
         * @return this builder
         */
        public Builder showPayloads(boolean shown) {
            showPayloads = shown;
            return this;
        }

        /** {@return the console, which has not accessed the database yet} */
        public Console build() {
            return new Console(this);
        }
    }

    /**
     * An HTTP request.
     *
     * @param method the method, in upper case
     * @param basePath the path under which the browser reaches the console, without a trailing slash: an empty string,
     *     or for example {@code /app/fanout}
     * @param path the path below {@code basePath}, starting with a slash
     * @param parameters the decoded query and form parameters
     * @param headers the headers by lower-case name, including {@code cookie}
     * @param secure whether the browser uses HTTPS
     * @param user the authenticated user's name for the audit log, or null if there is none
     * @param hostCsrf the host application's CSRF token, or null if it requires none
     */
    public record Request(
            String method,
            String basePath,
            String path,
            Map<String, String> parameters,
            Map<String, String> headers,
            boolean secure,
            @Nullable String user,
            @Nullable HostCsrf hostCsrf) {

        /** Checks for nulls and copies the maps. */
        public Request {
            Objects.requireNonNull(method, "method");
            Objects.requireNonNull(basePath, "basePath");
            Objects.requireNonNull(path, "path");
            parameters = Map.copyOf(parameters);
            headers = Map.copyOf(headers);
        }

        /** Returns the method and the path. It omits parameters and headers, which contain tokens. */
        @Override
        public String toString() {
            return method + " " + basePath + path;
        }
    }

    /**
     * A CSRF token that the host application checks, such as Spring Security's. Each form carries it in addition to the
     * console's own token.
     *
     * @param parameterName the name of the form field
     * @param token the value of the form field
     */
    public record HostCsrf(String parameterName, String token) {

        /** Checks that nothing is null. */
        public HostCsrf {
            Objects.requireNonNull(parameterName, "parameterName");
            Objects.requireNonNull(token, "token");
        }
    }

    /**
     * An HTTP response.
     *
     * @param status the status code
     * @param headers the headers. The server must add {@code Set-Cookie} to its own cookies instead of replacing them
     * @param body the body, which belongs to the caller
     */
    @SuppressWarnings("ArrayRecordComponent") // Servers write the array once, so a copy would have no use.
    public record Response(int status, Map<String, String> headers, byte[] body) {

        /** Checks for nulls and copies the headers. */
        public Response {
            headers = Map.copyOf(headers);
            Objects.requireNonNull(body, "body");
        }
    }
}
