// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Turns a URL and libpq's environment variables into a data source. As in libpq, the variables supply what the URL
 * leaves out. The driver reads the password file and the service file.
 *
 * <p>A message MUST NOT quote any part of a URL: if the URL is malformed, any part can belong to the password.
 */
final class ConnectionSettings {

    private static final Pattern URL = Pattern.compile(
            "(jdbc:)?postgres(?:ql)?:(?://(?:([^/?]*)@)?([^/?]*)/?)?([^?]*)(?:\\?(.*))?", Pattern.DOTALL);
    private static final Pattern ADDRESS = Pattern.compile("(\\[[^]]*]|[^:]*)(?::(.*))?", Pattern.DOTALL);
    private static final String ENCODE =
            "Check the URL, and percent-encode any of @ / ? & % in the password, or set PGPASSWORD instead.";

    /** The driver's names for libpq's parameters, where they differ. */
    private static final Map<String, String> DRIVER_NAMES = Map.of(
            "application_name", "ApplicationName",
            "connect_timeout", "connectTimeout",
            "channel_binding", "channelBinding",
            "gssencmode", "gssEncMode",
            "sslnegotiation", "sslNegotiation",
            "target_session_attrs", "targetServerType");

    private static final Map<String, String> SERVER_TYPES = Map.of(
            "read-write",
            "primary",
            "read-only",
            "secondary",
            "standby",
            "secondary",
            "prefer-standby",
            "preferSecondary");

    private static final Map<String, String> TARGET_VARIABLES =
            Map.of("PGHOST", "host", "PGPORT", "port", "PGDATABASE", "dbname", "PGUSER", "user");

    private static final Map<String, String> OTHER_VARIABLES = Map.ofEntries(
            Map.entry("PGPASSWORD", "password"),
            Map.entry("PGOPTIONS", "options"),
            Map.entry("PGAPPNAME", "application_name"),
            Map.entry("PGCONNECT_TIMEOUT", "connect_timeout"),
            Map.entry("PGCHANNELBINDING", "channel_binding"),
            Map.entry("PGGSSENCMODE", "gssencmode"),
            Map.entry("PGSSLMODE", "sslmode"),
            Map.entry("PGSSLNEGOTIATION", "sslnegotiation"),
            Map.entry("PGSSLCERT", "sslcert"),
            Map.entry("PGSSLKEY", "sslkey"),
            Map.entry("PGSSLROOTCERT", "sslrootcert"),
            Map.entry("PGTARGETSESSIONATTRS", "target_session_attrs"));

    private final Map<String, String> settings = new HashMap<>();

    private ConnectionSettings() {}

    /** Resolves the settings without connecting. */
    static PGSimpleDataSource resolve(@Nullable String option, Map<String, String> environment) {
        ConnectionSettings resolved = new ConnectionSettings();
        String url = option != null ? option : environment.getOrDefault("DATABASE_URL", "");
        // An empty --url is usually an unset shell variable, and must not select another database.
        if (option != null || !url.isEmpty()) {
            resolved.readUrl(url.strip(), option != null ? "--url" : "DATABASE_URL");
        } else {
            resolved.putIfAbsent("service", environment.get("PGSERVICE"));
        }
        if (!resolved.settings.containsKey("service")) {
            TARGET_VARIABLES.forEach((variable, name) -> resolved.putIfAbsent(name, environment.get(variable)));
            resolved.putIfAbsent("host", environment.get("PGHOSTADDR"));
        }
        if (url.isEmpty() && resolved.settings.isEmpty()) {
            throw CommandFailure.usage(
                    "no database is given", "Pass --url, or set DATABASE_URL, or set PGHOST, PGDATABASE and PGUSER.");
        }
        OTHER_VARIABLES.forEach((variable, name) -> resolved.putIfAbsent(name, environment.get(variable)));
        return resolved.dataSource();
    }

    private void putIfAbsent(String name, @Nullable String value) {
        if (value != null && !value.isEmpty()) {
            settings.putIfAbsent(DRIVER_NAMES.getOrDefault(name, name), value);
        }
    }

    private void readUrl(String url, String source) {
        Matcher parts = URL.matcher(url);
        if (!parts.matches() || (parts.group(1) == null && parts.group(3) == null)) {
            throw CommandFailure.usage(
                    source + " is not a PostgreSQL URL",
                    "Start it with postgres:// or postgresql:// or jdbc:postgresql:// .");
        }
        boolean jdbc = parts.group(1) != null;
        if (parts.group(4).contains("@")) {
            throw CommandFailure.usage(source + " has an @ after the host", ENCODE);
        }
        if (parts.group(5) != null) {
            readParameters(parts.group(5), jdbc, source);
        }
        if (parts.group(2) != null) {
            String[] login = parts.group(2).split(":", 2);
            putIfAbsent("user", decode(login[0], false));
            putIfAbsent("password", login.length == 2 ? decode(login[1], false) : null);
        }
        if (parts.group(3) != null) {
            readAddresses(parts.group(3));
        }
        putIfAbsent("dbname", decode(parts.group(4), jdbc));
    }

    private void readParameters(String query, boolean jdbc, String source) {
        String[] parameters = query.split("&", -1);
        for (int i = 0; i < parameters.length; i++) {
            String[] pair = parameters[i].split("=", 2);
            boolean known = TARGET_VARIABLES.containsValue(pair[0])
                    || PGProperty.forName(DRIVER_NAMES.getOrDefault(pair[0], pair[0])) != null;
            if (known) {
                putIfAbsent(pair[0], pair.length == 2 ? decode(pair[1], jdbc) : "true");
            } else if (!parameters[i].isEmpty() && (!jdbc || parameters[i].contains("@"))) {
                // The driver ignores the unknown parameters of a JDBC URL, and libpq refuses them.
                throw CommandFailure.usage("parameter " + (i + 1) + " of " + source + " is not supported", ENCODE);
            }
        }
    }

    private void readAddresses(String addresses) {
        StringJoiner hosts = new StringJoiner(",");
        StringJoiner ports = new StringJoiner(",");
        for (String address : addresses.split(",", -1)) {
            Matcher parts = ADDRESS.matcher(address);
            if (parts.matches()) {
                hosts.add(decode(parts.group(1), false));
                ports.add(parts.group(2) == null ? "" : parts.group(2));
            }
        }
        putIfAbsent("host", hosts.toString());
        putIfAbsent("port", ports.toString().matches(",*") ? null : ports.toString());
    }

    private static String decode(String text, boolean plusIsSpace) {
        try {
            return URLDecoder.decode(plusIsSpace ? text : text.replace("+", "%2B"), UTF_8);
        } catch (IllegalArgumentException quotesTheText) {
            throw CommandFailure.usage("the URL has a % that is not followed by two hexadecimal digits", ENCODE);
        }
    }

    private PGSimpleDataSource dataSource() {
        boolean service = settings.containsKey("service");
        String addresses = service && !settings.containsKey("host") ? "" : "//" + addresses() + "/";
        if (!service) {
            putIfAbsent("user", System.getProperty("user.name"));
            putIfAbsent("dbname", settings.get("user"));
        }
        putIfAbsent("ApplicationName", "fanout-cli");
        putIfAbsent("connectTimeout", "5");
        putIfAbsent("loginTimeout", settings.get("connectTimeout"));
        putIfAbsent("socketTimeout", "60");
        // Server-side prepared statements fail behind a transaction pooler.
        putIfAbsent("prepareThreshold", "0");
        putIfAbsent("targetServerType", addresses.contains(",") ? "primary" : null);
        settings.computeIfPresent("targetServerType", (name, type) -> SERVER_TYPES.getOrDefault(type, type));

        StringJoiner url = new StringJoiner(
                "&",
                "jdbc:postgresql:" + addresses + URLEncoder.encode(settings.getOrDefault("dbname", ""), UTF_8) + "?",
                "");
        settings.forEach((name, value) -> {
            if (!List.of("host", "port", "dbname", "password", "sslpassword").contains(name)) {
                url.add(name + "=" + URLEncoder.encode(value, UTF_8));
            }
        });
        PGSimpleDataSource source = new PGSimpleDataSource();
        try {
            source.setUrl(url.toString());
            for (String secret : List.of("password", "sslpassword")) {
                if (settings.containsKey(secret)) {
                    source.setProperty(secret, settings.get(secret));
                }
            }
        } catch (IllegalArgumentException | SQLException quotesTheUrl) {
            throw CommandFailure.usage(
                    "the driver rejects the connection settings",
                    service ? "Check that the service file defines the service." : ENCODE);
        }
        return source;
    }

    private String addresses() {
        String[] hosts = settings.getOrDefault("host", "localhost").split(",", -1);
        String[] ports = settings.getOrDefault("port", "").split(",", -1);
        if (ports.length != 1 && ports.length != hosts.length) {
            throw CommandFailure.usage("the numbers of hosts and ports differ", "Give one port, or one for each host.");
        }
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < hosts.length; i++) {
            addresses.add(host(hosts[i]) + ":" + port(ports[ports.length == 1 ? 0 : i]));
        }
        return String.join(",", addresses);
    }

    private static String host(String host) {
        if (host.startsWith("/") || host.startsWith("@")) {
            throw CommandFailure.usage(
                    "the host is a Unix socket, and the JDBC driver connects only by TCP",
                    "Give a host name, such as PGHOST=localhost.");
        }
        if (host.matches("\\[?[0-9a-fA-F.]*(:[0-9a-fA-F.]*){2,}(%[\\w.-]+)?]?")) {
            return "[" + host.replace("[", "").replace("]", "") + "]";
        }
        if (!host.matches("[\\p{L}\\p{N}._-]+")) {
            throw CommandFailure.usage("the host is not a valid name or address", ENCODE);
        }
        return host;
    }

    private static int port(String port) {
        int number = port.isEmpty() ? 5432 : port.matches("\\d{1,5}") ? Integer.parseInt(port) : 0;
        if (number < 1 || number > 65_535) {
            throw CommandFailure.usage("the port is not a number from 1 to 65535", ENCODE);
        }
        return number;
    }
}
