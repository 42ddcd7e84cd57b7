// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.sinks;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.ClassUtils;

/** Reads the application's connection settings from its beans and properties. */
record HostSettings(ConfigurableListableBeanFactory beans, Binder binder) {

    /** Returns whether the application has a class. Code that names a class of an optional module MUST ask this before it loads. */
    boolean has(String className) {
        return ClassUtils.isPresent(className, beans.getBeanClassLoader());
    }

    /** Returns the prefix of the search server's properties. Those of Spring Data OpenSearch count if they are set, unless Boot's name a server. */
    String searchPrefix() {
        boolean isOpenSearch =
                !binder.bind("spring.elasticsearch.uris", String[].class).isBound()
                        && (binder.bind("opensearch.uris", String[].class).isBound()
                                || !text("opensearch.username").isEmpty())
                        && has("org.opensearch.spring.boot.autoconfigure.OpenSearchProperties");
        return isOpenSearch ? "opensearch." : "spring.elasticsearch.";
    }

    <T> @Nullable T bean(Class<T> type) {
        try {
            return beans.getBeanProvider(type).getIfAvailable();
        } catch (NoUniqueBeanDefinitionException several) {
            throw new IllegalArgumentException(
                    "the beans " + several.getBeanNamesFound() + " are each a " + type.getSimpleName()
                            + "; mark the one for the sink as @Primary",
                    several);
        }
    }

    <T> T value(String key, Class<T> type, T standard) {
        return binder.bind(key, type).orElseGet(() -> standard);
    }

    String text(String key) {
        return value(key, String.class, "");
    }
}
