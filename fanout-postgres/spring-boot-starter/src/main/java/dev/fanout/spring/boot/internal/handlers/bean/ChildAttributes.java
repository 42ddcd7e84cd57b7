// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.ChildSpec;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/**
 * Parses the attributes of a handler, a projection or a consumer into the declaration of a child. Each method takes the
 * attribute of its name, resolves its placeholders, and names it in a refusal. Immutable.
 *
 * @param subject what a warning names as the attributes' owner
 * @param child the declaration so far
 */
public record ChildAttributes(DeclaredBean bean, String subject, ChildSpec<Connection> child) {

    public static ChildAttributes named(DeclaredBean bean, String subject, String attribute, String name) {
        return new ChildAttributes(bean, subject, bean.attribute(attribute, name, ChildSpec::named));
    }

    public ChildAttributes renamedFrom(String value) {
        return optional("renamedFrom", value, ChildSpec::renamedFrom);
    }

    public ChildAttributes concurrency(String value) {
        return required("concurrency", value, (spec, text) -> spec.concurrency(DeclaredBean.number(text)));
    }

    public ChildAttributes delay(String value) {
        return required("delay", value, (spec, text) -> spec.delay(DeclaredBean.duration(subject, "delay", text)));
    }

    public ChildAttributes timeout(String value) {
        return optional(
                "timeout", value, (spec, text) -> spec.timeout(DeclaredBean.duration(subject, "timeout", text)));
    }

    public ChildAttributes maxAttempts(String value) {
        return optional("maxAttempts", value, (spec, text) -> spec.maxAttempts(DeclaredBean.number(text)));
    }

    public ChildAttributes retrySchedule(String value) {
        return required(
                "retrySchedule",
                value,
                (spec, text) -> text.strip().equals("none")
                        ? spec.inheritRetrySchedule(false)
                        : spec.retrySchedule(intervals(text)));
    }

    private Duration[] intervals(String text) {
        return text.isBlank()
                ? new Duration[0]
                : Arrays.stream(text.split(",", -1))
                        .map(step -> DeclaredBean.duration(subject, "retrySchedule", step))
                        .toArray(Duration[]::new);
    }

    @SafeVarargs
    @SuppressWarnings("varargs") // ChildSpec copies the array
    public final ChildAttributes retryOn(Class<? extends Throwable>... types) {
        return with(child.retryOn(types));
    }

    public ChildAttributes noRetryOn(Class<? extends Throwable>[] types) {
        return required("noRetryOn", "", (spec, _) -> spec.noRetryOn(types));
    }

    public ChildAttributes joins(String value) {
        return optional("joins", value, (spec, text) -> switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true" -> spec.joins(true);
            case "false" -> spec.joins(false);
            default -> throw new IllegalArgumentException("'" + text + "' is neither true nor false");
        });
    }

    /** Applies a boolean attribute if it is true. */
    public ChildAttributes flag(boolean value, UnaryOperator<ChildSpec<Connection>> set) {
        return value ? with(set.apply(child)) : this;
    }

    /** Applies an attribute unless it resolves to the empty string. */
    public ChildAttributes optional(
            String attribute, String value, BiFunction<ChildSpec<Connection>, String, ChildSpec<Connection>> set) {
        return required(attribute, value, (spec, text) -> text.isEmpty() ? spec : set.apply(spec, text));
    }

    ChildAttributes required(
            String attribute, String value, BiFunction<ChildSpec<Connection>, String, ChildSpec<Connection>> set) {
        return with(bean.attribute(attribute, value, text -> set.apply(child, text)));
    }

    private ChildAttributes with(ChildSpec<Connection> changed) {
        return new ChildAttributes(bean, subject, changed);
    }
}
