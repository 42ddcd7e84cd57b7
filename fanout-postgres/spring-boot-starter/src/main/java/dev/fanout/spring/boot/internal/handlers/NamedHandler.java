// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.StartRefusedException;
import dev.fanout.TransactionalProjection;
import dev.fanout.spi.ProjectionAdapter;
import dev.fanout.spi.internal.engine.SerialProjection;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.transaction.JoiningAttributeSource;
import dev.fanout.spring.boot.internal.transaction.SpringDeliveryInterceptor;
import java.sql.Connection;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ResourceLoader;

/** The projection of all {@link FanoutHandler} methods with one name. It obtains their beans on first use. Thread-safe. */
final class NamedHandler
        implements Projection, TransactionalProjection<Connection>, SerialProjection, ProjectionAdapter {

    private static final String DEFAULT_CONCURRENCY = "8";

    private final List<NamedMethod> methods;
    private final @Nullable NamedReset reset;
    private final HandlerMethods routes;
    private final SkippedErasures erasures;
    private final boolean serial;
    private volatile @Nullable Map<String, Target> targets;

    private record Target(Object instance, HandlerMethod method, NamedMethod declared) {

        Outcome handle(Event event, @Nullable Connection tx) throws Exception {
            return declared.requiresNew()
                    ? JoiningAttributeSource.join(declared.handler().method(), () -> method.handle(instance, event, tx))
                    : method.handle(instance, event, tx);
        }
    }

    private NamedHandler(List<NamedMethod> methods, List<NamedReset> resets) {
        this.methods = methods;
        this.reset = resets.stream()
                .filter(one -> one.name().equals(name()))
                .reduce((first, second) -> {
                    throw second.bean()
                            .refused(
                                    second.method(),
                                    first.bean() + " already resets '" + name() + "'; keep one @OnReset method");
                })
                .orElse(null);
        Map<String, NamedMethod> byType = new HashMap<>();
        Map<String, HandlerMethod> handlers = new HashMap<>();
        for (NamedMethod method : methods) {
            if (method.transactional() != isTransactional()) {
                throw conflict(
                        method, methods.get(0), "only one of them is @Transactional, which must be on both or neither");
            }
            for (String type : method.payloads().keySet()) {
                NamedMethod other = byType.put(type, method);
                if (other != null) {
                    throw conflict(method, other, "both handle '" + type + "'");
                }
                handlers.put(type, method.handler());
            }
        }
        this.routes = HandlerMethods.ofTypes(bean(), handlers);
        this.erasures = new SkippedErasures(bean(), routes, name(), reset != null);
        this.serial = shared("concurrency", FanoutHandler::concurrency, "").isEmpty();
    }

    /** Groups the methods of all beans by name. */
    static List<NamedHandler> all(List<HandlerBean> beans, ResourceLoader resources) {
        List<NamedReset> resets = beans.stream().flatMap(NamedReset::of).toList();
        return beans.stream()
                .flatMap(bean -> NamedMethod.of(bean, resources).stream())
                .collect(Collectors.groupingBy(NamedMethod::name, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(methods -> new NamedHandler(methods, resets))
                .toList();
    }

    private static StartRefusedException conflict(NamedMethod one, NamedMethod other, String problem) {
        return new StartRefusedException(one + ": it shares the name '" + one.name() + "' with " + other + ", but "
                + problem + "; correct that, or give each method its own name");
    }

    /** Returns the child without its stream, which depends on the other declarations. */
    ChildSpec<Connection> child() {
        @SuppressWarnings("unchecked") // the elements come from arrays of this type
        Class<? extends Throwable>[] permanent = (Class<? extends Throwable>[]) methods.stream()
                .flatMap(method -> Arrays.stream(method.annotation().noRetryOn()))
                .distinct()
                .toArray(Class<?>[]::new);
        String defaultConcurrency = isTransactional() ? "1" : DEFAULT_CONCURRENCY;
        ChildSpec<Connection> child = ChildAttributes.named(bean(), bean() + ", handler '" + name() + "'", "value", name())
                .concurrency(shared("concurrency", FanoutHandler::concurrency, defaultConcurrency))
                .retrySchedule(shared("retrySchedule", FanoutHandler::retrySchedule, ""))
                .retryOn(Throwable.class)
                .noRetryOn(permanent)
                .renamedFrom(shared("renamedFrom", FanoutHandler::renamedFrom, ""))
                .delay(shared("delay", FanoutHandler::delay, "0s"))
                .timeout(shared("timeout", FanoutHandler::timeout, ""))
                .fromBeginning(methods.stream().anyMatch(method -> method.annotation().fromBeginning()))
                .transactionPerEvent(methods.stream().anyMatch(NamedMethod::requiresNew))
                .child()
                .filter(routes.filter(""));
        return isTransactional() ? child.transactional(this) : child.projection(this);
    }

    /** Returns the stream that the annotations name, or the empty string. */
    String stream() {
        return shared("stream", FanoutHandler::stream, "");
    }

    /** Returns the value of an attribute that any of the methods may set. */
    private String shared(String attribute, Function<FanoutHandler, String> read, String fallback) {
        NamedMethod source = null;
        String value = fallback;
        for (NamedMethod method : methods) {
            String text = method.bean().text(attribute, read.apply(method.annotation()));
            if (!text.isEmpty()) {
                if (source != null && !text.equals(value)) {
                    throw conflict(method, source, "they differ in " + attribute);
                }
                source = method;
                value = text;
            }
        }
        return value;
    }

    String name() {
        return methods.get(0).name();
    }

    HandlerBean bean() {
        return methods.get(0).bean();
    }

    boolean isTransactional() {
        return methods.get(0).transactional();
    }

    @Override
    public boolean isSerial() {
        return serial;
    }

    List<NamedMethod> methods() {
        return methods;
    }

    SkippedErasures erasures() {
        return erasures;
    }

    SortedSet<String> entities() {
        return methods.stream()
                .flatMap(method -> method.entities().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Obtains and checks the beans. */
    void resolve() {
        targets();
        if (reset != null) {
            reset.invocable(isTransactional());
        }
    }

    boolean isResetBy(NamedReset other) {
        return reset != null
                && name().equals(other.name())
                && reset.bean().name().equals(other.bean().name());
    }

    @Override
    public boolean canReset() {
        return reset != null;
    }

    @Override
    public @Nullable Generations<?> generations() {
        return null;
    }

    @Override
    public void reset() throws Exception {
        reset(null);
    }

    @Override
    public void reset(@Nullable Connection tx) throws Exception {
        if (reset == null) {
            throw bean().refused("it cannot be emptied for a rebuild; add an @OnReset(\"" + name() + "\") method");
        }
        reset.invocable(isTransactional()).reset(reset.bean().instance(), tx);
        erasures.storeEmptied();
    }

    /** Takes no lock, because creating a bean takes the container's. */
    private Map<String, Target> targets() {
        Map<String, Target> known = targets;
        if (known == null) {
            known = new HashMap<>();
            for (NamedMethod method : methods) {
                Object instance = method.bean().instance();
                if (method.transactional()) {
                    HandlerMethod.warnOfRetryAdvice(
                            method.bean(),
                            HandlerBean.targetClass(instance),
                            method.handler().method());
                }
                if (method.requiresNew()) {
                    method.prepareToJoin();
                }
                HandlerMethod invocable = method.handler().invocableOn(method.bean(), instance);
                for (var payload : method.payloads().entrySet()) {
                    known.put(payload.getKey(), new Target(instance, invocable.decodingTo(payload.getValue()), method));
                }
            }
            targets = known;
        }
        return known;
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        return handle(event, null);
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws Exception {
        return SpringDeliveryInterceptor.flushAfter(event, handle(event, tx));
    }

    private Outcome handle(Event event, @Nullable Connection tx) throws Exception {
        erasures.check(event);
        Target target = targets().get(event.type());
        return target == null
                ? Outcome.skip("no @FanoutHandler method handles the type " + event.type())
                : target.handle(event, tx);
    }
}
