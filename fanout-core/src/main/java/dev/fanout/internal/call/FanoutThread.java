// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import java.util.concurrent.ThreadFactory;

/** A thread that fanout has started. Its name proves nothing, because an application can name and rename any thread. */
public class FanoutThread extends Thread {

    /** Creates a thread, which the caller starts. */
    public FanoutThread(Runnable task, String name) {
        this(task, name, true);
    }

    private FanoutThread(Runnable task, String name, boolean inheritThreadLocals) {
        super(null, task, name, 0, inheritThreadLocals);
    }

    /** Creates a thread that inherits no thread-local values, which may include the caller's transaction. */
    public static Thread withoutThreadLocals(Runnable task, String name) {
        return new FanoutThread(task, name, false);
    }

    /** Returns a factory of daemon threads that take nothing from the thread that first needs them, which may be a request's. */
    public static ThreadFactory factory(String name) {
        ClassLoader classLoader = currentThread().getContextClassLoader();
        return task -> {
            Thread thread = withoutThreadLocals(task, name);
            thread.setDaemon(true);
            thread.setContextClassLoader(classLoader);
            return thread;
        };
    }

    /** Returns whether fanout has started the current thread. */
    public static boolean isCurrent() {
        return currentThread() instanceof FanoutThread || currentThread() instanceof CallThread;
    }
}
