// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal.engine;

import dev.fanout.StreamSpec;
import dev.fanout.spi.Layout;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lets other modules add to a {@code FanoutBuilder} without a public method there. */
public final class BuilderAccess {

    private static volatile @Nullable Function<Object, Declarations> declarations;

    private BuilderAccess() {}

    /** The internal side of a builder. */
    public interface Declarations {

        /** {@return the mutable periodic work, by child name} */
        Map<String, PeriodicWork> periodicWork();

        /** Adds a step that runs when the engine is built, before the declarations are validated. */
        void beforeBuild(Completion completion);

        /** Sets the application's handlers. */
        void handlers(HandlerDeclarations handlers);
    }

    /** Adds declarations that depend on all the others. */
    public interface Completion {

        /**
         * Completes the declarations. May also call the builder.
         *
         * @param streams the mutable streams, by name
         * @param stored reads the stored layout, which is empty before the schema exists; throws a {@code FanoutException}
         */
        void complete(Map<String, StreamSpec> streams, Supplier<Optional<Layout>> stored);
    }

    /** Sets how to reach a builder's declarations. {@code FanoutBuilder} calls this when its class is initialized. */
    public static void install(Function<Object, Declarations> accessor) {
        declarations = accessor;
    }

    /** Declares the periodic work of a child in a {@code FanoutBuilder}. */
    public static void declare(Object builder, String child, PeriodicWork work) {
        Objects.requireNonNull(declarations).apply(builder).periodicWork().put(child, work);
    }

    /** Adds a last step to a {@code FanoutBuilder}. */
    public static void beforeBuild(Object builder, Completion completion) {
        Objects.requireNonNull(declarations).apply(builder).beforeBuild(completion);
    }

    /** Sets the handlers of a {@code FanoutBuilder}. */
    public static void handlers(Object builder, HandlerDeclarations handlers) {
        Objects.requireNonNull(declarations).apply(builder).handlers(handlers);
    }
}
