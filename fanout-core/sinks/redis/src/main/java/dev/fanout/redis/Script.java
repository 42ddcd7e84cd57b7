// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import redis.clients.jedis.AbstractPipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.UnifiedJedis;

/** A Lua script that accesses one key. */
final class Script {

    private final byte[] source;
    private final byte[] sha;

    Script(String text) {
        this.source = bytes(text);
        try {
            this.sha = bytes(
                    HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(source)));
        } catch (NoSuchAlgorithmException required) {
            throw new IllegalStateException("Redis identifies scripts by SHA-1, which this JVM lacks", required);
        }
    }

    /** Prepares a call. The first argument is the key. */
    Call call(byte[]... arguments) {
        return new Call(arguments);
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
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

        /** Adds the call to a pipeline. It fails if the server has not loaded the script. */
        Response<Object> addTo(AbstractPipeline pipeline) {
            return pipeline.evalsha(sha, 1, arguments);
        }

        /** Runs the call, and loads the script. */
        Object run(UnifiedJedis jedis) {
            return jedis.eval(source, 1, arguments);
        }
    }
}
