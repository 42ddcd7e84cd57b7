// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.fanout.console.Console.Request;
import dev.fanout.console.Console.Response;
import dev.fanout.internal.call.FanoutThread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves a {@link Console} over HTTP on {@code 127.0.0.1}. To reach it from another machine, use an SSH tunnel.
 *
 * <p>Other users of the machine can connect to a loopback port, so every request needs the token. A browser opens
 * {@link #loginUri()} once and receives a session cookie. A script sends {@code Authorization: Bearer TOKEN}. The server
 * also refuses a {@code Host} header that is not a loopback name, which prevents DNS rebinding.
 */
public final class ConsoleServer implements AutoCloseable {

    private static final String ADDRESS = "127.0.0.1";
    private static final String LOGIN_PATH = "/login";
    private static final String BEARER = "Bearer ";
    private static final int MAX_BODY_BYTES = 64 * 1024;
    private static final int THREADS = 6;

    /** Accepts any port, because the local end of a tunnel need not have this server's port. */
    private static final Pattern LOOPBACK_HOST =
            Pattern.compile("(?:localhost|127\\.0\\.0\\.1|\\[::1])(?::(\\d{1,5}))?", Pattern.CASE_INSENSITIVE);

    @SuppressWarnings("InlineFormatString")
    private static final String ERROR_PAGE = """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light dark">
            <title>%1$s - fanout</title>
            <main><h1>%1$s</h1><p>%2$s</p></main>
            </html>
            """;

    private final Console console;
    private final String token;
    private final HttpServer server;
    private final ExecutorService executor;

    /** Browsers send a cookie to every port of its host, so the cookie must not reveal a token that outlives the server. */
    private final String session = Csrf.randomSecret();

    private ConsoleServer(Console console, String token, HttpServer server) {
        this.console = console;
        this.token = token;
        this.server = server;
        this.executor = Executors.newFixedThreadPool(THREADS, FanoutThread.factory("fanout-console"));
    }

    /**
     * Starts a server.
     *
     * @param console the console to serve
     * @param port the port, or 0 for any free port
     * @param token the token that requests must present, or null to generate a random 256-bit token
     * @return the running server
     * @throws IllegalArgumentException if the port is out of range, or the token is empty or contains anything but
     *     visible ASCII characters
     * @throws UncheckedIOException if the port cannot be bound
     */
    public static ConsoleServer start(Console console, int port, @Nullable String token) {
        Objects.requireNonNull(console, "console");
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("the port must be between 0 and 65535, but is " + port);
        }
        if (token != null && !token.matches("\\p{Graph}+")) {
            throw new IllegalArgumentException("the console's token must consist of visible ASCII characters without "
                    + "spaces: correct it, or omit it to generate a token");
        }
        HttpServer server;
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getAllByName(ADDRESS)[0], port), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the console cannot listen on " + ADDRESS + ":" + port + " (" + e.getMessage()
                            + "): choose another port, or 0 for any free port",
                    e);
        }
        ConsoleServer started = new ConsoleServer(console, token == null ? Csrf.randomSecret() : token, server);
        server.setExecutor(started.executor);
        server.createContext("/", started::serve);
        server.start();
        return started;
    }

    /** {@return the address that signs a browser in; it contains the token, so treat it as a password} */
    public URI loginUri() {
        return URI.create(
                "http://" + ADDRESS + ":" + port() + LOGIN_PATH + "?token=" + URLEncoder.encode(token, UTF_8));
    }

    /** {@return the port on which the server listens} */
    public int port() {
        return server.getAddress().getPort();
    }

    /** Stops the server and interrupts running requests. The engine stays open. */
    @Override
    public void close() {
        server.stop(0);
        executor.shutdownNow();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Response response = respond(exchange);
            response.headers().forEach(exchange.getResponseHeaders()::add);
            if (response.body().length == 0 || exchange.getRequestMethod().equals("HEAD")) {
                exchange.sendResponseHeaders(response.status(), -1);
            } else {
                exchange.sendResponseHeaders(response.status(), response.body().length);
                exchange.getResponseBody().write(response.body());
            }
        }
    }

    private Response respond(HttpExchange exchange) throws IOException {
        Map<String, String> headers = new HashMap<>();
        exchange.getRequestHeaders().forEach((name, values) -> {
            String separator = name.equalsIgnoreCase("cookie") ? "; " : ", ";
            headers.put(name.toLowerCase(Locale.ROOT), String.join(separator, values));
        });
        Matcher host = LOOPBACK_HOST.matcher(headers.getOrDefault("host", ""));
        if (!host.matches()) {
            return error(
                    403,
                    "Host not allowed",
                    "This console answers only as <code>localhost</code> or <code>127.0.0.1</code>. From another "
                            + "machine, open a tunnel: <code>ssh -L %1$s:127.0.0.1:%1$s HOST</code>".formatted(port()));
        }
        // The port that the browser sees, so that consoles behind two tunnels do not replace each other's cookie.
        String cookie = "fanout_session_" + Objects.requireNonNullElse(host.group(1), "80");
        URI uri = exchange.getRequestURI();
        Map<String, String> parameters = new HashMap<>();
        // The query of a parsed URI has only valid escapes.
        decode(Objects.requireNonNullElse(uri.getRawQuery(), ""), parameters);
        if (uri.getPath().equals(LOGIN_PATH)) {
            return login(parameters.getOrDefault("token", ""), cookie);
        }
        if (!hasBearerToken(headers) && !hasSession(headers, cookie)) {
            return unauthorized("Sign-in required");
        }
        byte[] body = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
        if (body.length > MAX_BODY_BYTES) {
            return error(413, "Request too large", "A request body may have at most " + MAX_BODY_BYTES + " bytes.");
        }
        try {
            decode(new String(body, UTF_8), parameters);
        } catch (IllegalArgumentException malformed) {
            return error(400, "Malformed form", "Send the body as <code>application/x-www-form-urlencoded</code>.");
        }
        return console.handle(
                new Request(exchange.getRequestMethod(), "", uri.getPath(), parameters, headers, false, null, null));
    }

    /** Redirects, so that the token leaves the address bar. The cookie is Lax, so that a link in an alert works. */
    private Response login(String presented, String cookie) {
        if (!isEqual(presented, token)) {
            return unauthorized("Wrong token");
        }
        return new Response(
                303,
                Map.of(
                        "Location", "/",
                        "Set-Cookie", cookie + "=" + session + "; Path=/; HttpOnly; SameSite=Lax",
                        "Cache-Control", "no-store",
                        "Referrer-Policy", "no-referrer"),
                new byte[0]);
    }

    private boolean hasBearerToken(Map<String, String> headers) {
        String authorization = headers.getOrDefault("authorization", "");
        return authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
                && isEqual(authorization.substring(BEARER.length()).strip(), token);
    }

    private boolean hasSession(Map<String, String> headers, String cookie) {
        return Arrays.stream(headers.getOrDefault("cookie", "").split(";", -1))
                .anyMatch(pair -> isEqual(pair.strip(), cookie + "=" + session));
    }

    /** Takes a time that depends only on the length of the presented text. */
    private static boolean isEqual(String presented, String secret) {
        return MessageDigest.isEqual(presented.getBytes(UTF_8), secret.getBytes(UTF_8));
    }

    /** Keeps the first value of a repeated parameter, as servlet containers do. */
    private static void decode(String encoded, Map<String, String> parameters) {
        for (String pair : encoded.split("&", -1)) {
            if (!pair.isEmpty()) {
                String[] parts = pair.split("=", 2);
                parameters.putIfAbsent(
                        URLDecoder.decode(parts[0], UTF_8),
                        parts.length == 2 ? URLDecoder.decode(parts[1], UTF_8) : "");
            }
        }
    }

    private static Response unauthorized(String title) {
        return error(
                401,
                title,
                "Open the address that <code>fanout console</code> printed when it last started. It ends in "
                        + "<code>/login?token=TOKEN</code>. A script sends <code>Authorization: Bearer TOKEN</code>.");
    }

    /** Does not escape its arguments, so they must contain nothing from the request. */
    private static Response error(int status, String title, String html) {
        Map<String, String> headers = new HashMap<>(Map.of(
                "Content-Type", "text/html; charset=utf-8",
                "Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'",
                "X-Content-Type-Options", "nosniff",
                "Cache-Control", "no-store"));
        if (status == 401) {
            headers.put("WWW-Authenticate", "Bearer realm=\"fanout\"");
        }
        return new Response(status, headers, ERROR_PAGE.formatted(title, html).getBytes(UTF_8));
    }
}
