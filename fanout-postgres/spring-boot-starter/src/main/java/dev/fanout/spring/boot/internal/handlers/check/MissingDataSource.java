// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.job.JobMethods;
import java.util.List;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.PropertyResolver;
import org.springframework.util.ClassUtils;

/**
 * Refuses the start if handlers have no engine, because Spring Boot creates no {@code DataSource} beside R2DBC.
 *
 * @param factory the application's beans
 * @param properties resolves placeholders
 * @param appendOnly whether the handlers are meant to run in other processes
 */
public record MissingDataSource(
        ConfigurableListableBeanFactory factory, PropertyResolver properties, boolean appendOnly)
        implements SmartInitializingSingleton {

    /** The name of the type whose bean turns off Spring Boot's {@code DataSource}. */
    public static final String R2DBC = "io.r2dbc.spi.ConnectionFactory";

    @Override
    public void afterSingletonsInstantiated() {
        if (appendOnly
                || hasBean(Fanout.class)
                || !hasBean(ClassUtils.resolveClassName(R2DBC, factory.getBeanClassLoader()))) {
            return;
        }
        List<String> idle = DeclaredBean.all(factory, properties).stream()
                .filter(MissingDataSource::receivesEvents)
                .map(DeclaredBean::name)
                .toList();
        if (!idle.isEmpty()) {
            throw StartRefusedException.of(
                    "the beans " + idle + " would receive no event, because fanout needs a JDBC"
                            + " DataSource, and Spring Boot ignores spring.datasource.url beside R2DBC",
                    "define a DataSource bean as in"
                            + " docs/recipes/publish-from-webflux.md, or set fanout.enabled=false");
        }
    }

    private boolean hasBean(Class<?> type) {
        return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(factory, type, true, false).length > 0;
    }

    private static boolean receivesEvents(DeclaredBean bean) {
        return bean.annotation(FanoutProjection.class) != null
                || bean.annotation(FanoutConsumer.class) != null
                || EventRoutes.annotated(bean, FanoutConsumer.class).stream().anyMatch(JobMethods::isJob)
                || !EventRoutes.annotated(bean, FanoutHandler.class).isEmpty()
                || !EventRoutes.annotated(bean, FanoutScheduled.class).isEmpty()
                || !EventRoutes.annotated(bean, FanoutSubscriber.class).isEmpty();
    }
}
