// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.Filter;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.append.EventMapping;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.constant.ConstantDescs;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.support.ResourcePatternUtils;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.util.ClassUtils;

/** Finds {@link FanoutEvent} classes. Scans each package once per application context. Thread-safe. */
public final class EventClasses {

    /** The event classes of each context, by package. */
    private static final Map<BeanFactory, Map<String, List<AnnotationMetadata>>> SCANNED =
            Collections.synchronizedMap(new WeakHashMap<>());

    private EventClasses() {}

    /** Lists the classes of the events that a parameter can receive: its own, or the subclasses of a sealed type. */
    public static Stream<Class<?>> of(Class<?> parameter) {
        if (!parameter.isSealed() || parameter.isEnum()) {
            return Stream.of(parameter);
        }
        return Stream.concat(
                Modifier.isAbstract(parameter.getModifiers()) ? Stream.empty() : Stream.of(parameter),
                Arrays.stream(parameter.getPermittedSubclasses()).flatMap(EventClasses::of));
    }

    /** Like {@link #of}, but replaces each type without the annotation by its annotated subtypes, if it has any. */
    static List<Class<?>> receivedBy(InvocableMethod method, BeanFactory beans, ResourceLoader resources) {
        ResolvableType parameter = ResolvableType.forType(method.payloadType());
        Set<Class<?>> received = new LinkedHashSet<>();
        for (Class<?> type : of(method.payloadClass()).toList()) {
            List<Class<?>> subtypes = List.of();
            if (typeOf(type) == null) {
                subtypes = fitting(parameter, beans, resources)
                        .filter(type::isAssignableFrom)
                        .toList();
            }
            received.addAll(subtypes.isEmpty() ? List.of(type) : subtypes);
        }
        return List.copyOf(received);
    }

    /** Lists the event classes in the application's packages that fit a parameter. */
    static Stream<Class<?>> fitting(ResolvableType parameter, BeanFactory beans, ResourceLoader resources) {
        return scan(beans, resources).stream()
                .<Class<?>>map(event -> ClassUtils.resolveClassName(event.getClassName(), resources.getClassLoader()))
                .filter(parameter::isAssignableFrom);
    }

    /**
     * Returns the annotation of each event class in the application's packages, by class name. Loads no class.
     *
     * @param resources the context, which has cached the class files since the component scan
     */
    public static Map<String, FanoutEvent> annotations(BeanFactory beans, ResourceLoader resources) {
        Map<String, FanoutEvent> events = new TreeMap<>();
        for (AnnotationMetadata event : scan(beans, resources)) {
            if (!event.isAnnotation()) {
                var annotation = event.getAnnotations().get(FanoutEvent.class);
                events.put(event.getClassName(), annotation.synthesize());
            }
        }
        return events;
    }

    /** Returns whether code in the application's packages calls a constructor of a class. Reads all their class files. */
    public static boolean isConstructed(String className, BeanFactory beans, ResourceLoader resources) {
        String owner = ClassUtils.convertClassNameToResourcePath(className);
        var resolver = ResourcePatternUtils.getResourcePatternResolver(resources);
        try {
            for (String name : packages(beans)) {
                String path = ClassUtils.convertClassNameToResourcePath(name);
                for (Resource file : resolver.getResources("classpath*:" + path + "/**/*.class")) {
                    for (PoolEntry entry :
                            ClassFile.of().parse(file.getContentAsByteArray()).constantPool()) {
                        if (entry instanceof MethodRefEntry method
                                && method.name().equalsString(ConstantDescs.INIT_NAME)
                                && method.owner().name().equalsString(owner)) {
                            return true;
                        }
                    }
                }
            }
            return false;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /**
     * Returns the entity types of the events that pass a filter, according to the application's event classes and the given ones.
     * Refuses a filter that may pass other events, which the selected stream could lack.
     */
    public static SortedSet<String> entitiesOf(
            DeclaredBean bean, @Nullable Filter filter, Stream<Class<?>> taken, ResourceLoader resources) {
        String remedy = "take a class that has @FanoutEvent, or name the stream with stream = ..";
        if (filter == null || filter.isAnyType()) {
            throw bean.refused("it takes events of any type, so fanout cannot tell which to read", remedy);
        }
        List<FanoutEvent> known =
                new ArrayList<>(annotations(bean.factory(), resources).values());
        taken.flatMap(EventClasses::of)
                .flatMap(type -> Stream.concat(Stream.of(type), subclasses(type, bean.factory()).stream()))
                .flatMap(type -> Stream.ofNullable(EventMapping.annotationOf(type)))
                .forEach(known::add);
        SortedSet<String> entities = new TreeSet<>();
        for (String name : Stream.concat(filter.types().stream(), filter.prefixes().stream())
                .toList()) {
            List<FanoutEvent> matching = known.stream()
                    .filter(event -> event.type().startsWith(name) && filter.passesType(event.type()))
                    .toList();
            // A type without a class, such as the tombstone order.deleted, shows its entity type by its name.
            List<FanoutEvent> related = known.stream()
                    .filter(event -> name.startsWith(EventMapping.entityType(event) + "."))
                    .toList();
            if (matching.isEmpty() && related.isEmpty()) {
                throw bean.refused("no event class has the type '" + name + "'", remedy);
            }
            (matching.isEmpty() ? related : matching).forEach(event -> entities.add(EventMapping.entityType(event)));
        }
        return entities;
    }

    /** Returns the event type that a class declares or inherits, or null. */
    public static @Nullable String typeOf(Class<?> payload) {
        FanoutEvent event = EventMapping.annotationOf(payload);
        return event == null ? null : event.type();
    }

    /**
     * Lists the subclasses of an event class that have another event type. Searches the application's packages and that of the
     * class, which may be in a library that the publisher shares. Returns nothing for a type without {@link FanoutEvent}.
     */
    static List<Class<?>> subclasses(Type payload, ConfigurableBeanFactory beans) {
        ResolvableType parameter = ResolvableType.forType(payload);
        Class<?> base = parameter.toClass();
        if (Modifier.isFinal(base.getModifiers()) || typeOf(base) == null) {
            return List.of();
        }
        return withInheriting(base, beans)
                .filter(type -> MergedAnnotations.from(type).isPresent(FanoutEvent.class))
                .filter(type -> parameter.isAssignableFrom(type) && !Objects.equals(typeOf(type), typeOf(base)))
                .toList();
    }

    /** Loads the classes that have or inherit the annotation: the application's, and those in the package of an open event class. */
    public static Stream<Class<?>> withInheriting(Class<?> base, ConfigurableBeanFactory beans) {
        List<String> packages = new ArrayList<>(packages(beans));
        String own = Modifier.isFinal(base.getModifiers()) || typeOf(base) == null ? "" : base.getPackageName();
        if (!own.isEmpty() && packages.stream().noneMatch(name -> (own + ".").startsWith(name + "."))) {
            packages.add(own);
        }
        return scan(packages, beans, new DefaultResourceLoader(beans.getBeanClassLoader()))
                .filter(event -> ClassUtils.isPresent(event.getClassName(), beans.getBeanClassLoader()))
                .<Class<?>>map(event -> ClassUtils.resolveClassName(event.getClassName(), beans.getBeanClassLoader()))
                .distinct();
    }

    /**
     * Returns the class to decode for each event type of the {@link #subclasses}. That is the base class if the subclass is abstract
     * or shares its type, because only the codec can then tell the class.
     *
     * @param payload the type of a handler's parameter
     * @param beans the application's beans
     * @return the classes by event type
     */
    public static Map<String, Class<?>> subclassesByType(Type payload, ConfigurableBeanFactory beans) {
        Class<?> base = ResolvableType.forType(payload).toClass();
        Map<String, Class<?>> byType = new TreeMap<>();
        for (Class<?> subclass : subclasses(payload, beans)) {
            byType.merge(
                    Objects.requireNonNull(typeOf(subclass)),
                    Modifier.isAbstract(subclass.getModifiers()) ? base : subclass,
                    (first, second) -> base);
        }
        return byType;
    }

    /** Scans the application's packages. The first call should pass the context, which has cached their class files. */
    public static List<AnnotationMetadata> scan(BeanFactory beans, ResourceLoader resources) {
        return scan(packages(beans), beans, resources)
                .filter(event -> event.isAnnotated(FanoutEvent.class.getName()))
                .toList();
    }

    private static List<String> packages(BeanFactory beans) {
        return AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
    }

    private static Stream<AnnotationMetadata> scan(List<String> packages, BeanFactory beans, ResourceLoader resources) {
        var scanned = SCANNED.computeIfAbsent(beans, _ -> new ConcurrentHashMap<>());
        return packages.stream().flatMap(name -> scanned.computeIfAbsent(name, _ -> read(name, resources)).stream());
    }

    private static List<AnnotationMetadata> read(String basePackage, ResourceLoader resources) {
        List<AnnotationMetadata> events = new ArrayList<>();
        var scanner = new ClassPathScanningCandidateComponentProvider(false);
        scanner.setResourceLoader(resources);
        var annotated = new AnnotationTypeFilter(FanoutEvent.class, true, true);
        scanner.addIncludeFilter((reader, readers) -> {
            if (annotated.match(reader, readers)) {
                events.add(reader.getAnnotationMetadata());
            }
            return false;
        });
        scanner.findCandidateComponents(basePackage);
        return events;
    }
}
