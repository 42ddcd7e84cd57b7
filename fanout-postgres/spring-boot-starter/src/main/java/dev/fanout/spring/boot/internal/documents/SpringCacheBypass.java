// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.documents.internal.definition.LoaderCall;
import java.lang.reflect.Method;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheableOperation;

/**
 * Hides {@code @Cacheable} from Spring's cache interceptor during a loader's call, so that the method runs and its cache stays
 * unchanged. A change by SQL evicts nothing, so the loader would otherwise publish old values.
 */
final class SpringCacheBypass implements CacheOperationSource {

    private final CacheOperationSource delegate;

    private SpringCacheBypass(CacheOperationSource delegate) {
        this.delegate = delegate;
    }

    /** Covers the interceptors of a context and its ancestors. */
    static void install(ConfigurableListableBeanFactory beans) {
        for (CacheAspectSupport interceptor :
                beans.getBeansOfType(CacheAspectSupport.class, false, false).values()) {
            CacheOperationSource source = interceptor.getCacheOperationSource();
            if (source != null && !(source instanceof SpringCacheBypass)) {
                interceptor.setCacheOperationSource(new SpringCacheBypass(source));
            }
        }
        if (beans.getParentBeanFactory() instanceof ConfigurableListableBeanFactory parent) {
            install(parent);
        }
    }

    @Override
    public @Nullable Collection<CacheOperation> getCacheOperations(Method method, @Nullable Class<?> targetClass) {
        Collection<CacheOperation> operations = delegate.getCacheOperations(method, targetClass);
        return operations == null || LoaderCall.current() == null
                ? operations
                : operations.stream()
                        .filter(operation -> !(operation instanceof CacheableOperation))
                        .toList();
    }
}
