// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import java.lang.annotation.Annotation;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Warns, once per bean, about annotations that fanout could not see when it read the bean definitions. The definition of a lazy
 * bean shows only the return type of its {@code @Bean} method, and a built engine takes no further handler. Thread-safe.
 */
public final class UndeclaredHandlers
        implements BeanPostProcessor, ApplicationContextAware, ApplicationListener<ContextRefreshedEvent> {

    private static final Logger LOG = LoggerFactory.getLogger(UndeclaredHandlers.class);

    private record Declared(List<DeclaredBean> children, List<DeclaredBean> handlers, List<DeclaredBean> subscribers) {}

    private final Set<DeclaredBean> created = ConcurrentHashMap.newKeySet();
    private final Queue<DeclaredBean> unchecked = new ConcurrentLinkedQueue<>();
    private @Nullable ConfigurableApplicationContext context;
    private volatile @Nullable Declared declared;

    /** Creates the post-processor. */
    public UndeclaredHandlers() {}

    @Override
    public void setApplicationContext(ApplicationContext context) {
        this.context = (ConfigurableApplicationContext) context;
    }

    @Override
    public Object postProcessAfterInitialization(Object instance, String name) {
        if (context != null && context.containsBeanDefinition(name)) {
            DeclaredBean bean = new DeclaredBean(
                    name, DeclaredBean.targetClass(instance), context.getBeanFactory(), context.getEnvironment(), null);
            if (created.add(bean)) {
                unchecked.add(bean);
                checkCreatedBeans();
            }
        }
        return instance;
    }

    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        ApplicationContext refreshed = event.getApplicationContext();
        if (!refreshed.equals(context)) {
            return;
        }
        HandlerRegistry registry = refreshed.getBean(HandlerRegistry.class);
        Declared found = new Declared(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        registry.projections().forEach(one -> found.children().add(one.bean()));
        registry.consumers().forEach(one -> found.children().add(one.bean()));
        registry.handlers()
                .forEach(one -> one.methods().forEach(method -> found.handlers().add(method.bean())));
        refreshed
                .getBeanProvider(SubscriberBeans.class)
                .ifUnique(one -> found.subscribers().addAll(one.beans()));
        declared = found;
        checkCreatedBeans();
    }

    private void checkCreatedBeans() {
        Declared known = declared;
        if (known == null) {
            return;
        }
        for (DeclaredBean bean = unchecked.poll(); bean != null; bean = unchecked.poll()) {
            check(bean, FanoutProjection.class, known.children());
            check(bean, FanoutConsumer.class, known.children());
            checkMethods(bean, FanoutProjection.class, known.children());
            checkMethods(bean, FanoutConsumer.class, known.children());
            check(bean, FanoutHandler.class, known.handlers());
            check(bean, FanoutSubscriber.class, known.subscribers());
        }
    }

    /** These annotations compile on any method, but apply only to one that returns a bean. */
    private static void checkMethods(
            DeclaredBean bean, Class<? extends Annotation> annotation, List<DeclaredBean> declared) {
        EventRoutes.annotated(bean, annotation).stream()
                .filter(method -> !AnnotatedElementUtils.hasAnnotation(method, Bean.class))
                .filter(method -> declared.stream().noneMatch(one -> method.equals(one.factoryMethod())))
                .forEach(method -> LOG.warn(
                        "{} has @{} on its method {}, which fanout never calls. Move the annotation to the class, and add @OnEvent to the method",
                        bean,
                        annotation.getSimpleName(),
                        method.getName()));
    }

    private static void check(DeclaredBean bean, Class<? extends Annotation> annotation, List<DeclaredBean> declared) {
        boolean annotated = (annotation == FanoutProjection.class || annotation == FanoutConsumer.class)
                ? AnnotatedElementUtils.hasAnnotation(bean.type(), annotation)
                : !EventRoutes.annotated(bean, annotation).isEmpty();
        // A scoped proxy or a second @Bean method can expose a declared bean under another name.
        if (annotated
                && declared.stream().noneMatch(one -> one.name().equals(bean.name()) || one.type() == bean.type())) {
            LOG.warn(
                    "{} has @{}, but fanout never calls it, because the bean's declared type lacks that annotation. Declare {} as the return type of the @Bean method",
                    bean,
                    annotation.getSimpleName(),
                    bean.type().getSimpleName());
        }
    }
}
