// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Codec;
import org.jspecify.annotations.Nullable;

/** Loads the default codec on first use. Most commands never need Jackson's mapper, which is slow to start. */
final class LazyCodec implements Codec {

    private static final class Holder {
        static final Codec CODEC = Codec.defaultCodec();
    }

    @Override
    public String encode(@Nullable Object value) {
        return Holder.CODEC.encode(value);
    }

    @Override
    public <P> @Nullable P decode(String json, Class<P> type) {
        return Holder.CODEC.decode(json, type);
    }

    @Override
    public void check(String json) {
        Holder.CODEC.check(json);
    }
}
