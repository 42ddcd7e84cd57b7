// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.internal.call.HandlerEntry;
import dev.fanout.spring.boot.internal.append.JobTransaction;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.target.EmptyTargetSource;

/**
 * Tells {@link HandlerEntry} of the failures that a bean's proxy throws before the method, as when it cannot open a transaction
 * or create a scoped bean. The exception does not show that, because the method may call another proxy.
 *
 * <p>The proxy gets a first and a last interceptor, which ignore the application's own calls. The first moves the call's flag
 * from the thread to the invocation, because other advice may proceed on another thread. The last sets the flag, and runs
 * the advice of {@link JobTransaction}. A frozen or opaque proxy takes no interceptor, so a failure of its advice counts as an attempt,
 * and its jobs run at least once.
 */
public final class ProxyEntry {

    private static final String FLAG = ProxyEntry.class.getName();
    private static final ThreadLocal<@Nullable Entry> STARTING = new ThreadLocal<>();

    private record Entry(AtomicBoolean entered, MethodInterceptor advice) {}

    private static final MethodInterceptor FIRST = invocation -> {
        ((ProxyMethodInvocation) invocation).setUserAttribute(FLAG, STARTING.get());
        STARTING.remove();
        return invocation.proceed();
    };

    private static final MethodInterceptor LAST = invocation -> {
        if (!(((ProxyMethodInvocation) invocation).getUserAttribute(FLAG) instanceof Entry entry)) {
            return invocation.proceed();
        }
        entry.entered().set(true);
        // The target of a scoped proxy can be a proxy too.
        return call(
                        invocation.getThis(),
                        () -> Optional.ofNullable(entry.advice().invoke(invocation)))
                .orElse(null);
    };

    /** A call of one of the bean's methods. */
    public interface Call<R extends @Nullable Object, X extends Throwable> {
        R run() throws X;
    }

    private ProxyEntry() {}

    public static <R extends @Nullable Object, X extends Throwable> R call(@Nullable Object bean, Call<R, X> call)
            throws X {
        if (!(bean instanceof Advised proxy) || !intercept(proxy)) {
            return call.run();
        }
        AtomicBoolean entered = new AtomicBoolean();
        STARTING.set(new Entry(entered, JobTransaction.advice().orElse(MethodInvocation::proceed)));
        try {
            return call.run();
        } catch (Throwable failure) {
            if (!entered.get()) {
                HandlerEntry.mark(failure);
            }
            throw failure;
        } finally {
            STARTING.remove();
        }
    }

    /** Returns whether the proxy has the interceptors. Without a target, its own advice is the handler. */
    private static synchronized boolean intercept(Advised proxy) {
        boolean possible = !proxy.isFrozen() && !(proxy.getTargetSource() instanceof EmptyTargetSource);
        if (possible && proxy.indexOf(LAST) < 0) {
            proxy.addAdvice(0, FIRST);
            proxy.addAdvice(LAST);
        }
        return possible;
    }
}
