// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Codec;
import org.jspecify.annotations.Nullable;

/**
 * A codec for integers, the only payloads and states in a simulation. Avoids building a JSON mapper for each of the
 * many engines.
 */
final class IntegerCodec implements Codec {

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
        if (!json.equals("null")) { // the payload of a tombstone
            decode(json, Integer.class);
        }
    }
}
