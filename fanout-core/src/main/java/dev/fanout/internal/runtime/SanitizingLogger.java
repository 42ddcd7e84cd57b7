// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.FanoutException;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.LocationAwareLogger;

/**
 * The engine's logger. Takes SLF4J formats, and keeps application text from starting a new log line or exposing a
 * payload: it escapes every message, and the messages of a logged exception and its causes.
 */
public final class SanitizingLogger {

    private final Logger logger;

    private SanitizingLogger(Logger logger) {
        this.logger = logger;
    }

    /** Returns the logger named after a class. */
    public static SanitizingLogger of(Class<?> owner) {
        return new SanitizingLogger(LoggerFactory.getLogger(owner));
    }

    /** Logs at DEBUG. The last argument may be an exception. */
    public void debug(String format, @Nullable Object... arguments) {
        if (logger.isDebugEnabled()) {
            log(LocationAwareLogger.DEBUG_INT, logger::debug, format, arguments);
        }
    }

    /** Logs at INFO. The last argument may be an exception. */
    public void info(String format, @Nullable Object... arguments) {
        if (logger.isInfoEnabled()) {
            log(LocationAwareLogger.INFO_INT, logger::info, format, arguments);
        }
    }

    /** Logs at WARN. The last argument may be an exception. */
    public void warn(String format, @Nullable Object... arguments) {
        if (logger.isWarnEnabled()) {
            log(LocationAwareLogger.WARN_INT, logger::warn, format, arguments);
        }
    }

    /** Logs at ERROR. The last argument may be an exception. */
    public void error(String format, @Nullable Object... arguments) {
        if (logger.isErrorEnabled()) {
            log(LocationAwareLogger.ERROR_INT, logger::error, format, arguments);
        }
    }

    private void log(
            int level, BiConsumer<String, @Nullable Throwable> plain, String format, @Nullable Object[] arguments) {
        int count = arguments.length;
        Throwable failure = count > 0 && arguments[count - 1] instanceof Throwable last
                ? RedactedException.of(last, FanoutException::oneLine)
                : null;
        Object[] shown = Arrays.stream(arguments, 0, failure == null ? count : count - 1)
                .map(argument -> argument instanceof Throwable cause ? Throwables.text(cause) : argument)
                .toArray();
        String message = FanoutException.oneLine(
                MessageFormatter.arrayFormat(format, shown).getMessage());
        if (logger instanceof LocationAwareLogger located) {
            located.log(null, SanitizingLogger.class.getName(), level, message, null, failure);
        } else {
            plain.accept(message, failure);
        }
    }
}
