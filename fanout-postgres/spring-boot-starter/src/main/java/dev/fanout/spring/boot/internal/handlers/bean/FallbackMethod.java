// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.transaction.JoiningAttributeSource;
import dev.fanout.spring.boot.internal.transaction.SpringDeliveryInterceptor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.util.ReflectionUtils.MethodFilter;

/**
 * The method that {@link FanoutHandler#fallback()} names, with a checked signature and transaction attributes.
 *
 * @param transaction the {@code @Transactional} of the fallback or its class
 * @param requiresNew whether it has {@code REQUIRES_NEW}, and its proxy must join the delivery's transaction instead
 */
public record FallbackMethod(
        InvocableMethod invocable, @Nullable MethodTransaction transaction, boolean requiresNew) {

    /** Finds the overload that takes the handler's parameters and then the cause. */
    static FallbackMethod of(DeclaredBean bean, InvocableMethod handler, String name, boolean transactional) {
        List<Class<?>> expected = Stream.concat(
                        parameters(bean, handler.method()).stream(), Stream.<Class<?>>of(String.class))
                .toList();
        List<Method> candidates = named(bean.type(), name);
        Method method = candidates.stream()
                .filter(one -> one.getReturnType() == void.class
                        && parameters(bean, one).equals(expected))
                .findFirst()
                .orElseThrow(() -> missing(bean, handler.method(), name, expected, !candidates.isEmpty()));
        MethodTransaction transaction = MethodTransaction.of(bean, method).orElse(null);
        InvocableMethod invocable = handler.fallback(bean, method);
        if (!transactional || transaction == null) {
            return new FallbackMethod(invocable, transaction, false);
        }
        int propagation = transaction.attribute().getPropagationBehavior();
        if (propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED
                || propagation == TransactionDefinition.PROPAGATION_NEVER) {
            throw bean.refused(
                    method,
                    "the fallback of a transactional handler runs in the delivery's transaction, which NOT_SUPPORTED and"
                            + " NEVER exclude",
                    "give it a @Transactional without that propagation");
        }
        transaction.refuseStricterIsolation();
        return new FallbackMethod(
                invocable, transaction, propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    }

    /**
     * Lists the methods that an attribute names, inherited ones included. Kotlin appends {@code -hash} to the name of a function that
     * takes a value class, and {@code $module} to that of an internal one. Its helpers, such as {@code name$default}, are static.
     */
    public static List<Method> named(Class<?> owner, String name) {
        MethodFilter named = candidate -> candidate.getName().equals(name)
                || (candidate.getName().matches(Pattern.quote(name) + "[-$].+")
                        && !Modifier.isStatic(candidate.getModifiers())
                        && !candidate.isSynthetic());
        return List.copyOf(MethodIntrospector.selectMethods(owner, named));
    }

    /** Resolves type variables, because only one of the two methods may be in a generic superclass. */
    private static List<Class<?>> parameters(DeclaredBean bean, Method method) {
        return IntStream.range(0, method.getParameterCount())
                .<Class<?>>mapToObj(i -> ResolvableType.forMethodParameter(method, i, bean.type())
                        .toClass())
                .toList();
    }

    private static RuntimeException missing(
            DeclaredBean bean, Method handler, String name, List<Class<?>> parameters, boolean nameExists) {
        String signature =
                parameters.stream().map(Class::getSimpleName).collect(Collectors.joining(", ", name + "(", ")"));
        return bean.refused(
                handler,
                "its fallback must be the method void " + signature + ", which "
                        + bean.type().getSimpleName() + " lacks",
                (nameExists
                        ? "return void, and take the handler's parameters and then a String. That is the summary"
                                + " of the last failure, because the exception itself is not stored"
                        : "add it, or correct the attribute fallback, which takes no placeholder. If a @Bean"
                                + " method creates the bean, declare its class as the return type"));
    }

    /** Returns the form that goes through the bean's proxy. */
    public FallbackMethod invocableOn(DeclaredBean bean, Object instance) {
        if (requiresNew && transaction != null) {
            transaction.prepareToJoin();
        }
        return new FallbackMethod(invocable.invocableOn(bean, instance), transaction, requiresNew);
    }

    public FallbackMethod decodingTo(Class<?> payload) {
        return new FallbackMethod(invocable.decodingTo(payload), transaction, requiresNew);
    }

    public void call(Object instance, Event event, String cause, @Nullable Connection tx) throws Exception {
        if (requiresNew && transaction != null) {
            JoiningAttributeSource.join(transaction.method(), () -> invocable.fallBack(instance, event, cause, tx));
        } else {
            invocable.fallBack(instance, event, cause, tx);
        }
        SpringDeliveryInterceptor.flushAfter(event, Outcome.applied());
    }
}
