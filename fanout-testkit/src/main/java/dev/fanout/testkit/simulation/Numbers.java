// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Codec;
import org.jspecify.annotations.Nullable;

/** All payloads and states of a simulation are whole numbers, and it makes too many engines to build a JSON mapper for each. */
final class Numbers implements Codec {

    @Override
    public String encode(@Nullable Object value) {
        String json = String.valueOf(value);
        check(json);
        return json;
    }

    @Override
    public <P> P decode(String json, Class<P> type) {
        return type.cast(Integer.valueOf(json));
    }

    @Override
    public void check(String json) {
        decode(json, Integer.class);
    }
}
