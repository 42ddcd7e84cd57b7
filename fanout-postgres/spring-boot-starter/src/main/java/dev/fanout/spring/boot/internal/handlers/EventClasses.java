// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.append.EventMapping;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.io.ResourceLoader;

/** Finds {@link FanoutEvent} classes. */
final class EventClasses {

    private EventClasses() {}

    /** Lists the classes of the events that a parameter can receive: its own, or the subclasses of a sealed type. */
    static Stream<Class<?>> of(Class<?> parameter) {
        if (!parameter.isSealed() || parameter.isEnum()) {
            return Stream.of(parameter);
        }
        return Stream.concat(
                Modifier.isAbstract(parameter.getModifiers()) ? Stream.empty() : Stream.of(parameter),
                Arrays.stream(parameter.getPermittedSubclasses()).flatMap(EventClasses::of));
    }

    /**
     * Returns the entity types of the event classes in the application's packages. Loads no class.
     *
     * @param resources the context, which has cached the class files since the component scan
     */
    static Set<String> entityTypes(BeanFactory beans, ResourceLoader resources) {
        Set<String> entities = new TreeSet<>();
        if (AutoConfigurationPackages.has(beans)) {
            var scanner = new ClassPathScanningCandidateComponentProvider(false);
            scanner.setResourceLoader(resources);
            scanner.addIncludeFilter((reader, readers) -> {
                reader.getAnnotationMetadata()
                        .getAnnotations()
                        .get(FanoutEvent.class)
                        .synthesize(MergedAnnotation::isPresent)
                        .map(EventMapping::entityType)
                        .ifPresent(entities::add);
                return false;
            });
            AutoConfigurationPackages.get(beans).forEach(scanner::findCandidateComponents);
        }
        return entities;
    }
}
