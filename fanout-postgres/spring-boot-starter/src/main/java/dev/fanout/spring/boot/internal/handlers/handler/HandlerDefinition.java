// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.handler;

import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.handlers.bean.BeanErasures;
import dev.fanout.spring.boot.internal.handlers.bean.ChildAttributes;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredReader;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod;
import dev.fanout.spring.boot.internal.handlers.bean.ManagerCheck;
import dev.fanout.spring.boot.internal.handlers.bean.NamedReset;
import java.sql.Connection;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ResourceLoader;

/** Checks all {@link FanoutHandler} methods with one name, and translates them into a child with its projection. */
public final class HandlerDefinition {

    private static final String DEFAULT_CONCURRENCY = "8";

    private final List<FanoutHandlerMethod> methods;
    private final @Nullable NamedReset reset;
    private final List<String> tables;
    private final EventRoutes routes;
    private final BeanErasures erasures;
    private final boolean serial;
    private final ManagerCheck managers;
    private final HandlerProjection projection;

    private HandlerDefinition(List<FanoutHandlerMethod> methods, List<NamedReset> resets) {
        this.methods = methods;
        if (takesList()) {
            // Runs first, because the checks of fallbacks would advise adding one to the list's method.
            ListHandlerRules.checkNoAttemptLimit(methods);
        }
        this.managers = new ManagerCheck(
                name(),
                methods.stream().flatMap(FanoutHandlerMethod::transactions).toList());
        this.reset = resets.stream()
                .filter(one -> one.name().equals(name()))
                .reduce((first, second) -> {
                    throw second.bean()
                            .refused(
                                    second.method(),
                                    first.bean() + " already resets '" + name() + "'",
                                    "keep one @OnReset method");
                })
                .orElse(null);
        for (FanoutHandlerMethod method : methods) {
            checkSame(method, FanoutHandlerMethod::transactional, "is @Transactional");
            checkSame(method, one -> one.fallback() != null, "has a fallback");
        }
        this.routes = routesOf(methods);
        this.tables = declaredTables();
        this.erasures = new BeanErasures(bean(), routes, name(), isReadModel(), !tables.isEmpty());
        this.serial = shared("concurrency", FanoutHandler::concurrency, "").isEmpty();
        this.projection = takesList()
                ? new ListHandlerProjection(methods, reset, tables, erasures, managers)
                : new HandlerProjection(methods, reset, tables, erasures, managers);
    }

    private void checkSame(FanoutHandlerMethod method, Predicate<FanoutHandlerMethod> has, String trait) {
        FanoutHandlerMethod first = methods.getFirst();
        if (has.test(method) != has.test(first)) {
            throw conflict(method, first, "only one of them " + trait + ", which must be on both or neither");
        }
    }

    /** Routes each event type to its method, and refuses two methods for one type. */
    public static EventRoutes routesOf(List<FanoutHandlerMethod> methods) {
        Map<String, FanoutHandlerMethod> byType = new HashMap<>();
        Map<String, InvocableMethod> handlers = new HashMap<>();
        for (FanoutHandlerMethod method : methods) {
            method.payloads().forEach((type, payload) -> {
                FanoutHandlerMethod other = byType.put(type, method);
                if (other != null) {
                    throw conflict(method, other, "both handle '" + type + "'");
                }
                handlers.put(type, method.handler().decodingTo(payload));
            });
        }
        var declared = methods.stream().map(FanoutHandlerMethod::handler).toList();
        return EventRoutes.ofTypes(methods.getFirst().bean(), handlers, declared);
    }

    private List<String> declaredTables() {
        List<String> names = bean().attribute("tables", shared("tables", FanoutHandler::tables, ""), TableNames::parse);
        if (names.isEmpty()) {
            return names;
        }
        String subject = "the handler '" + name() + "' names its tables, ";
        if (!isTransactional()) {
            throw bean().refused(subject + "but its writes would not reach their copies", "add @Transactional");
        }
        if (reset != null) {
            throw bean().refused(subject + "so a rebuild never calls its @OnReset method", "remove one of them");
        }
        if (!shared("maxAttempts", FanoutHandler::maxAttempts, "").isEmpty()) {
            throw bean().refused(subject + "and their copies do not support maxAttempts", "remove one of them");
        }
        return names;
    }

    /** Groups the methods of all beans by name. */
    public static List<HandlerDefinition> all(List<DeclaredBean> beans, ResourceLoader resources) {
        List<NamedReset> resets = beans.stream().flatMap(NamedReset::of).toList();
        return beans.stream()
                .flatMap(bean -> FanoutHandlerMethod.of(bean, resources).stream())
                .collect(Collectors.groupingBy(FanoutHandlerMethod::name, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(FanoutHandlerMethod::withoutOverlaps)
                .map(methods -> new HandlerDefinition(methods, resets))
                .toList();
    }

    public static StartRefusedException conflict(FanoutHandlerMethod one, FanoutHandlerMethod other, String problem) {
        return StartRefusedException.of(
                one + ": it shares the name '" + one.name() + "' with " + other + ", but " + problem,
                "correct that, or give each method its own name");
    }

    /** Returns the child without its stream, which depends on the other declarations. */
    public ChildSpec<Connection> child() {
        @SuppressWarnings("unchecked") // the elements come from arrays of this type
        Class<? extends Throwable>[] permanent = (Class<? extends Throwable>[]) methods.stream()
                .flatMap(method -> Arrays.stream(method.annotation().noRetryOn()))
                .distinct()
                .toArray(Class<?>[]::new);
        boolean strictOrder =
                methods.stream().anyMatch(method -> method.annotation().strictOrder());
        String defaultConcurrency = isTransactional() || strictOrder || takesList() ? "1" : DEFAULT_CONCURRENCY;
        ChildSpec<Connection> child = ChildAttributes.named(
                        bean(), bean() + ", handler '" + name() + "'", "value", name())
                .concurrency(shared("concurrency", FanoutHandler::concurrency, defaultConcurrency))
                .retrySchedule(shared("retrySchedule", FanoutHandler::retrySchedule, ""))
                .maxAttempts(shared("maxAttempts", FanoutHandler::maxAttempts, ""))
                .noRetryOn(permanent)
                .renamedFrom(shared("renamedFrom", FanoutHandler::renamedFrom, ""))
                .delay(shared("delay", FanoutHandler::delay, "0s"))
                .flag(
                        Boolean.parseBoolean(shared("dropBehind", one -> String.valueOf(one.dropBehind()), "")),
                        ChildSpec::dropBehind)
                .timeout(shared("timeout", FanoutHandler::timeout, ""))
                .flag(methods.stream().anyMatch(one -> one.annotation().fromBeginning()), ChildSpec::fromBeginning)
                .flag(methods.stream().anyMatch(one -> one.annotation().fromHistory()), ChildSpec::fromHistory)
                .flag(methods.stream().anyMatch(FanoutHandlerMethod::requiresNew), ChildSpec::transactionPerEvent)
                .flag(strictOrder, ChildSpec::strictOrder)
                .joins(shared("joins", FanoutHandler::joins, ""))
                .child()
                .filter(routes.filter(""));
        if (methods.getFirst().fallback() != null) {
            child = isTransactional()
                    ? child.fallback((event, cause, tx) -> projection.fallBack(event, cause, tx))
                    : child.fallback((event, cause) -> projection.fallBack(event, cause, null));
        }
        child = isTransactional() ? child.transactional(projection) : child.projection(projection);
        if (takesList()) {
            ListHandlerRules.checkOptions(methods.getFirst(), child);
        }
        return child;
    }

    private boolean takesList() {
        return methods.stream().anyMatch(FanoutHandlerMethod::takesList);
    }

    /** Describes the handler with a declaration that {@link #child} has begun. */
    public DeclaredReader reader(ChildSpec<?> child) {
        SortedSet<String> entities = new TreeSet<>();
        SortedSet<String> required = new TreeSet<>();
        methods.forEach(method -> entities.addAll(method.entities()));
        methods.forEach(method -> required.addAll(method.requiredEntities()));
        var beans = methods.stream().map(FanoutHandlerMethod::bean).toList();
        return DeclaredReader.of(beans, child, stream(), entities, required, isReadModel() && !child.isFromBeginning());
    }

    public boolean isReadModel() {
        return reset != null || !tables.isEmpty();
    }

    /** Returns the stream that the annotations name, or the empty string. */
    String stream() {
        return shared("stream", FanoutHandler::stream, "");
    }

    /** Returns the value of an attribute that any of the methods may set. */
    private String shared(String attribute, Function<FanoutHandler, String> read, String fallback) {
        FanoutHandlerMethod source = null;
        String value = fallback;
        for (FanoutHandlerMethod method : methods) {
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

    public String name() {
        return methods.getFirst().name();
    }

    public DeclaredBean bean() {
        return methods.getFirst().bean();
    }

    public boolean isTransactional() {
        return methods.getFirst().transactional();
    }

    public boolean isSerial() {
        return serial;
    }

    public List<FanoutHandlerMethod> methods() {
        return methods;
    }

    public List<String> tables() {
        return tables;
    }

    public EventRoutes routes() {
        return routes;
    }

    public BeanErasures erasures() {
        return erasures;
    }

    /** Obtains and checks the beans. */
    public void resolve() {
        projection.resolve();
    }

    public void checkManagers() {
        if (takesList()) {
            ListHandlerRules.checkManagers(methods);
        } else {
            managers.atStart(isTransactional());
        }
    }

    /** Warns if a blue/green rebuild of the handler's tables would be refused. */
    public void checkTables() {
        HandlerTables declared = projection.generations();
        if (declared != null) {
            declared.warnOfRefusal();
        }
    }

    public boolean isResetBy(NamedReset other) {
        return reset != null
                && name().equals(other.name())
                && reset.bean().name().equals(other.bean().name());
    }
}
