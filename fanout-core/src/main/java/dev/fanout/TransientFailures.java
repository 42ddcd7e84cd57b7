// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.error.SqlErrors;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rules for transient failures. They use class names and reflection, because the core depends on no client library.
 * They therefore also match an application's {@code ProductUnavailableException} and Jackson 2's {@code JsonEOFException}.
 */
final class TransientFailures {

    /**
     * A row of the table.
     *
     * @param name describes the rule to an operator, who also sees the text that {@code values} has matched
     * @param types must occur in the simple name of the exception's class, or of a superclass
     * @param facts reads texts from the exception
     * @param values must occur in one of those texts
     */
    private record Rule(String name, Pattern types, Function<Throwable, Stream<?>> facts, Pattern values) {

        Rule(String name, String types, Function<Throwable, Stream<?>> facts, String values) {
            this(name, Pattern.compile(types), facts, Pattern.compile(values));
        }

        Optional<String> match(Throwable failure) {
            return typeNames(failure).noneMatch(types.asPredicate())
                    ? Optional.empty()
                    : facts.apply(failure)
                            .map(fact -> values.matcher(String.valueOf(fact)))
                            .filter(Matcher::find)
                            .findFirst()
                            .map(found -> name + " " + found.group());
        }
    }

    private static final String ANY = "";

    /** The first match names the rule, so statuses precede class names. A released rule MUST stay. */
    private static final List<Rule> RULES = List.of(
            new Rule("HTTP status", ANY, e -> statuses(e).filter(Integer.class::isInstance), "^(408|429|50[234])$"),
            new Rule(
                    "gRPC status",
                    ANY,
                    e -> statuses(e)
                            .filter(status -> status.getClass().getSimpleName().equals("Code")),
                    "^(UNAVAILABLE|DEADLINE_EXCEEDED|RESOURCE_EXHAUSTED|ABORTED)$"),
            new Rule(
                    "SQLState",
                    "^SQLException$",
                    e -> getter("getSQLState")
                            .apply(e)
                            .filter(_ -> SqlErrors.stateOf(e).isTransient()),
                    ".+"),
            new Rule(
                    "database error",
                    "^SQLException$",
                    getter("getMessage"),
                    "ORA-(00054|00060|08177|30006)|Lock wait timeout|Lock request time out|SQLITE_BUSY"),
            // -1 means that the server has closed the connection without a reply.
            new Rule("SMTP reply", "^SMTP", getter("getReturnCode"), "^(4\\d\\d|-1)$"),
            // A server that refuses the greeting or the login leaves no other trace.
            new Rule(
                    "SMTP error",
                    "^MessagingException$",
                    getter("getMessage"),
                    "^((Could not connect to|Got bad greeting from) SMTP host|4\\d\\d(?=[ -]))"),
            new Rule(
                    "Redis error",
                    "[RJ]edis",
                    getter("getMessage"),
                    "^(LOADING|READONLY|BUSY|TRYAGAIN|CLUSTERDOWN|MASTERDOWN|NOREPLICAS|Could not get a resource)\\b"),
            new Rule("MongoDB label", "^MongoException$", getter("getErrorLabels"), "(Transient|Retryable)\\w+"),
            new Rule("AMQP connection error:", "^ShutdownSignalException$", getter("isHardError"), "true"),
            // AWS reports throttling with the status 400.
            new Rule("AWS throttling:", "^SdkServiceException$", getter("isThrottlingException"), "true"),
            new Rule(
                    "AWS error",
                    "^AmazonServiceException$",
                    getter("getErrorCode"),
                    "Throttl\\w+|ThroughputExceeded|RequestLimitExceeded|TooManyRequests|SlowDown|RequestTimeout"),
            new Rule("HTTP error", "^ProtocolException$", getter("getMessage"), "^unexpected end of stream"),
            // Not every subclass of IOException: JSON parsers extend it for malformed input.
            new Rule(
                    "class",
                    ANY,
                    e -> Stream.of(e.getClass().getName()),
                    "^" + Pattern.quote(IOException.class.getName()) + "$"),
            new Rule("class", ANY, e -> Stream.of(e instanceof OutageException ? "OutageException" : ""), ".+"),
            // The network, and servers that are down.
            className("Connect|Socket|Unavailable|Unreachable|UnknownHost|UnresolvedAddress|ClosedChannel|EOF|SSL"
                    + "|ResourceFailure|ResourceNotAvailable|StreamReset|TruncatedChunk|BadGateway|NoNodeAvailable"
                    + "|NotPrimary|NodeIsRecovering"
                    + "|^(ResourceAccess|WebClientRequest|PrematureClose|NoHttpResponse|NativeIo)Exception$"),
            className("Timeout|TimedOut|InterruptedIO|DeadlineExceeded"),
            // Overload, and the guards against it.
            className("TooManyRequests|RateLimit|Throttl|Overloaded|ServerBusy|RejectedExecution|PoolExhausted|Bulkhead"
                    + "|(Call|Request)NotPermitted|Circuit(Breaker)?Open|OpenCircuit|CircuitBreaking"),
            className("Deadlock|LockAcquisition|(Pess|Opt)imisticLock|StaleState"),
            // The library's own verdict. Hibernate's transient objects are unsaved entities.
            className("SQLTransient|SQLRecoverable|^Recoverable"
                    + "|(?<!Non|Not|Un)(Transient(?!Object|Property)|Retriable|Retryable)"));

    /** The getters that lead from an exception to its status, as {@code getResponse().getStatusLine().getStatusCode()} does. */
    private static final Pattern STATUS_GETTER =
            Pattern.compile("(?i)(get)?(response|(http|response)?(status|statusCode|code)|statusLine|value)");

    private static final int MAX_GETTERS = 3;

    private static final ClassValue<List<Method>> STATUS_GETTERS = new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
            try {
                return Stream.of(type.getMethods())
                        .filter(method -> method.getParameterCount() == 0 && method.getReturnType() != void.class)
                        .filter(method ->
                                STATUS_GETTER.matcher(method.getName()).matches())
                        // An exception's own value is usually the input that it rejects.
                        .filter(method -> !Throwable.class.isAssignableFrom(type)
                                || !method.getName().endsWith("alue"))
                        .sorted(Comparator.comparing(Method::toString))
                        .toList();
            } catch (LinkageError missingClass) {
                return List.of();
            }
        }
    };

    private TransientFailures() {}

    private static Rule className(String parts) {
        return new Rule("class name contains", ANY, TransientFailures::typeNames, parts);
    }

    private static Function<Throwable, Stream<?>> getter(String name) {
        return failure -> Stream.ofNullable(get(failure, name));
    }

    /** Examines one exception, without its causes, and describes the first rule that matches. */
    static Optional<String> rule(Throwable failure) {
        for (Rule rule : RULES) {
            Optional<String> match = rule.match(failure);
            if (match.isPresent()) {
                return match;
            }
        }
        return Optional.empty();
    }

    /** Returns the exceptions that Spring's {@code MailSendException} and Jakarta Mail keep outside the cause chain. */
    static List<Throwable> nested(Throwable failure) {
        if (typeNames(failure).anyMatch("MailSendException"::equals)
                && get(failure, "getMessageExceptions") instanceof Throwable[] perMessage) {
            return Stream.of(perMessage).filter(Objects::nonNull).toList();
        }
        return typeNames(failure).anyMatch("MessagingException"::equals)
                        && get(failure, "getNextException") instanceof Throwable next
                ? List.of(next)
                : List.of();
    }

    private static Stream<String> typeNames(Throwable failure) {
        return Stream.<Class<?>>iterate(failure.getClass(), type -> type != Object.class, Class::getSuperclass)
                .map(Class::getSimpleName);
    }

    private static Stream<Object> statuses(Throwable failure) {
        return statuses(failure, failure.getClass(), MAX_GETTERS);
    }

    /** Calls the getters of the declared types, because their implementations need not be public. */
    private static Stream<Object> statuses(Object owner, Class<?> type, int depth) {
        return STATUS_GETTERS.get(type).stream().flatMap(getter -> {
            Object value = invoke(getter, owner);
            return value == null || depth == 1
                    ? Stream.ofNullable(value)
                    : Stream.concat(Stream.of(value), statuses(value, getter.getReturnType(), depth - 1));
        });
    }

    private static @Nullable Object get(Throwable failure, String getter) {
        try {
            return invoke(failure.getClass().getMethod(getter), failure);
        } catch (NoSuchMethodException | LinkageError absent) {
            return null;
        }
    }

    private static @Nullable Object invoke(Method getter, Object owner) {
        try {
            getter.trySetAccessible();
            return getter.invoke(owner);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError broken) {
            return null;
        }
    }
}
