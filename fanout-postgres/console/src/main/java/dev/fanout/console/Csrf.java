// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Protects forms with a double-submit cookie, which needs no state or shared secret on the application's nodes.
 *
 * <p>A sibling subdomain, or another port of the same host, can plant a cookie. The check therefore also requires that
 * the browser reports the same origin.
 */
final class Csrf {

    static final String FIELD = "csrf";

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9_-]{43}");

    private final Console.Request request;
    private final String cookieName;
    private final @Nullable String received;
    private final String token;

    Csrf(Console.Request request) {
        this.request = request;
        cookieName = request.secure() ? "__Host-fanout_csrf" : "fanout_csrf";
        received = cookie(request, cookieName);
        token = received == null ? randomSecret() : received;
    }

    String token() {
        return token;
    }

    /** Returns the value of a {@code Set-Cookie} header if the browser has no token yet. */
    Optional<String> newCookie() {
        // With SameSite=Strict, following a link from an alert would replace the token of the open tabs.
        return received != null
                ? Optional.empty()
                : Optional.of(cookieName + "=" + token + "; Path=/; HttpOnly; SameSite=Lax"
                        + (request.secure() ? "; Secure" : ""));
    }

    void check() {
        if (!isSameOrigin()) {
            throw new Refusal(
                    403,
                    "Request from another site",
                    "Nothing was changed. Use the console's own pages. A proxy in front of the console must pass on"
                            + " the Host header or set X-Forwarded-Host.");
        }
        String sent = request.parameters().getOrDefault(FIELD, "");
        if (received == null || !MessageDigest.isEqual(sent.getBytes(UTF_8), received.getBytes(UTF_8))) {
            throw new Refusal(
                    403,
                    "The form has expired",
                    "Nothing was changed. Allow cookies for this site, reload the page and try again.");
        }
    }

    private boolean isSameOrigin() {
        Map<String, String> headers = request.headers();
        String site = headers.get("sec-fetch-site");
        if (site != null) {
            return site.equals("same-origin") || site.equals("none");
        }
        // Browsers send Sec-Fetch-Site only over HTTPS and to loopback addresses.
        String origin = headers.get("origin");
        if (origin == null) {
            return true;
        }
        String host = origin.replaceFirst("^https?://", "");
        return host.equalsIgnoreCase(headers.get("host"))
                || host.equalsIgnoreCase(headers.getOrDefault("x-forwarded-host", "")
                        .split(",", -1)[0]
                        .strip());
    }

    private static @Nullable String cookie(Console.Request request, String name) {
        for (String cookie : request.headers().getOrDefault("cookie", "").split(";", -1)) {
            String[] pair = cookie.strip().split("=", 2);
            if (pair.length == 2
                    && pair[0].equals(name)
                    && TOKEN.matcher(pair[1]).matches()) {
                return pair[1];
            }
        }
        return null;
    }

    /** Returns 256 random bits as text that a URL or a cookie can hold. */
    static String randomSecret() {
        byte[] bytes = new byte[32];
        RANDOM.nextBytes(bytes);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
