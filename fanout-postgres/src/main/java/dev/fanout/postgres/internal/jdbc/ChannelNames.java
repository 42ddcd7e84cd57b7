// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Derives notification channel names and wake lock keys. All processes that use the same database and schema get the
 * same values, and other processes get different ones.
 *
 * <p>The hash is the first eight bytes, big-endian, of the SHA-256 of database, schema and subject in UTF-8, separated
 * by NUL bytes (no name contains one). Changing it breaks the protocol: a relay of the old release would miss
 * notifications from the new one.
 *
 * @param database the result of {@code current_database()}; the name in a URL may be a pooler's alias
 * @param schema the store's schema
 */
public record ChannelNames(String database, SchemaName schema) {

    /** Returns the key of the advisory lock that a lane's relay holds while it is awake. */
    public long wakeLockKey(int lane) {
        return hash("lane/" + lane);
    }

    /** Returns the channel on which appends wake a lane's sleeping relay. */
    public String appended(int lane) {
        return channel("appended", wakeLockKey(lane));
    }

    /** Returns the channel on which triggers announce changes of documents. The payload is the definition's name. */
    public String changed() {
        return channel("changed", wakeLockKey(0));
    }

    /** Returns the channel on which relays announce new log records to other nodes. */
    public String published() {
        return channel("published", hash("published"));
    }

    /** Returns the channel on which nodes announce released leases and topology changes. */
    public String released() {
        return channel("released", hash("released"));
    }

    /** Returns the channel that notifies partition owners of requests, such as requeueing parked events. */
    public String requests() {
        return channel("asked", hash("asked"));
    }

    /** Returns the channel on which {@code awaitApplied} callers notify a child's owners. */
    public String awaitRequests() {
        return channel("called", hash("called"));
    }

    /** Returns the channel on which owners reply to {@code awaitApplied} callers. */
    public String awaitReplies() {
        return channel("answered", hash("answered"));
    }

    private static String channel(String subject, long hash) {
        return "fanout_" + subject + "_" + HexFormat.of().toHexDigits(hash);
    }

    private long hash(String subject) {
        String all = database + '\0' + schema.value() + '\0' + subject;
        return ByteBuffer.wrap(sha256().digest(all.getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }
}
