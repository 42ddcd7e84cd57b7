// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A string, an integer or an array of strings in a parsed query, which stores it as the bytes of the server's memory. */
record Constant(String sql, SqlType type) {

    private static final int HEADER = 4;
    private static final int ARRAY_LENGTH_OFFSET = 16;
    private static final int ARRAY_DATA_OFFSET = 24;

    /** Returns null for SQL's null and for a value of another type. */
    static @Nullable Constant read(Catalog catalog, QueryTree node) {
        if (node.flag("constisnull")) {
            return null;
        }
        SqlType type = catalog.type(node.oid("consttype"));
        ByteBuffer bytes = bytes(node).order(catalog.server().byteOrder());
        if (type.isInteger()) {
            long value = bytes.limit() == Long.BYTES ? bytes.getLong(0) : bytes.getInt(0);
            return new Constant(
                    type.is("integer") && (int) value >= 0
                            ? Long.toString(value)
                            : "'" + (type.is("bigint") ? value : (int) value) + "'::" + type.name(),
                    type);
        }
        if (type.is("unknown")) {
            return new Constant(literal(catalog, bytes, 0, bytes.limit() - 1), SqlType.TEXT);
        }
        if (type.isText() && size(bytes, 0) == bytes.limit()) {
            return new Constant(literal(catalog, bytes, HEADER, bytes.limit()), SqlType.TEXT);
        }
        boolean flatArray = type.is("text[]")
                && size(bytes, 0) == bytes.limit()
                && bytes.getInt(HEADER) == 1
                && bytes.getInt(2 * HEADER) == 0;
        return flatArray ? new Constant(array(catalog, bytes), type) : null;
    }

    boolean isPositive() {
        return sql.matches("[1-9]\\d*");
    }

    private static String array(Catalog catalog, ByteBuffer bytes) {
        List<String> elements = new ArrayList<>();
        int start = ARRAY_DATA_OFFSET;
        while (elements.size() < bytes.getInt(ARRAY_LENGTH_OFFSET)) {
            int end = start + size(bytes, start);
            elements.add(literal(catalog, bytes, start + HEADER, end));
            start = (end + HEADER - 1) / HEADER * HEADER;
        }
        return "array[" + String.join(", ", elements) + "]";
    }

    /** Parses the form {@code 4 [ 1 0 0 0 ]}. */
    private static ByteBuffer bytes(QueryTree node) {
        String[] words = node.text("constvalue").split(" ", -1);
        ByteBuffer bytes = ByteBuffer.allocate(words.length - 3);
        for (int i = 0; i < bytes.limit(); i++) {
            bytes.put(i, (byte) Integer.parseInt(words[i + 2]));
        }
        return bytes;
    }

    /** Reads the header of a variable-length value. */
    private static int size(ByteBuffer bytes, int start) {
        return bytes.order().equals(ByteOrder.LITTLE_ENDIAN) ? bytes.getInt(start) >>> 2 : bytes.getInt(start);
    }

    private static String literal(Catalog catalog, ByteBuffer bytes, int start, int end) {
        byte[] text = new byte[end - start];
        bytes.get(start, text);
        return catalog.literal(text) + "::text";
    }
}
