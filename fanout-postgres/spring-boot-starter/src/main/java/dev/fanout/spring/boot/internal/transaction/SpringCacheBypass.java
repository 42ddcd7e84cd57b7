// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;

/** Hides annotations such as {@code @Cacheable} from Spring's cache interceptor, so that the method runs and its cache stays unchanged. */
public final class SpringCacheBypass implements CacheOperationSource {

    /** Selects the operations to hide from the current thread's call. */
    @FunctionalInterface
    public interface Rule {

        /** Returns the operations that remain of a method's. */
        Collection<CacheOperation> visible(Collection<CacheOperation> operations);
    }

    private final CacheOperationSource delegate;
    private final Set<Rule> rules = new CopyOnWriteArraySet<>();

    private SpringCacheBypass(CacheOperationSource delegate) {
        this.delegate = delegate;
    }

    /** Covers the interceptors of a context and its ancestors. The rule MUST be a constant, because contexts can share an ancestor. */
    public static void install(ConfigurableListableBeanFactory beans, Rule rule) {
        interceptors(beans).forEach(interceptor -> install(interceptor, rule));
    }

    private static synchronized void install(CacheAspectSupport interceptor, Rule rule) {
        CacheOperationSource source = interceptor.getCacheOperationSource();
        if (source != null) {
            SpringCacheBypass bypass =
                    source instanceof SpringCacheBypass installed ? installed : new SpringCacheBypass(source);
            bypass.rules.add(rule);
            interceptor.setCacheOperationSource(bypass);
        }
    }

    static List<CacheAspectSupport> interceptors(ConfigurableListableBeanFactory beans) {
        List<CacheAspectSupport> all = new ArrayList<>(
                beans.getBeansOfType(CacheAspectSupport.class, false, false).values());
        if (beans.getParentBeanFactory() instanceof ConfigurableListableBeanFactory parent) {
            all.addAll(interceptors(parent));
        }
        return all;
    }

    @Override
    public @Nullable Collection<CacheOperation> getCacheOperations(Method method, @Nullable Class<?> targetClass) {
        Collection<CacheOperation> operations = delegate.getCacheOperations(method, targetClass);
        if (operations == null) {
            return null;
        }
        for (Rule rule : rules) {
            operations = rule.visible(operations);
        }
        return operations;
    }
}
