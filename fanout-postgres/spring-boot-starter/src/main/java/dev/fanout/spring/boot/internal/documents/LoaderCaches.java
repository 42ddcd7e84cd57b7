// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.documents.internal.definition.LoaderCall;
import dev.fanout.spring.boot.internal.transaction.SpringCacheBypass;
import java.util.Collection;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheableOperation;

/** Hides {@code @Cacheable} during a loader's call. A change by SQL evicts nothing, so the loader would otherwise publish old values. */
enum LoaderCaches implements SpringCacheBypass.Rule {
    INSTANCE;

    @Override
    public Collection<CacheOperation> visible(Collection<CacheOperation> operations) {
        return LoaderCall.current() == null
                ? operations
                : operations.stream()
                        .filter(operation -> !(operation instanceof CacheableOperation))
                        .toList();
    }
}
