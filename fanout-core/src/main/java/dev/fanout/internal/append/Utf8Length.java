// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

/** Measures UTF-8 length without encoding. */
public final class Utf8Length {

    private Utf8Length() {}

    /** Returns the number of UTF-8 bytes of well-formed text. */
    public static long length(String text) {
        long bytes = text.length();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c >= 0x80) {
                // a surrogate pair is two chars and four bytes: two for each half
                bytes += c < 0x800 || Character.isSurrogate(c) ? 1 : 2;
            }
        }
        return bytes;
    }
}
