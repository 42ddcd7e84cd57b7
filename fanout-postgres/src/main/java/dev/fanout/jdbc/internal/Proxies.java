// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/** Creates dynamic proxies of JDBC interfaces, and forwards their calls. */
public final class Proxies {

    private Proxies() {}

    public static Object newProxy(InvocationHandler handler, Class<?>... interfaces) {
        return Proxy.newProxyInstance(Proxies.class.getClassLoader(), interfaces, handler);
    }

    /** Calls the method on the target, and throws its exception unwrapped. */
    public static Object forward(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
