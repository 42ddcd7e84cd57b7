// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.problem.RefusalReason;
import dev.fanout.spring.boot.EventAppender;
import java.sql.SQLException;
import java.util.List;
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

    private static FailureAnalysis refusal(StartRefusedException refused) {
        // A quoted database error has escaped line breaks before its details, and can end with a full stop.
        String message =
                String.valueOf(refused.getMessage()).replaceAll("\\\\n +", ". ").replaceAll("(?<!\\.)\\.\\. ", ". ");
        List<String> properties = RefusalReason.properties(refused);
        String action = properties.isEmpty()
                ? refused.remedy()
                        .map(StringUtils::capitalize)
                        .orElse("Correct the configuration or the database as described above.")
                : "Change the definition as described above, or set these properties:\n\n"
                        + String.join("\n", properties) + "\n";
        return new FailureAnalysis("fanout cannot start: " + message, action, refused);
    }
}
