// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.CodecException;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Describes exceptions of Jackson 2 and 3 by reason, type and path. Jackson's own messages quote payload values, which
 * must not reach logs or stored causes.
 *
 * <p>Uses reflection, because either version may be absent, and the exception may come from the application's own
 * mapper in another class loader.
 */
public final class JacksonExceptionRedactor {

    private static final List<String> ROOT_CLASSES =
            List.of("com.fasterxml.jackson.core.JsonProcessingException", "tools.jackson.core.JacksonException");
    private static final int MAX_STEPS = 8;
    private static final int LIKELY_CYCLE = 100;
    private static final int MAX_KEY = 60;
    private static final int MAX_REASON = 400;
    private static final int MAX_CAUSE = 2_000;

    /** Openings of messages that contain no input. The rest of a message is never used. */
    private static final Pattern SAFE_OPENING = Pattern.compile(String.join(
            "|",
            "Cannot (?:deserialize (?:value|instance|Map key)|construct instance) of (?:type )?`[\\w.$<>,\\[\\] ]+`"
                    + "(?: from (?:String|number|[\\w-]+ value))?",
            "Cannot map `null` into type `?[\\w.$]+`?",
            "Cannot coerce",
            "Missing required creator property",
            "Could not resolve (?:type id|subtype)",
            "Unrecognized (?:field|property|token|character escape)",
            "Unexpected (?:character|end-of-input|close marker|token)",
            "Illegal (?:unquoted )?character",
            "Invalid numeric value",
            "(?:Broken|Unexpected|Invalid)(?: low| high)? surrogate",
            "Non-standard token",
            "Trailing token",
            "Duplicate (?:field|Object property)",
            "No content to map",
            "Infinite recursion",
            "Direct self-reference leading to cycle"));

    /** Fixed phrases that follow the quoted value. */
    private static final Pattern SAFE_DETAIL = Pattern.compile(String.join(
            "|",
            "not one of the values accepted for Enum class",
            "not a valid `[\\w.$]+` value",
            "out of range of `?(?:int|long|short|byte)`?",
            "no [\\w/]+-argument constructor/factory method"));

    /** Text that only Jackson appends to a message. */
    private static final Pattern TRAILER =
            Pattern.compile("\n at \\[(?:Source: |No location)|\\(through reference chain: ");

    private JacksonExceptionRedactor() {}

    /** Returns whether an exception belongs to Jackson 2 or 3. */
    public static boolean isJackson(Throwable failure) {
        return ROOT_CLASSES.stream().anyMatch(root -> Codecs.isSubclass(failure.getClass(), root));
    }

    /**
     * Describes a Jackson exception by its reason and, if known, target type and position. Includes no value from the
     * document.
     */
    public static String describe(Throwable failure) {
        String reason = reason(failure);
        StringBuilder text = new StringBuilder(reason);
        if (property(failure, "getTargetType") instanceof Class<?> target && !reason.contains(target.getName())) {
            text.append(", expected ").append(target.getTypeName());
        }
        if (property(failure, "getPath") instanceof List<?> path && !path.isEmpty()) {
            text.append(" at ").append(path(path));
        } else {
            text.append(position(property(failure, "getLocation")));
        }
        Throwable cause = failure.getCause();
        if (cause != null) {
            text.append(", caused by ").append(cause.getClass().getName());
        }
        return text.toString();
    }

    /** Returns Jackson's message without the appended position, or an empty string if there is none. */
    public static String originalMessage(Throwable failure) {
        return property(failure, "getOriginalMessage") instanceof String message ? message : "";
    }

    /**
     * Removes a Jackson message that application code copied into its own text without keeping the exception. Cuts the
     * text after the part of the message that contains no input.
     */
    public static String withoutCopiedMessage(String text) {
        Matcher trailer = TRAILER.matcher(text);
        if (!trailer.find()) {
            return text;
        }
        Matcher opening = SAFE_OPENING.matcher(text).region(0, trailer.start());
        int end = opening.find() ? opening.end() : Math.max(text.indexOf(':'), 0);
        return text.substring(0, Math.min(end, trailer.start())) + " (rest of Jackson's message omitted)";
    }

    /** Keeps Jackson's exception as the cause unless its message is long, as for a cyclic object or a huge value. */
    static CodecException wrap(String what, Throwable failure) {
        if (failure.getCause() instanceof CodecException own && own.getCause() instanceof LinkageError) {
            // ForeignTreeTextConverter names the remedy.
            return own;
        }
        boolean brief = String.valueOf(failure.getMessage()).length() <= MAX_CAUSE;
        return new CodecException(what + ": " + describe(failure), brief ? failure : null);
    }

    /** Wraps a failure of the parser, which also refuses valid JSON that exceeds one of its limits. */
    static CodecException unreadable(Throwable failure) {
        boolean limit = failure.getClass().getSimpleName().equals("StreamConstraintsException");
        return wrap(limit ? "it exceeds a limit of the JSON parser" : "it is not JSON", failure);
    }

    private static String reason(Throwable failure) {
        String kind = failure.getClass().getSimpleName();
        String message = originalMessage(failure);
        if (kind.equals("InvalidDefinitionException") || kind.equals("StreamConstraintsException")) {
            // These describe classes and limits, and name the remedy. A value can only follow as " value (...)".
            int value = message.indexOf(" value (");
            return message.substring(0, Math.min(value < 0 ? message.length() : value, MAX_REASON));
        }
        Matcher opening = SAFE_OPENING.matcher(message);
        Matcher detail = SAFE_DETAIL.matcher(message);
        return (opening.lookingAt() ? opening.group() : kind) + (detail.find() ? ": " + detail.group() : "");
    }

    private static String path(List<?> steps) {
        StringBuilder path = new StringBuilder("$");
        steps.stream().limit(MAX_STEPS).forEach(step -> path.append(step(step)));
        if (steps.size() > MAX_STEPS) {
            path.append("… (").append(steps.size()).append(" levels deep)");
        }
        if (steps.size() > LIKELY_CYCLE) {
            path.append(", probably a reference cycle");
        }
        return path.toString();
    }

    private static String step(Object step) {
        if (!(property(step, "getPropertyName", "getFieldName") instanceof String key)) {
            return "[" + property(step, "getIndex") + "]";
        }
        Object owner = property(step, "from", "getFrom");
        // The keys of a map are data, such as e-mail addresses.
        boolean inMap =
                owner instanceof Map<?, ?> || (owner instanceof Class<?> type && Map.class.isAssignableFrom(type));
        return inMap || key.length() > MAX_KEY ? ".*" : "." + key;
    }

    private static String position(@Nullable Object location) {
        return location != null && property(location, "getLineNr") instanceof Integer line && line > 0
                ? " at line " + line + ", column " + property(location, "getColumnNr")
                : "";
    }

    private static @Nullable Object property(Object owner, String jackson3Getter, String jackson2Getter) {
        Object value = property(owner, jackson3Getter);
        return value != null ? value : property(owner, jackson2Getter);
    }

    private static @Nullable Object property(Object owner, String getter) {
        try {
            return owner.getClass().getMethod(getter).invoke(owner);
        } catch (ReflectiveOperationException absent) {
            return null;
        }
    }
}
