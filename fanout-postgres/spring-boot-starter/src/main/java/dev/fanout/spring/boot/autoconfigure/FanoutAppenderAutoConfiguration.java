// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.append.EventTenants;
import dev.fanout.spring.boot.internal.append.PublishedEventListener;
import dev.fanout.spring.boot.internal.append.TransactionTracker;
import dev.fanout.spring.boot.internal.append.TransactionalEventAppender;
import dev.fanout.spring.boot.internal.handlers.HandlerDeclarer;
import dev.fanout.spring.boot.internal.handlers.check.UnhandledTimers;
import dev.fanout.spring.boot.internal.transaction.TransactionManagers;
import java.sql.Connection;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Role;

/** Provides the {@link EventAppender} and appends published events through it. */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@ConditionalOnBean(Fanout.class)
@Conditional(OnSelectedDataSourceCondition.class)
public final class FanoutAppenderAutoConfiguration {

    FanoutAppenderAutoConfiguration() {}

    /**
     * Created first, the listener is destroyed last. Once Spring has removed it, a transaction would commit without its events.
     *
     * <p>Neither bean may look up anything by type, even through a parameter. That would create the application's factory beans
     * before the post-processors that inject their fields.
     */
    @Bean
    @DependsOn("fanoutPublishedEventListener")
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static TransactionTracker fanoutTransactionTracker() {
        return new TransactionTracker();
    }

    @Bean
    @ConditionalOnMissingBean
    EventAppender fanoutEventAppender(
            ObjectProvider<Fanout<Connection>> fanout, ListableBeanFactory beans, PublishedEventListener listener) {
        return new TransactionalEventAppender(
                fanout::getObject,
                DataSourceSelection.select(beans),
                () -> TransactionManagers.hasJta(beans),
                () -> TransactionManagers.hasReactive(beans),
                new UnhandledTimers(
                        beans.getBeanProvider(HandlerDeclarer.class), beans.getBeanProvider(Upcaster.class)),
                listener.tenants());
    }

    // A child context also publishes to its parent, so a listener in each would append every event twice.
    @Bean
    @ConditionalOnMissingBean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static PublishedEventListener fanoutPublishedEventListener(
            ObjectProvider<EventAppender> appender, ObjectProvider<ListableBeanFactory> beans) {
        return new PublishedEventListener(
                appender::getObject,
                () -> DataSourceSelection.select(beans.getObject()),
                new EventTenants(beans::getObject));
    }
}
