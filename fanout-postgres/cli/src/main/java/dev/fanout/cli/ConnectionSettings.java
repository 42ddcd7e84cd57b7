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
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * Turns a URL and libpq's environment variables into a data source. As in libpq, the URL precedes the service
 * file, which precedes the variables. The driver reads the password file.
 *
 * <p>A message MUST NOT quote any part of a URL: if the URL is malformed, any part can belong to the password. The
 * exception is the name of a parameter that no password can have run into.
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
            "keepalives", "tcpKeepAlive",
            "krbsrvname", "kerberosServerName",
            "gssencmode", "gssEncMode",
            "sslnegotiation", "sslNegotiation",
            "target_session_attrs", "targetServerType");

    /** Parameters of libpq and of hosting providers' URLs that affect neither the target nor the security of a connection. */
    private static final Set<String> IGNORED = Set.of(
            "client_encoding",
            "fallback_application_name",
            "keepalives_idle",
            "keepalives_interval",
            "keepalives_count",
            "tcp_user_timeout",
            "sslcompression",
            "sslsni",
            "load_balance_hosts",
            "pgbouncer",
            "connection_limit",
            "pool_timeout",
            "supa");

    /** Seconds for a login. A busy machine needs many for the JVM's first TLS handshake and password hash. */
    private static final int LOGIN_SECONDS = 60;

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
            String source = option != null ? "--url" : "DATABASE_URL";
            CommandFailure.requireDecoded(source, url);
            resolved.readUrl(url.strip(), source);
        }
        resolved.readVariable("PGSERVICE", "service", environment);
        String service = resolved.settings.remove("service");
        if (service != null) {
            resolved.readService(ServiceFile.read(service, environment));
        }
        TARGET_VARIABLES.forEach((variable, name) -> resolved.readVariable(variable, name, environment));
        resolved.readVariable("PGHOSTADDR", "hostaddr", environment);
        if (url.isEmpty() && resolved.settings.isEmpty()) {
            throw CommandFailure.usage(
                    "no database is given", "Pass --url, or set DATABASE_URL, or set PGHOST, PGDATABASE and PGUSER.");
        }
        OTHER_VARIABLES.forEach((variable, name) -> resolved.readVariable(variable, name, environment));
        if (!resolved.settings.containsKey("password")) {
            CommandFailure.requireDecoded("PGPASSFILE", environment.get("PGPASSFILE"));
        }
        return resolved.dataSource();
    }

    /** Ignores a variable that the URL or the service overrides, even if the JVM could not decode it. */
    private void readVariable(String variable, String name, Map<String, String> environment) {
        if (!settings.containsKey(DRIVER_NAMES.getOrDefault(name, name))) {
            CommandFailure.requireDecoded(variable, environment.get(variable));
            putIfAbsent(name, environment.get(variable));
        }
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
            if (isKnown(pair[0])) {
                putIfAbsent(pair[0], pair.length == 2 ? decode(pair[1], jdbc) : "true");
            } else if (!parameters[i].isEmpty() && (!jdbc || parameters[i].contains("@"))) {
                // The driver ignores the unknown parameters of a JDBC URL, and libpq refuses them.
                boolean mayBePassword = query.contains("@")
                        || settings.containsKey("password")
                        || settings.containsKey("sslpassword")
                        || pair.length < 2
                        || !pair[0].matches("[A-Za-z_-]+");
                throw mayBePassword
                        ? CommandFailure.usage("parameter " + (i + 1) + " of " + source + " is not supported", ENCODE)
                        : unsupported(pair[0], source);
            }
        }
    }

    private void readService(Map<String, String> parameters) {
        parameters.forEach((name, value) -> {
            if (!isKnown(name) || name.equals("service")) {
                throw unsupported(name, "the service");
            }
            putIfAbsent(name, value);
        });
    }

    private static boolean isKnown(String name) {
        return TARGET_VARIABLES.containsValue(name)
                || name.equals("hostaddr")
                || IGNORED.contains(name)
                || PGProperty.forName(DRIVER_NAMES.getOrDefault(name, name)) != null;
    }

    private static CommandFailure unsupported(String name, String source) {
        return CommandFailure.usage(
                "parameter " + name + " of " + source + " is not supported",
                name.equals("schema") ? "Remove it, and pass --schema." : "Check its spelling, or remove it.");
    }

    /** As in libpq, the system's authorities require full verification, because they certify anyone's host. */
    private void configureTls() {
        if (!settings.getOrDefault("sslmode", "prefer")
                .matches("(?i)disable|allow|prefer|require|verify-ca|verify-full")) {
            throw CommandFailure.usage(
                    "sslmode has an unknown value", "Use disable, allow, prefer, require, verify-ca or verify-full.");
        }
        if (settings.remove("sslrootcert", "system")) {
            putIfAbsent("sslmode", "verify-full");
            if (!"verify-full".equals(settings.get("sslmode"))) {
                throw CommandFailure.usage(
                        "sslrootcert=system needs sslmode=verify-full", "Set that sslmode, or none.");
            }
            putIfAbsent("sslfactory", "org.postgresql.ssl.DefaultJavaSSLFactory");
        }
    }

    /** The driver has one name for both the address and the certificate check. */
    private void useHostAddress() {
        String address = settings.remove("hostaddr");
        if (address == null) {
            return;
        }
        if (settings.containsKey("host") && "verify-full".equals(settings.get("sslmode"))) {
            throw CommandFailure.usage(
                    "hostaddr cannot be used with a host and sslmode=verify-full", "Remove hostaddr or PGHOSTADDR.");
        }
        settings.put("host", address);
    }

    private void setTimeouts() {
        String given = settings.get("connectTimeout");
        if (given != null && !given.matches("\\d{1,6}")) {
            throw CommandFailure.usage("connect_timeout is not a number of seconds", "Give 0 for no limit, or more.");
        }
        int hosts = settings.getOrDefault("host", "").split(",", -1).length;
        // connect_timeout applies to each host, and the driver's login timeout to all together.
        putIfAbsent("loginTimeout", String.valueOf(given == null ? LOGIN_SECONDS : Long.parseLong(given) * hosts));
        putIfAbsent("connectTimeout", "10");
        putIfAbsent("sslResponseTimeout", String.valueOf(LOGIN_SECONDS * 1000));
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
        settings.keySet().removeAll(IGNORED);
        settings.computeIfPresent("tcpKeepAlive", (name, on) -> String.valueOf(!on.matches("0|false")));
        configureTls();
        useHostAddress();
        setTimeouts();
        String addresses = "//" + addresses() + "/";
        putIfAbsent("user", System.getProperty("user.name"));
        putIfAbsent("dbname", settings.get("user"));
        putIfAbsent("ApplicationName", "fanout-cli");
        putIfAbsent("socketTimeout", "60");
        // Server-side prepared statements fail behind a transaction pooler.
        putIfAbsent("prepareThreshold", "0");
        putIfAbsent("targetServerType", addresses.contains(",") ? "primary" : null);
        // The driver's hosts share one timeout, so in a fixed order a silent first host would hide the others.
        putIfAbsent(
                "loadBalanceHosts",
                addresses.contains(",") && "primary".equals(settings.get("targetServerType")) ? "true" : null);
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
            throw CommandFailure.usage("the driver rejects the connection settings", ENCODE);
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
