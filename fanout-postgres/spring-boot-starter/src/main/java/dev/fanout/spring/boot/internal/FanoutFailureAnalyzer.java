// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.spring.boot.EventAppender;
import java.sql.SQLException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.util.StringUtils;

/** Reports a refused start, a missing appender or stream, or an invalid {@code fanout.*} property as a description and an action. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class FanoutFailureAnalyzer implements FailureAnalyzer {

    /** Precedes the remedies of a refusal that has several. */
    private static final String BEFORE_REMEDIES = "Nothing was changed. ";

    @Override
    public @Nullable FailureAnalysis analyze(Throwable failure) {
        for (Throwable cause : CauseChain.of(failure)) {
            FailureAnalysis analysis = analyzeCause(cause);
            if (analysis != null) {
                return analysis;
            }
        }
        return null;
    }

    private static @Nullable FailureAnalysis analyzeCause(Throwable cause) {
        return switch (cause) {
            case StartRefusedException refused -> refusal(refused);
            case NoSuchBeanDefinitionException missing
            when missing.getBeanType() == EventAppender.class && missing.getNumberOfBeansFound() == 0 ->
                new FailureAnalysis(
                        "A bean needs an EventAppender, but fanout is not configured: fanout.enabled is false, there is no"
                                + " DataSource, or this is a test slice.",
                        "In a test, add fanout-spring-boot-starter-test and use @AutoConfigureRecordingAppender, which needs no"
                                + " database, or @AutoConfigureFanout, which starts PostgreSQL. Elsewhere, enable fanout on a"
                                + " PostgreSQL DataSource, or define an EventAppender bean.",
                        missing);
            case SQLException sql
            when String.valueOf(sql.getMessage()).contains(" is carried by no stream") ->
                new FailureAnalysis(
                        "A call of emit failed: "
                                + String.valueOf(sql.getMessage())
                                        .lines()
                                        .findFirst()
                                        .orElse(""),
                        "Declare the entity type's stream, as in fanout.streams.order.entities=order. If a migration calls"
                                + " emit, also name your migration tool in fanout.migration, which stores those streams first."
                                + " Streams from annotations or a FanoutCustomizer are stored only after your migrations.",
                        sql);
            case InvalidConfigurationPropertyValueException invalid
            when invalid.getName().startsWith("fanout.") ->
                new FailureAnalysis(
                        "Invalid value '" + invalid.getValue() + "' for property " + invalid.getName() + ".",
                        "Correct " + invalid.getName() + ": " + invalid.getReason(),
                        invalid);
            default -> null;
        };
    }

    /** The last clause of a refusal is usually its remedy. A refusal with a cause ends with the cause's message instead. */
    private static FailureAnalysis refusal(StartRefusedException refused) {
        // A quoted database error has escaped line breaks before its details, and can end with a full stop.
        String message =
                String.valueOf(refused.getMessage()).replaceAll("\\\\n +", ". ").replaceAll("(?<!\\.)\\.\\. ", ". ");
        String[] properties = message.split(", or in Spring Boot set `", 2);
        if (properties.length == 2) {
            return new FailureAnalysis(
                    "fanout cannot start: " + properties[0],
                    "Change the definition as described above, or set these properties:\n\n"
                            + properties[1].replaceAll("`( `|$)", "\n"),
                    refused);
        }
        int end = message.contains(BEFORE_REMEDIES)
                ? message.indexOf(BEFORE_REMEDIES) + BEFORE_REMEDIES.length() - 2
                : Stream.of(": ", "; ", ". ")
                        .mapToInt(message::lastIndexOf)
                        .max()
                        .orElse(-1);
        String action = end < 0 || refused.getCause() != null
                ? "Correct the configuration or the database as described above."
                : StringUtils.capitalize(message.substring(end + 2));
        return new FailureAnalysis(
                message.startsWith("fanout cannot ") ? message : "fanout cannot start: " + message, action, refused);
    }
}
