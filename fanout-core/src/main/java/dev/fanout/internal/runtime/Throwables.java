// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.error.SqlErrorRedactor;
import dev.fanout.internal.json.JacksonExceptionRedactor;
import java.util.List;
import java.util.Objects;

/** Safely inspects exceptions thrown by application code. */
public final class Throwables {

    private Throwables() {}

    /**
     * Describes an exception without the payload values that Jackson and SQL errors put into their messages, even if
     * application code has wrapped them. Falls back to the class name if the exception's methods throw or recurse forever.
     */
    public static String text(Throwable cause) {
        try {
            if (JacksonExceptionRedactor.isJackson(cause)) {
                return cause.getClass().getName() + ": " + JacksonExceptionRedactor.describe(cause);
            }
            String text = redacted(String.valueOf(cause.toString()), cause);
            return SqlErrorRedactor.redact(JacksonExceptionRedactor.withoutCopiedMessage(text), cause);
        } catch (Throwable broken) {
            return cause.getClass().getName();
        }
    }

    /** Returns whether an exception is a failed conversion of Jackson or a driver, whose causes may quote the value. */
    static boolean hasQuotingCauses(Throwable failure) {
        return JacksonExceptionRedactor.isJackson(failure) || SqlErrorRedactor.isOtherDataError(failure);
    }

    /** Replaces the messages of a Jackson exception in the chain, and of its causes, wherever the text repeats them. */
    private static String redacted(String text, Throwable wrapper) {
        List<Throwable> fromJackson = CauseChain.of(wrapper).stream()
                .dropWhile(link -> !JacksonExceptionRedactor.isJackson(link))
                .toList();
        for (Throwable link : fromJackson) {
            for (String message :
                    List.of(Objects.toString(link.getMessage(), ""), JacksonExceptionRedactor.originalMessage(link))) {
                if (!message.isEmpty() && text.contains(message)) {
                    String description = JacksonExceptionRedactor.describe(fromJackson.getFirst());
                    // A CodecException already holds the description, which may include a harmless message.
                    return description.contains(message) ? text : text.replace(message, description);
                }
            }
        }
        return text;
    }
}
