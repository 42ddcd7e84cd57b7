// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.FanoutListener;
import dev.fanout.internal.runtime.SanitizingLogger;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Forwards the engine's callbacks to the {@link FanoutListener} beans. It looks them up after all singletons exist, so a listener
 * can inject {@code Fanout}. Deliveries start later than that.
 */
public final class ListenerBeans implements SmartInitializingSingleton {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ListenerBeans.class);

    private final ObjectProvider<FanoutListener> provider;
    private volatile List<FanoutListener> listeners = List.of();

    /**
     * Creates the forwarder without instantiating any listener.
     *
     * @param provider the listener beans
     */
    public ListenerBeans(ObjectProvider<FanoutListener> provider) {
        this.provider = provider;
    }

    @Override
    public void afterSingletonsInstantiated() {
        listeners = provider.orderedStream().toList();
    }

    /** {@return a listener that calls every listener bean in order} */
    public FanoutListener asListener() {
        return (FanoutListener) Proxy.newProxyInstance(
                FanoutListener.class.getClassLoader(), new Class<?>[] {FanoutListener.class}, this::forward);
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private @Nullable Object forward(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this, arguments);
        }
        Throwable first = null;
        for (FanoutListener listener : listeners) {
            try {
                method.invoke(listener, arguments);
            } catch (InvocationTargetException failure) {
                LOG.debug("listener {} failed", listener.getClass().getName(), failure.getCause());
                first = first == null ? failure.getCause() : first;
            }
        }
        if (first != null) {
            throw first; // the engine logs it, throttled
        }
        return null;
    }
}
