// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.InputStream;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Produces the literal of a {@code text[]} in UTF-8, one element at a time. For an ordinary array parameter the driver
 * builds the whole literal in memory, which takes four to eight times the size of the elements.
 *
 * @param <V> the rows that the elements are taken from
 */
final class TextArrayStream<V> extends InputStream {

    private final List<V> rows;
    private final Function<V, @Nullable String> column;
    private byte[] element = {};
    private int position;
    private int nextRow;

    /** There must be at least one row. */
    TextArrayStream(List<V> rows, Function<V, @Nullable String> column) {
        this.rows = rows;
        this.column = column;
    }

    /** Returns the total number of bytes. Given no length, the driver would copy the stream to a temporary file. */
    long length() {
        long length = 0;
        for (int row = 0; row < rows.size(); row++) {
            length += encode(row).length;
        }
        return length;
    }

    private byte[] encode(int row) {
        String text = column.apply(rows.get(row));
        // The driver's PgArray.escapeArrayElement copies single characters, which is slower for a payload.
        String quoted = text == null ? "NULL" : '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
        return ((row == 0 ? "{" : "") + quoted + (row == rows.size() - 1 ? "}" : ",")).getBytes(UTF_8);
    }

    private boolean hasMore() {
        if (position == element.length && nextRow < rows.size()) {
            element = encode(nextRow++);
            position = 0;
        }
        return position < element.length;
    }

    @Override
    public int read() {
        return hasMore() ? element[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        int copied = 0;
        while (copied < length && hasMore()) {
            int count = Math.min(length - copied, element.length - position);
            System.arraycopy(element, position, target, offset + copied, count);
            position += count;
            copied += count;
        }
        return copied == 0 && length > 0 ? -1 : copied;
    }
}
