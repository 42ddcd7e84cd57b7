// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLDecoder;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Calls {@link Console#handle} as a browser would: keeps the cookie, and follows the links and forms of pages. */
final class Browser {

    static final String BASE = "/app/ops";

    record Reply(int status, Map<String, String> headers, String html) {

        /** Returns the first group of the first match, with its ampersands unescaped. */
        String find(String regex) {
            Matcher matcher = Pattern.compile(regex, Pattern.DOTALL).matcher(html);
            assertThat(matcher.find()).as("%s in %s", regex, html).isTrue();
            return matcher.group(1).replace("&amp;", "&");
        }

        String token() {
            return find("name=\"csrf\" value=\"([^\"]+)\"");
        }
    }

    private final Console console;
    final Map<String, String> headers = new HashMap<>();
    String user = "alice";
    boolean secure;
    Console.HostCsrf hostCsrf;

    Browser(Console console) {
        this.console = console;
    }

    Reply get(String url) {
        return send("GET", url, Map.of());
    }

    /** Returns the HTML of a page that must load. */
    String page(String url) {
        Reply reply = get(url);
        assertThat(reply.status()).as(reply.html()).isEqualTo(200);
        return reply.html();
    }

    /** Submits the first form of a page whose URL contains a match of the pattern. */
    Reply submit(Reply page, String pattern, String... fields) {
        Map<String, String> form = new HashMap<>(Map.of("csrf", page.token()));
        String body = page.find("method=\"post\" action=\"[^\"]*" + pattern + "[^\"]*\"(.*?)</form>");
        Matcher until = Pattern.compile("name=\"until\" value=\"([^\"]*)\"").matcher(body);
        if (until.find()) {
            form.put("until", until.group(1));
        }
        for (int i = 0; i < fields.length; i += 2) {
            form.put(fields[i], fields[i + 1]);
        }
        return send("POST", page.find("method=\"post\" action=\"([^\"]*" + pattern + "[^\"]*)\""), form);
    }

    String follow(Reply redirect) {
        assertThat(redirect.status()).as(redirect.html()).isEqualTo(303);
        assertThat(redirect.headers().get("Location")).startsWith(BASE + "/");
        return page(redirect.headers().get("Location"));
    }

    Reply send(String method, String url, Map<String, String> form) {
        String[] parts =
                url.replaceFirst("^" + BASE, "").replaceFirst("#.*", "").split("\\?", 2);
        Map<String, String> parameters = new HashMap<>(form);
        if (parts.length == 2) {
            for (String pair : parts[1].split("&", -1)) {
                String[] sides = pair.split("=", 2);
                parameters.put(sides[0], URLDecoder.decode(sides[1], UTF_8));
            }
        }
        Console.Response response = console.handle(
                new Console.Request(method, BASE, parts[0], parameters, headers, secure, user, hostCsrf));
        String cookie = response.headers().get("Set-Cookie");
        if (cookie != null) {
            headers.put("cookie", "other=1; " + cookie.substring(0, cookie.indexOf(';')));
        }
        return new Reply(response.status(), response.headers(), new String(response.body(), UTF_8));
    }
}
