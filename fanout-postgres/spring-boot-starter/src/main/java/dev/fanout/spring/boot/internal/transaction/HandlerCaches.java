// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.TransientDataAccessException;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The Spring caches that a handler with {@code tables} uses. They hold values of the live tables, so a call that fills copies
 * neither reads nor changes them, and they are cleared when the live rows have been replaced. Thread-safe.
 *
 * <p>The process that clears them may not have filled the copies. It therefore reads the annotations of the handler's beans and
 * of their dependencies, and adds those that it has hidden, which covers beans that the handler looks up.
 */
public final class HandlerCaches {

    private static final Logger LOG = LoggerFactory.getLogger(HandlerCaches.class);

    private static final SpringCacheBypass.Rule BYPASS = operations -> {
        HandlerCaches filling = CopyingTransaction.caches();
        if (filling == null) {
            return operations;
        }
        filling.hidden.addAll(operations);
        return List.of();
    };

    private final ConfigurableListableBeanFactory beans;
    private final List<String> handlerBeans;
    private final Set<CacheOperation> hidden = ConcurrentHashMap.newKeySet();

    public HandlerCaches(ConfigurableListableBeanFactory beans, List<String> handlerBeans) {
        this.beans = beans;
        this.handlerBeans = handlerBeans;
    }

    /** MUST precede the first {@link CopyingTransaction}. */
    public void installBypass() {
        SpringCacheBypass.install(beans, BYPASS);
    }

    /** Clears the caches immediately, also inside a transaction. */
    public void clear() {
        for (CacheAspectSupport interceptor : SpringCacheBypass.interceptors(beans)) {
            Set<CacheOperation> operations = new HashSet<>(hidden);
            CacheOperationSource source = interceptor.getCacheOperationSource();
            if (source != null) {
                Set<String> visited = new HashSet<>();
                handlerBeans.forEach(name -> collect(name, source, visited, operations));
            }
            Set<Cache> caches = new HashSet<>();
            operations.forEach(operation -> tryClearing(
                    String.join(", ", operation.getCacheNames()), () -> resolve(operation, interceptor, caches)));
            caches.forEach(cache -> tryClearing(cache.getName(), cache::invalidate));
        }
    }

    /**
     * Throws only for an outage, because the handler waits until {@link #clear} succeeds. Other failures can be permanent, as with a
     * manager that needs a tenant, or a server that forbids listing its keys.
     */
    private static void tryClearing(String cache, Runnable step) {
        try {
            step.run();
        } catch (DataAccessResourceFailureException | TransientDataAccessException outage) {
            throw outage;
        } catch (RuntimeException failure) {
            LOG.warn(
                    "could not clear the cache '{}' for a rebuild. If it holds values of the rebuilt tables, clear it yourself",
                    cache,
                    failure);
        }
    }

    private void collect(
            String bean, CacheOperationSource source, Set<String> visited, Set<CacheOperation> operations) {
        if (!visited.add(bean) || !beans.containsBean(bean)) {
            return;
        }
        Object singleton = beans.getSingleton(bean);
        Class<?> type = singleton == null || singleton instanceof FactoryBean
                ? beans.getType(bean, false)
                : AopProxyUtils.ultimateTargetClass(singleton);
        // A singleton that is no proxy has no cache operations, and reflection may fail on its optional dependencies.
        if (type != null && (singleton == null || singleton instanceof FactoryBean || AopUtils.isAopProxy(singleton))) {
            Class<?> target = ClassUtils.getUserClass(type);
            for (Method method :
                    ReflectionUtils.getUniqueDeclaredMethods(target, ReflectionUtils.USER_DECLARED_METHODS)) {
                Collection<CacheOperation> declared = source.getCacheOperations(method, target);
                if (declared != null) {
                    operations.addAll(declared);
                }
            }
        }
        for (String dependency : beans.getDependenciesForBean(bean)) {
            collect(dependency, source, visited, operations);
        }
    }

    private void resolve(CacheOperation operation, CacheAspectSupport interceptor, Set<Cache> caches) {
        CacheResolver resolver;
        if (!operation.getCacheResolver().isEmpty()) {
            resolver = beans.getBean(operation.getCacheResolver(), CacheResolver.class);
        } else if (!operation.getCacheManager().isEmpty()) {
            resolver = new SimpleCacheResolver(beans.getBean(operation.getCacheManager(), CacheManager.class));
        } else {
            resolver = interceptor.getCacheResolver();
        }
        if (resolver instanceof SimpleCacheResolver simple && simple.getClass() == SimpleCacheResolver.class) {
            add(simple.getCacheManager(), operation.getCacheNames(), caches);
        } else {
            // The application's own resolver may choose any cache for a call, such as one for each tenant.
            BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, CacheManager.class)
                    .values()
                    .forEach(manager -> add(manager, manager.getCacheNames(), caches));
        }
    }

    private static void add(CacheManager manager, Collection<String> names, Set<Cache> caches) {
        for (String name : names) {
            Cache cache = manager.getCache(name);
            if (cache != null) {
                caches.add(cache);
            }
        }
    }
}
