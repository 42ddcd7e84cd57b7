// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Codec;
import dev.fanout.Settings;

/** The codec and settings that a node declared when it opened its store. */
final class StoreConfig {

    private volatile Codec codec = UnopenedCodec.INSTANCE;
    private volatile Settings settings = Settings.defaults();

    void with(Codec newCodec, Settings newSettings) {
        codec = newCodec;
        settings = newSettings;
    }

    Codec codec() {
        return codec;
    }

    Settings settings() {
        return settings;
    }
}
