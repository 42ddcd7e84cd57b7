// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.Event;
import dev.fanout.FanoutInterceptor;
import dev.fanout.FanoutInterceptor.Delivery;
import dev.fanout.FanoutInterceptor.Scope;
import dev.fanout.Outcome;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.WarningThrottle;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** Runs the registered interceptors around a call, and keeps their failures from changing its result. */
public final class FanoutInterceptorChain {

    private static final SanitizingLogger LOG = SanitizingLogger.of(FanoutInterceptorChain.class);

    private final List<FanoutInterceptor> interceptors;
    private final WarningThrottle warnings;

    public FanoutInterceptorChain(List<FanoutInterceptor> interceptors, WarningThrottle warnings) {
        this.interceptors = List.copyOf(interceptors);
        this.warnings = warnings;
    }

    /** Returns whether any interceptor overrides {@link FanoutInterceptor#beforeAppend}. */
    public boolean interceptsAppends() {
        return interceptors.stream().anyMatch(interceptor -> {
            try {
                return interceptor
                                .getClass()
                                .getMethod("beforeAppend", List.class)
                                .getDeclaringClass()
                        != FanoutInterceptor.class;
            } catch (NoSuchMethodException | LinkageError unknown) {
                return true;
            }
        });
    }

    public boolean isEmpty() {
        return interceptors.isEmpty();
    }

    /**
     * Appends with the headers that the interceptors add.
     *
     * @param batch the caller's appends
     * @param planner checks and encodes appends, and writes nothing
     * @param writer writes a plan
     * @return the writer's result
     */
    public List<Appended> append(
            List<Append> batch,
            Function<List<Append>, AppendPlan> planner,
            Function<AppendPlan, List<Appended>> writer) {
        List<Scope> scopes = open(interceptor -> interceptor.beforeAppend(List.copyOf(batch)));
        try {
            List<Appended> results = writer.apply(plan(batch, scopes, planner));
            each(scopes, scope -> scope.appended(results));
            return results;
        } catch (Throwable failure) {
            each(scopes, scope -> scope.failed(failure));
            throw failure;
        } finally {
            each(scopes, Scope::close);
        }
    }

    private AppendPlan plan(List<Append> batch, List<Scope> scopes, Function<List<Append>, AppendPlan> planner) {
        List<Append> extended =
                batch.stream().map(append -> withHeaders(append, scopes)).toList();
        try {
            return planner.apply(extended);
        } catch (AppendRefusedException refusal) {
            if (extended.equals(batch)) {
                throw refusal;
            }
            // Tracing must not fail an append that is valid without it. An invalid one is refused here again.
            AppendPlan plain = planner.apply(batch);
            warnings.warn(
                    LOG,
                    "an append left out the headers of interceptors",
                    "an append leaves out the headers of interceptors, such as the trace context, because with them: {}",
                    refusal.getMessage());
            return plain;
        }
    }

    private Append withHeaders(Append append, List<Scope> scopes) {
        Append extended = append;
        for (Scope scope : scopes) {
            try {
                for (var header : scope.headers(append).entrySet()) {
                    extended = withHeader(extended, header.getKey(), header.getValue(), scope);
                }
            } catch (Throwable failure) {
                warn(scope, failure);
            }
        }
        return extended;
    }

    private Append withHeader(Append append, String name, String value, Scope scope) {
        try {
            return append.headers().containsKey(name) ? append : append.header(name, value);
        } catch (IllegalArgumentException invalid) {
            warn(scope, invalid);
            return append;
        }
    }

    /** Calls user code. Returns even an invalid result unchanged: the caller diagnoses it as it does without interceptors. */
    public <R> R deliver(Delivery delivery, Callable<R> code, Function<R, List<Outcome>> outcomes) throws Exception {
        List<Scope> scopes = open(interceptor -> interceptor.beforeDelivery(delivery));
        try {
            R result = code.call();
            try {
                List<Outcome> reported =
                        outcomes.apply(Objects.requireNonNull(result, "returned null instead of an outcome"));
                for (int i = 0; i < Math.min(reported.size(), delivery.events().size()); i++) {
                    if (reported.get(i) instanceof Outcome.Failed failed) {
                        logInContext(delivery.child(), List.of(delivery.events().get(i)), failed.cause());
                    }
                }
                each(scopes, scope -> scope.delivered(reported));
            } catch (NullPointerException invalid) {
                each(scopes, scope -> scope.failed(invalid));
            }
            return result;
        } catch (Throwable failure) {
            logInContext(delivery.child(), delivery.events(), failure);
            each(scopes, scope -> scope.failed(failure));
            throw failure;
        } finally {
            each(scopes, Scope::close);
        }
    }

    /**
     * Logs a failure while the MDC holds the id of a request or a trace, which the engine's own warning lacks. The engine then
     * omits its warning, so this one has the stack trace.
     */
    private void logInContext(String child, List<Event> events, Throwable failure) {
        Map<String, String> context = MDC.getCopyOfContextMap();
        if (context == null
                || events.isEmpty()
                || context.keySet().stream().allMatch(key -> String.valueOf(key).startsWith("fanout."))) {
            return;
        }
        Event first = events.getFirst();
        String key = child + " " + first.id() + " " + events.size(); // MUST match hasWarnedInContext
        if (warnings.admitsOnce("child=" + child + " failed a call with a logging context", key)) {
            LOG.warn(
                    "child={} entity={} version={} events={} the call failed: {}",
                    child,
                    first.entity(),
                    first.version(),
                    events.size(),
                    FailureText.summary(failure),
                    failure);
        }
    }

    private List<Scope> open(Function<FanoutInterceptor, @Nullable Scope> opener) {
        List<Scope> scopes = new ArrayList<>(interceptors.size());
        for (FanoutInterceptor interceptor : interceptors) {
            try {
                Scope scope = opener.apply(interceptor);
                if (scope != null) {
                    scopes.add(scope);
                }
            } catch (Throwable failure) {
                warn(interceptor, failure);
            }
        }
        return scopes;
    }

    private void each(List<Scope> scopes, Consumer<Scope> action) {
        for (int i = scopes.size() - 1; i >= 0; i--) {
            try {
                action.accept(scopes.get(i));
            } catch (Throwable failure) {
                warn(scopes.get(i), failure);
            }
        }
    }

    private void warn(Object interceptor, Throwable failure) {
        String name = interceptor.getClass().getName();
        warnings.warn(
                LOG,
                "interceptor=" + name + " failed",
                "interceptor={} failed; the intercepted call is not affected",
                name,
                failure);
    }
}
