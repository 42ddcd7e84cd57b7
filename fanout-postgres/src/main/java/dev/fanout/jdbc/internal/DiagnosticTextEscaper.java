// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.nio.charset.Charset;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.postgresql.PGConnection;

/** Makes diagnostic text storable in a database of any encoding, so that recording a failure cannot itself fail. */
final class DiagnosticTextEscaper {

    /** Encodings on which Java and PostgreSQL agree for every character. All others are treated as ASCII. */
    private static final Map<String, String> CHARSETS = Map.of(
            "LATIN1", "ISO-8859-1",
            "LATIN2", "ISO-8859-2",
            "LATIN9", "ISO-8859-15",
            "WIN1250", "windows-1250",
            "WIN1251", "windows-1251",
            "WIN1252", "windows-1252");

    private DiagnosticTextEscaper() {}

    /** Replaces each character that the database's encoding lacks with its code point, such as {@code <U+20AC>}. */
    static String escape(String text, Connection connection) throws SQLException {
        String encoding = connection.isWrapperFor(PGConnection.class)
                ? connection.unwrap(PGConnection.class).getParameterStatus("server_encoding")
                : null;
        // SQL_ASCII stores the client's bytes without conversion.
        if ("UTF8".equals(encoding) || "SQL_ASCII".equals(encoding)) {
            return text;
        }
        String name = CHARSETS.get(Objects.requireNonNullElse(encoding, ""));
        CharsetEncoder encoder = (name == null ? StandardCharsets.US_ASCII : Charset.forName(name)).newEncoder();
        StringBuilder escaped = new StringBuilder();
        text.codePoints().forEach(point -> {
            String character = Character.toString(point);
            escaped.append(encoder.canEncode(character) ? character : String.format(Locale.ROOT, "<U+%04X>", point));
        });
        return escaped.toString();
    }
}
