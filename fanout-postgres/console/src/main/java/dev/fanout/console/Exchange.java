// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import java.net.URLEncoder;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One request with the console's configuration: reads its parameters, and builds its links and buttons.
 *
 * @param stopped the children that are paused, or that no node declares
 */
record Exchange(
        Fanout<?> fanout,
        boolean writable,
        boolean showPayloads,
        Console.Request request,
        Csrf csrf,
        Set<String> stopped) {

    static final String ACTIONS = "/actions/";

    private static final int MAX_PAYLOAD_CHARS = 10_000;

    /** Matches a page of the console with its encoded query, and no address that leads elsewhere. */
    private static final Pattern PAGE = Pattern.compile("/[a-z]*(\\?[\\w%&=.*+-]+)?");

    private static final String SPACE = "[\\s\\p{Z}\\x{200b}\\x{feff}]";
    private static final Pattern PADDING = Pattern.compile("^" + SPACE + "++|(?<!" + SPACE + ")" + SPACE + "++\\z");

    Exchange with(Snapshot snapshot) {
        return new Exchange(fanout, writable, showPayloads, request, csrf, snapshot.stopped());
    }

    Exchange with(Map<String, String> parameters) {
        var changed = new Console.Request(
                request.method(),
                request.basePath(),
                request.path(),
                parameters,
                request.headers(),
                request.secure(),
                request.user(),
                request.hostCsrf());
        return new Exchange(fanout, writable, showPayloads, changed, csrf, stopped);
    }

    /** Returns whether a node can answer a request for this child. */
    boolean isRunning(String child) {
        return !stopped.contains(child);
    }

    boolean posted() {
        return request.method().equals("POST");
    }

    /**
     * Returns the page and search to which an action returns, below the base path. For a POST, that is the page which its
     * form names, or an empty string.
     */
    String origin() {
        if (posted()) {
            return PAGE.matcher(optional("return")).matches() ? optional("return") : "";
        }
        return request.path()
                + query(new TreeMap<>(request.parameters())
                        .entrySet().stream()
                                .filter(parameter -> !Set.of("done", "count").contains(parameter.getKey()))
                                .flatMap(parameter -> Stream.of(parameter.getKey(), parameter.getValue()))
                                .toArray(String[]::new));
    }

    /** Returns the URL of the {@link #origin}, or the given one if there is none. */
    String originUrl(String fallback) {
        return origin().isEmpty() ? fallback : request.basePath() + origin();
    }

    /** Returns a parameter, or an empty string if it is absent. */
    String optional(String name) {
        return request.parameters().getOrDefault(name, "");
    }

    /** Returns a parameter without the spaces that copying adds, which include no-break and zero-width ones. */
    String trimmed(String name) {
        return PADDING.matcher(optional(name)).replaceAll("");
    }

    String required(String name) {
        String value = optional(name);
        if (value.isEmpty()) {
            throw Refusal.invalid("The parameter \"" + name + "\" is missing.");
        }
        return value;
    }

    long number(String name, long absent) {
        String value = optional(name);
        if (!value.matches("[0-9]{0,18}")) {
            throw Refusal.invalid("The parameter \"" + name + "\" must be a whole number, zero or more.");
        }
        return value.isEmpty() ? absent : Long.parseLong(value);
    }

    boolean confirmed() {
        return optional("confirmed").equals("yes");
    }

    /** Returns the time at which the page with the submitted button was read, or null if the form has none. */
    @Nullable
    Instant until() {
        try {
            return optional("until").isEmpty() ? null : Instant.parse(optional("until"));
        } catch (DateTimeParseException e) {
            throw Refusal.invalid("The parameter \"until\" must be a time such as 2030-01-31T12:00:00Z.");
        }
    }

    /**
     * Returns the page value {@code until}, which limits the page's requeue buttons to what has failed so far. MUST be read
     * before the entities and items that the page shows.
     */
    String readUntil() {
        return writable ? fanout.inspect().databaseTime().map(Instant::toString).orElse("") : "";
    }

    String tenant() {
        return optional("tenant").isEmpty() ? EntityRef.DEFAULT_TENANT : EntityRef.checkTenant(optional("tenant"));
    }

    EntityRef entity() {
        return new EntityRef(tenant(), required("type"), required("id"));
    }

    /** Returns a URL below the base path. The query alternates names and values; empty values are omitted. */
    String url(String path, String... query) {
        return request.basePath() + path + query(query);
    }

    private static String query(String... query) {
        StringJoiner url = new StringJoiner("&", "?", "").setEmptyValue("");
        for (int i = 0; i < query.length; i += 2) {
            if (!query[i + 1].isEmpty()) {
                url.add(URLEncoder.encode(query[i], UTF_8) + "=" + URLEncoder.encode(query[i + 1], UTF_8));
            }
        }
        return url.toString();
    }

    String documentsUrl(String definition) {
        return url("/documents", "name", definition);
    }

    String auditUrl(String audit) {
        return url("/audits", "name", audit);
    }

    String childUrl(String child) {
        return url("/child", "name", child);
    }

    /**
     * Returns the values of the template {@code button}, or null in a read-only console. The target goes into the URL
     * because browsers change line breaks in form fields, and an entity id may contain them.
     */
    @Nullable
    Model button(String label, String action, String... target) {
        return writable
                ? new Model()
                        .with("label", label)
                        .with("action", action)
                        .with("bounded", false)
                        .with("url", url(ACTIONS + action, target))
                : null;
    }

    /** Returns a button that also sends the page's {@code until}. That is a field, so a refresh does not replace the form. */
    @Nullable
    Model bulkButton(String label, String action, String... target) {
        Model button = button(label, action, target);
        return button == null ? null : button.with("bounded", true);
    }

    /** Returns the name of the requested action, as the URL and the audit log have it. */
    String actionName() {
        return request.path().substring(ACTIONS.length());
    }

    /** Returns a page that asks before the requested action. Its button repeats the action with this query. */
    Page confirmation(String question, String warning, String label, String... query) {
        Model model = new Model()
                .with("warning", warning)
                .with("label", label)
                .with("example", "")
                .with("rebuild", false)
                .with("url", url(request.path(), query));
        return new Page("confirm", question, 0, model);
    }

    /** Returns the values of the template {@code entity-link}. */
    Model entityLink(EntityRef entity) {
        return new Model()
                .with("id", entity.id())
                .with("type", entity.type())
                .with("tenant", entity.tenant().equals(EntityRef.DEFAULT_TENANT) ? "" : entity.tenant())
                .with("url", url("/entity", "tenant", entity.tenant(), "type", entity.type(), "id", entity.id()));
    }

    /** Returns the values of the template {@code payload}, or null if payloads are hidden. No other code reads them. */
    @Nullable
    Model payload(Event event) {
        if (!showPayloads) {
            return null;
        }
        String json = event.payload().json();
        String headers = new TreeMap<>(event.headers())
                .entrySet().stream()
                        .map(header -> header.getKey() + ": " + header.getValue())
                        .collect(Collectors.joining("\n"));
        return new Model()
                .with("preview", Formats.shortened(json, 40))
                .with("json", Formats.shortened(json, MAX_PAYLOAD_CHARS))
                .with("headers", Formats.shortened(headers, MAX_PAYLOAD_CHARS));
    }

    /** Returns the hidden fields that every form carries. */
    List<Model> tokenFields() {
        Model own = new Model().with("field", Csrf.FIELD).with("token", csrf.token());
        Console.HostCsrf host = request.hostCsrf();
        return host == null
                ? List.of(own)
                : List.of(own, new Model().with("field", host.parameterName()).with("token", host.token()));
    }
}
