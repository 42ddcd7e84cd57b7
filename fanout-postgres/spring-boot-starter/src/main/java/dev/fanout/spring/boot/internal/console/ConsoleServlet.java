// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.console;

import dev.fanout.console.Console;
import dev.fanout.console.Console.HostCsrf;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.util.Collections;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.security.web.csrf.CsrfToken;

/** Passes the requests of operators to the {@link Console}. The application's filters, such as Spring Security's, authenticate them. */
public final class ConsoleServlet extends HttpServlet {

    private static final long serialVersionUID = 1L;
    private static final String CSRF_ATTRIBUTE = "org.springframework.security.web.csrf.CsrfToken";

    private final transient Supplier<Console> console;
    private final String path;
    private final boolean hasForms;
    private final @Nullable String role;

    /**
     * Creates the servlet.
     *
     * @param console supplies the console, which is created after the servlet container has started
     * @param properties the console's properties
     */
    public ConsoleServlet(Supplier<Console> console, ConsoleProperties properties) {
        this.console = console;
        this.path = properties.mountPath();
        this.hasForms = properties.writable();
        this.role = properties.requiredRole();
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        send(admits(request) ? console.get().handle(convert(request)) : forbidden(), request, response);
    }

    /**
     * Returns a filter that refuses other spellings of the console's path, such as {@code /fanout;x}. It MUST precede Spring
     * Security, which throws for them. So it knows only the roles that the container has granted.
     */
    public Filter pathFilter() {
        return (received, response, chain) -> {
            HttpServletRequest request = (HttpServletRequest) received;
            if ((request.getRequestURI() + "/").startsWith(request.getContextPath() + path + "/")) {
                chain.doFilter(request, response);
            } else {
                send(
                        text(admits(request) ? 404 : 403, "The fanout console does not answer at this path.\n"),
                        request,
                        (HttpServletResponse) response);
            }
        };
    }

    private boolean admits(HttpServletRequest request) {
        // Loopback gets no exception, because proxies and sidecars connect from there.
        return role == null || request.isUserInRole(role);
    }

    private static void send(Console.Response answer, HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        response.setStatus(answer.status());
        answer.headers().forEach((name, value) -> {
            if (name.equalsIgnoreCase("Set-Cookie")) {
                response.addHeader(name, value);
            } else {
                response.setHeader(name, value);
            }
        });
        response.setContentLength(answer.body().length);
        if (!request.getMethod().equals("HEAD")) {
            response.getOutputStream().write(answer.body());
        }
    }

    /** Does not use {@code sendError}, because Boot's error page hides the message. */
    private Console.Response forbidden() {
        String text = "The fanout console requires the role " + role
                + ". Log in as a user who has it, or name another role in"
                + " fanout.console.role. If a gateway admits only operators to this path, set fanout.console.protected-by-gateway=true.\n";
        return text(403, text);
    }

    private static Console.Response text(int status, String text) {
        return new Console.Response(
                status,
                Map.of("Content-Type", "text/plain; charset=utf-8", "Cache-Control", "no-store"),
                text.getBytes(StandardCharsets.UTF_8));
    }

    /** The context path and {@code isSecure} reflect forwarded headers if the application is configured to trust them. */
    private Console.Request convert(HttpServletRequest request) throws IOException {
        request.setCharacterEncoding(StandardCharsets.UTF_8.name());
        Map<String, String> parameters = new HashMap<>();
        request.getParameterMap().forEach((name, values) -> parameters.put(name, values.length == 0 ? "" : values[0]));
        Map<String, String> headers = new HashMap<>();
        for (String name : Collections.list(request.getHeaderNames())) {
            String separator = name.equalsIgnoreCase("cookie") ? "; " : ", ";
            headers.put(
                    name.toLowerCase(Locale.ROOT), String.join(separator, Collections.list(request.getHeaders(name))));
        }
        headers.put("host", host(request));
        Principal user = request.getUserPrincipal();
        // Reading Spring Security's token creates a session, which a console without forms does not need.
        Object csrf = hasForms ? request.getAttribute(CSRF_ATTRIBUTE) : null;
        return new Console.Request(
                request.getMethod(),
                request.getContextPath() + path,
                Objects.requireNonNullElse(request.getPathInfo(), "/"),
                parameters,
                headers,
                request.isSecure(),
                user == null ? null : user.getName(),
                csrf == null ? null : SpringSecurity.convert(csrf));
    }

    /** Returns the host that the browser addressed. Behind a proxy, the Host header may name this server instead. */
    private static String host(HttpServletRequest request) {
        int port = request.getServerPort();
        return request.getServerName() + (port == (request.isSecure() ? 443 : 80) ? "" : ":" + port);
    }

    /** A separate class, so that the servlet loads without Spring Security. */
    private static final class SpringSecurity {

        static @Nullable HostCsrf convert(Object attribute) {
            return attribute instanceof CsrfToken token
                    ? new HostCsrf(token.getParameterName(), token.getToken())
                    : null;
        }
    }
}
