// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.Codec;
import org.jspecify.annotations.Nullable;

/** Keeps the doctor independent of Jackson, which an application with its own codec may exclude. */
public final class UnusedCodec implements Codec {

    @Override
    public String encode(@Nullable Object value) {
        throw new UnsupportedOperationException("the doctor encodes no payloads");
    }

    @Override
    public <P> @Nullable P decode(String json, Class<P> type) {
        throw new UnsupportedOperationException("the doctor decodes no payloads");
    }

    @Override
    public void check(String json) {
        throw new UnsupportedOperationException("the doctor checks no payloads");
    }
}
