// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.append.EventTenants;
import dev.fanout.spring.boot.internal.append.PublishedEventListener;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** With {@code fanout.enabled=false}, passes published events to the application's own {@link EventAppender}, if it has one. */
@AutoConfiguration
@ConditionalOnSwitch(name = "fanout.enabled", havingValue = "false")
public final class FanoutDisabledAutoConfiguration {

    FanoutDisabledAutoConfiguration() {
        LoggerFactory.getLogger(FanoutDisabledAutoConfiguration.class)
                .info("fanout.enabled is false, so the starter stores no event and runs no handler");
    }

    @Bean
    @ConditionalOnBean(EventAppender.class)
    @ConditionalOnMissingBean
    PublishedEventListener fanoutPublishedEventListener(
            ObjectProvider<EventAppender> appender, ObjectProvider<BeanFactory> beans) {
        return new PublishedEventListener(appender::getObject, () -> null, new EventTenants(beans::getObject));
    }
}
