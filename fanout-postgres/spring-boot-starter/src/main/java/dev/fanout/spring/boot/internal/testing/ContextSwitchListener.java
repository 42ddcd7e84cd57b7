// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.testing;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.SpringProperties;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.TestExecutionListeners;
import org.springframework.test.context.TestExecutionListeners.MergeMode;
import org.springframework.test.context.support.AbstractTestExecutionListener;
import org.springframework.util.ClassUtils;

/**
 * Tracks which contexts the running tests use, and has {@link CachedContexts} pause the others. Spring pauses idle contexts itself,
 * but not that of a class whose nested class runs in another context.
 */
final class ContextSwitchListener extends AbstractTestExecutionListener implements ContextCustomizerFactory {

    /** The context of each running test class and test method. */
    private static final Map<Object, ApplicationContext> IN_USE = new HashMap<>();

    /** After {@code @DirtiesContext} and injection (2000), and before transactions and SQL scripts. */
    @Override
    public int getOrder() {
        return 2100;
    }

    @Override
    public void beforeTestClass(TestContext test) {
        use(test.getTestClass(), test);
    }

    @Override
    public void beforeTestMethod(TestContext test) {
        use(test.getTestClass(), test);
        use(method(test), test);
    }

    @Override
    public void afterTestMethod(TestContext test) {
        synchronized (IN_USE) {
            IN_USE.remove(method(test));
        }
    }

    @Override
    public void afterTestClass(TestContext test) {
        Class<?> testClass = test.getTestClass();
        synchronized (IN_USE) {
            IN_USE.remove(testClass);
            Class<?> outer = ClassUtils.isInnerClass(testClass) ? testClass.getEnclosingClass() : null;
            ApplicationContext context = IN_USE.get(outer);
            if (outer != null && context != null) {
                use(outer, outer, context);
            }
        }
    }

    /** Also runs for a class that replaces the default listeners, and so could not resume its context. */
    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        TestExecutionListeners listeners =
                TestContextAnnotationUtils.findMergedAnnotation(testClass, TestExecutionListeners.class);
        if (listeners != null && listeners.mergeMode() == MergeMode.REPLACE_DEFAULTS) {
            CachedContexts.resumeAll();
        }
        return "never".equalsIgnoreCase(SpringProperties.getProperty("spring.test.context.cache.pause"))
                ? null
                : new Customizer();
    }

    private static Object method(TestContext test) {
        return List.of(Thread.currentThread(), test.getTestMethod());
    }

    /** Does not load the context. The customizer handles a new one. */
    private static void use(Object user, TestContext test) {
        if (test.hasApplicationContext()) {
            use(user, test.getTestClass(), test.getApplicationContext());
        }
    }

    private static void use(Object user, Class<?> testClass, ApplicationContext context) {
        synchronized (IN_USE) {
            IN_USE.put(user, context);
            Map<Object, ApplicationContext> others = new HashMap<>(IN_USE);
            List<ApplicationContext> outer = new ArrayList<>();
            for (Class<?> inner = testClass; ClassUtils.isInnerClass(inner); inner = inner.getEnclosingClass()) {
                Optional.ofNullable(others.remove(inner.getEnclosingClass())).ifPresent(outer::add);
            }
            CachedContexts.activate(context, List.copyOf(others.values()), outer);
        }
    }

    /** Switches before the application's runners append. All instances are equal, so they do not defeat context caching. */
    private record Customizer() implements ContextCustomizer {

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            context.addApplicationListener(event -> {
                if (event instanceof ContextRefreshedEvent && context.equals(event.getSource())) {
                    CachedContexts.register(context);
                    use(configuration.getTestClass(), configuration.getTestClass(), context);
                }
            });
        }
    }
}
