// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.AbstractPipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.UnifiedJedis;

/** A Lua script that accesses the keys of one cluster slot. */
final class Script {

    private final byte[] source;
    private final byte[] sha;

    private final int keys;

    Script(String text) {
        this(1, text);
    }

    Script(int keys, String text) {
        this.keys = keys;
        this.source = bytes(text);
        try {
            this.sha = bytes(
                    HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(source)));
        } catch (NoSuchAlgorithmException required) {
            throw new IllegalStateException("Redis identifies scripts by SHA-1, which this JVM lacks", required);
        }
    }

    /** Prepares a call. The keys are the first arguments. */
    Call call(byte[]... arguments) {
        return new Call(arguments);
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    /** Returns the text of a reply, or null if it is not a string. */
    static @Nullable String text(@Nullable Object reply) {
        return reply instanceof byte[] content ? new String(content, UTF_8) : null;
    }

    /** A call of the script. */
    final class Call {

        private final byte[][] arguments;

        private Call(byte[][] arguments) {
            this.arguments = arguments;
        }

        byte[] key() {
            return arguments[0];
        }

        /** Returns the bytes of all arguments. */
        int size() {
            int size = 0;
            for (byte[] argument : arguments) {
                size += argument.length;
            }
            return size;
        }

        /** Adds the call to a pipeline. It fails if the server has not loaded the script. */
        Response<Object> addTo(AbstractPipeline pipeline) {
            return pipeline.evalsha(sha, keys, arguments);
        }

        /** Runs the call, and loads the script. */
        Object run(UnifiedJedis jedis) {
            return jedis.eval(source, keys, arguments);
        }
    }
}
