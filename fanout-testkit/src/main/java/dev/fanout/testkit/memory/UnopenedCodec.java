// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import org.jspecify.annotations.Nullable;

/** The placeholder codec until a declaration provides one. Documents are available only as text. */
enum UnopenedCodec implements Codec {
    INSTANCE;

    @Override
    public String encode(@Nullable Object value) {
        throw none();
    }

    @Override
    public <P> @Nullable P decode(String json, Class<P> type) {
        throw none();
    }

    @Override
    public void check(String json) {
        throw none();
    }

    private static CodecException none() {
        return new CodecException("no codec is available until the store is opened; read json() instead", null);
    }
}
