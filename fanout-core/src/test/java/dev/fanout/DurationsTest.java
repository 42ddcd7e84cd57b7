// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Every duration of the declarations, at its odd values: taken or refused with a reason, and nothing else. */
class DurationsTest {

    private static final List<Duration> ODD = List.of(
            Duration.ofSeconds(Long.MIN_VALUE),
            Duration.ofNanos(-1),
            Duration.ZERO,
            Duration.ofNanos(1),
            Duration.ofDays(365),
            Duration.ofDays(36_500),
            Duration.ofNanos(Long.MAX_VALUE),
            Duration.ofDays(100_000_000),
            ChronoUnit.FOREVER.getDuration(),
            Duration.ofSeconds(Long.MAX_VALUE, 999_999_999));

    @Test
    void each_is_taken_or_refused_with_its_value() {
        all().forEach((name, use) -> {
            for (Duration odd : ODD) {
                Throwable refusal = catchThrowable(() -> use.apply(odd));
                if (refusal != null) {
                    assertThat(refusal)
                            .as(name + " " + odd)
                            .isInstanceOf(IllegalArgumentException.class)
                            .hasMessageContaining(odd.toString());
                }
            }
        });
    }

    @Test
    void null_is_named() {
        all().forEach((name, use) -> assertThatThrownBy(() -> use.apply(null))
                .as(name)
                .isInstanceOf(NullPointerException.class)
                .hasMessage(name));
    }

    @Test
    void for_ever_is_a_century_for_a_retention() {
        StreamSpec spec = StreamSpec.named("assets");
        assertThat(spec.retention(StreamSpec.LONGEST_RETENTION).retention()).isEqualTo(Duration.ofDays(36_500));
        assertThatThrownBy(() -> spec.retention(StreamSpec.LONGEST_RETENTION.plusNanos(1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("36500 days", "LONGEST_RETENTION");
    }

    private static Map<String, Function<Duration, Object>> all() {
        Map<String, Function<Duration, Object>> all = new LinkedHashMap<>();
        all.put("retention", StreamSpec.named("assets")::retention);
        all.put("delay", ChildSpec.named("search")::delay);
        all.put("after", Outcome::retry);
        Arrays.stream(Settings.class.getMethods())
                .filter(method -> Arrays.equals(method.getParameterTypes(), new Class<?>[] {Duration.class}))
                .forEach(method -> all.put(method.getName(), value -> set(method, value)));
        assertThat(all).hasSizeGreaterThan(13);
        return all;
    }

    private static Object set(Method method, Duration value) {
        try {
            return method.invoke(Settings.defaults(), value);
        } catch (InvocationTargetException refused) {
            throw (RuntimeException) refused.getCause();
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
