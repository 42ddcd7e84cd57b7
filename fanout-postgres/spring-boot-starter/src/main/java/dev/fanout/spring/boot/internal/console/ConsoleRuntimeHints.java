// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.console;

import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;

/** Registers the console's templates and assets for native images. */
public final class ConsoleRuntimeHints implements RuntimeHintsRegistrar {

    ConsoleRuntimeHints() {}

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
        hints.resources()
                .registerPattern("dev/fanout/console/**")
                .registerPattern("META-INF/resources/webjars/uplot/**");
    }
}
