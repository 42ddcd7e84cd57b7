// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.FanoutProperties.Publish;
import dev.fanout.spring.boot.internal.append.PublishedEventListener;
import dev.fanout.spring.boot.internal.append.TransactionTracker;
import dev.fanout.spring.boot.internal.append.TransactionalEventAppender;
import dev.fanout.spring.boot.internal.transaction.TransactionManagers;
import java.sql.Connection;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

/** Provides the {@link EventAppender} and appends published events through it. */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnProperty(name = "fanout.enabled", matchIfMissing = true)
@ConditionalOnBean(Fanout.class)
@Conditional(OnSelectedDataSourceCondition.class)
public final class FanoutAppenderAutoConfiguration {

    FanoutAppenderAutoConfiguration() {}

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static TransactionTracker fanoutTransactionTracker(
            Environment environment, ObjectProvider<PublishedEventListener> listener) {
        // Created first, the listener is destroyed last. Once Spring has removed it, a transaction would commit without
        // its events.
        listener.getIfUnique();
        Publish publish =
                Binder.get(environment).bind("fanout.publish", Publish.class).orElse(Publish.IMMEDIATE);
        return new TransactionTracker(publish == Publish.AT_COMMIT);
    }

    @Bean
    @ConditionalOnMissingBean
    EventAppender fanoutEventAppender(ObjectProvider<Fanout<Connection>> fanout, ListableBeanFactory beans) {
        return new TransactionalEventAppender(
                fanout::getObject, DataSourceSelection.select(beans), () -> TransactionManagers.hasJta(beans));
    }

    // A child context also publishes to its parent, so a listener in each would append every event twice.
    @Bean
    @ConditionalOnMissingBean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static PublishedEventListener fanoutPublishedEventListener(
            ObjectProvider<EventAppender> appender, ListableBeanFactory beans) {
        return new PublishedEventListener(appender::getObject, () -> DataSourceSelection.select(beans));
    }
}
