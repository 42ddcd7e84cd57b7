// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Modifier;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@code .ci/check-ignored-results} checks that Error Prone recognizes the annotation. */
class CheckReturnValueTest {

    private static final List<Class<?>> IMMUTABLE = List.of(
            Append.class,
            Audit.class,
            ChildSpec.class,
            ConsumerSpec.class,
            Event.class,
            Filter.class,
            Filter.Where.class,
            InstanceSpec.class,
            LagLimits.class,
            Settings.class,
            StreamSpec.class,
            Upcaster.class,
            ValueSearch.class);

    @Test
    void every_method_that_returns_a_copy_is_annotated() {
        for (Class<?> type : IMMUTABLE) {
            assertThat(type.getMethods())
                    .filteredOn(method -> !Modifier.isStatic(method.getModifiers())
                            && IMMUTABLE.contains(method.getReturnType())
                            && method.getReturnType().isNestmateOf(type))
                    .isNotEmpty()
                    .allMatch(method -> method.isAnnotationPresent(CheckReturnValue.class));
        }
    }
}
