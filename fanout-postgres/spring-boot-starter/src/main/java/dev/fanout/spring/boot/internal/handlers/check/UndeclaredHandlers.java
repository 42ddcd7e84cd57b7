// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.internal.PhasedLifecycle;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.job.JobMethods;
import dev.fanout.spring.boot.internal.handlers.lifecycle.SubscriberBeans;
import java.lang.annotation.Annotation;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Refuses annotations that fanout could not see when it read the bean definitions. The definition of a lazy bean shows only the
 * return type of its {@code @Bean} method, and a built engine takes no further handler. The refusal fails the start before any
 * delivery, or the creation of a bean that is first needed later. Thread-safe.
 */
public final class UndeclaredHandlers extends PhasedLifecycle implements BeanPostProcessor, ApplicationContextAware {

    private record Declared(
            List<DeclaredBean> children,
            List<DeclaredBean> handlers,
            List<DeclaredBean> subscribers,
            List<FanoutHandlerMethod> jobs) {}

    private final Set<DeclaredBean> created = ConcurrentHashMap.newKeySet();
    private @Nullable ConfigurableApplicationContext context;
    private volatile @Nullable Declared declared;

    /** Creates the post-processor. */
    public UndeclaredHandlers() {
        super(Integer.MIN_VALUE);
    }

    @Override
    public void setApplicationContext(ApplicationContext context) {
        this.context = (ConfigurableApplicationContext) context;
    }

    @Override
    public Object postProcessAfterInitialization(Object instance, String name) {
        if (context != null && context.containsBeanDefinition(name)) {
            DeclaredBean bean = new DeclaredBean(
                    name, DeclaredBean.targetClass(instance), context.getBeanFactory(), context.getEnvironment(), null);
            Declared known = created.add(bean) ? declared : null;
            try {
                if (known != null) {
                    check(bean, known);
                }
            } catch (StartRefusedException refusal) {
                created.remove(bean); // so that the next attempt fails too
                throw refusal;
            }
        }
        return instance;
    }

    @Override
    public void start() {
        ApplicationContext refreshed = Objects.requireNonNull(context);
        HandlerRegistry registry = refreshed.getBean(HandlerRegistry.class);
        Declared found = new Declared(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        registry.projections().forEach(one -> found.children().add(one.bean()));
        registry.consumers().forEach(one -> found.children().add(one.bean()));
        registry.consumers().forEach(one -> found.jobs().addAll(one.jobs()));
        registry.namedMethods().forEach(method -> found.handlers().add(method.bean()));
        refreshed
                .getBeanProvider(SubscriberBeans.class)
                .ifUnique(one -> found.subscribers().addAll(one.beans()));
        registry.schedules().forEach(one -> found.handlers().add(one.bean()));
        declared = found;
        running = true;
        created.forEach(bean -> check(bean, found));
    }

    /** Does nothing, because the checks continue after a restart. */
    @Override
    public void stop() {}

    private void check(DeclaredBean bean, Declared known) {
        check(bean, FanoutProjection.class, known.children());
        check(bean, FanoutConsumer.class, known.children());
        checkMethods(bean, FanoutProjection.class, known);
        checkMethods(bean, FanoutConsumer.class, known);
        check(bean, FanoutHandler.class, known.handlers());
        check(bean, FanoutSubscriber.class, known.subscribers());
        check(bean, FanoutScheduled.class, known.handlers());
    }

    /** These annotations compile on any method, but apply only to a job and to one that returns a bean. */
    private void checkMethods(DeclaredBean bean, Class<? extends Annotation> annotation, Declared known) {
        EventRoutes.annotated(bean, annotation).stream()
                .filter(method -> !AnnotatedElementUtils.hasAnnotation(method, Bean.class))
                .filter(method -> known.children().stream().noneMatch(one -> method.equals(one.factoryMethod())))
                .filter(method -> annotation != FanoutConsumer.class
                        || known.jobs().stream()
                                .noneMatch(job -> isSame(job.bean(), bean) && job.isDeclaredAs(method, bean.type())))
                .findFirst()
                .ifPresent(method -> {
                    String job = annotation == FanoutConsumer.class ? " without a value" : "";
                    String because = "fanout would never call it, because ";
                    throw JobMethods.isJob(method)
                            ? bean.refused(
                                    method,
                                    because + "the bean's declared type lacks it",
                                    "declare " + bean.type().getSimpleName()
                                            + " as the return type of the @Bean method")
                            : bean.refused(
                                    method,
                                    because + "@" + annotation.getSimpleName() + job
                                            + " applies only to a class or a @Bean method",
                                    "move the annotation to the class and add @OnEvent to the method, or add @Bean");
                });
    }

    private void check(DeclaredBean bean, Class<? extends Annotation> annotation, List<DeclaredBean> declared) {
        boolean annotated = (annotation == FanoutProjection.class || annotation == FanoutConsumer.class)
                ? AnnotatedElementUtils.hasAnnotation(bean.type(), annotation)
                : !EventRoutes.annotated(bean, annotation).isEmpty();
        if (annotated && declared.stream().noneMatch(one -> isSame(one, bean))) {
            throw bean.refused(
                    "fanout would never call it, because the bean's declared type lacks @" + annotation.getSimpleName(),
                    "declare " + bean.type().getSimpleName() + " as the return type of the @Bean method");
        }
    }

    /** A scoped proxy or a second {@code @Bean} method can expose a declared bean under another name. */
    private boolean isSame(DeclaredBean one, DeclaredBean bean) {
        return one.name().equals(bean.name())
                || one.type() == bean.type()
                || created.stream().anyMatch(other -> other.name().equals(one.name()) && other.type() == bean.type());
    }
}
