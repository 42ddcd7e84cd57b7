// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Encodes and decodes append tokens. A token holds the ids of the first and last event as well as their versions,
 * because the versions of a rolled-back append are reused.
 */
final class Tokens {

    /** The format version, in the first byte. A token with another version is treated as malformed. */
    private static final int FORMAT_VERSION = 1;

    /** The maximum token length: far above any valid token, and cheap to decode from an untrusted client. */
    private static final int MAX_LENGTH = 8_192;

    /** The maximum version span, because each event in it may have to be read. A wider token selects the primary. */
    private static final int MAX_VERSION_SPAN = 1_000;

    private Tokens() {}

    static String of(Appended appended) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        EntityRef entity = appended.entity();
        List<Appended.Id> ends = Stream.of(appended.events().getFirst(), appended.last())
                .distinct()
                .toList();
        try {
            out.writeByte(FORMAT_VERSION);
            out.writeBoolean(ends.size() > 1);
            for (Appended.Id end : ends) {
                out.writeLong(end.event().getMostSignificantBits());
                out.writeLong(end.event().getLeastSignificantBits());
                writeNumber(out, end.version());
            }
            out.writeUTF(entity.tenant().equals(EntityRef.DEFAULT_TENANT) ? "" : entity.tenant());
            out.writeUTF(entity.type());
            out.writeUTF(entity.id());
            // The count keeps a truncated token from decoding as an append to fewer streams.
            writeNumber(out, appended.streams().size());
            for (String stream : appended.streams().stream().sorted().toList()) {
                out.writeUTF(stream);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("writing to a byte array failed", e);
        }
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
    }

    /** Decodes untrusted input; returns empty if it is not a valid token. */
    static Optional<Appended> read(String token) {
        if (token.length() > MAX_LENGTH) {
            return Optional.empty();
        }
        try (DataInputStream in = new DataInputStream(
                new ByteArrayInputStream(Base64.getUrlDecoder().decode(token)))) {
            return in.readByte() == FORMAT_VERSION ? Optional.of(appended(in)) : Optional.empty();
        } catch (IOException | IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    private static Appended appended(DataInputStream in) throws IOException {
        List<Appended.Id> ends = in.readBoolean() ? List.of(id(in), id(in)) : List.of(id(in));
        if (Long.compareUnsigned(ends.getLast().version() - ends.getFirst().version(), MAX_VERSION_SPAN) > 0) {
            throw new IOException("too many events");
        }
        String tenant = in.readUTF();
        EntityRef entity =
                new EntityRef(tenant.isEmpty() ? EntityRef.DEFAULT_TENANT : tenant, in.readUTF(), in.readUTF());
        Set<String> streams = new LinkedHashSet<>();
        for (long left = readNumber(in); left > 0; left--) {
            streams.add(in.readUTF());
        }
        return new Appended(entity, ends, streams, false);
    }

    private static Appended.Id id(DataInputStream in) throws IOException {
        return new Appended.Id(new UUID(in.readLong(), in.readLong()), readNumber(in));
    }

    /** Writes a varint: seven bits per byte, least significant first. */
    private static void writeNumber(DataOutputStream out, long number) throws IOException {
        long left = number;
        for (; left > 0x7f; left >>>= 7) {
            out.writeByte((int) ((left & 0x7f) | 0x80));
        }
        out.writeByte((int) left);
    }

    private static long readNumber(DataInputStream in) throws IOException {
        long number = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int next = in.readByte();
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return number;
            }
        }
        throw new IOException("unterminated varint");
    }
}
