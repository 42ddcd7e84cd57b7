// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.FanoutException;
import dev.fanout.internal.json.JacksonExceptionRedactor;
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

    /** Bounds the copy of an exception whose causes or suppressed exceptions form a cycle. */
    private static final int MAX_EXCEPTIONS = 50;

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
        Throwable failure =
                count > 0 && arguments[count - 1] instanceof Throwable last ? new Copier().safe(last, false) : null;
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

    /** Replaces an exception by a copy only where it, or an exception that it refers to, has unsafe text. */
    private static final class Copier {

        private int remaining = MAX_EXCEPTIONS;

        /** Causes of a Jackson exception show only their class: they quote the value that failed to convert. */
        @SuppressWarnings("ReferenceEquality") // the same instance means that nothing had to change
        Throwable safe(Throwable original, boolean classOnly) {
            String text =
                    classOnly ? original.getClass().getName() : FanoutException.oneLine(Throwables.text(original));
            Redacted copy = new Redacted(text);
            try {
                copy.setStackTrace(original.getStackTrace());
                if (--remaining <= 0) {
                    return copy;
                }
                boolean unchanged = text.equals(original.toString());
                Throwable cause = original.getCause();
                if (cause != null) {
                    copy.initCause(safe(cause, classOnly || JacksonExceptionRedactor.isJackson(original)));
                    unchanged &= copy.getCause() == cause;
                }
                for (Throwable suppressed : original.getSuppressed()) {
                    Throwable safe = safe(suppressed, classOnly);
                    copy.addSuppressed(safe);
                    unchanged &= safe == suppressed;
                }
                return unchanged ? original : copy;
            } catch (RuntimeException | StackOverflowError broken) {
                return copy;
            }
        }
    }

    /** Stands for another exception in a stack trace. Its message begins with the class of that exception. */
    private static final class Redacted extends Exception {

        private static final long serialVersionUID = 1L;

        Redacted(String text) {
            super(text);
        }
    }
}
