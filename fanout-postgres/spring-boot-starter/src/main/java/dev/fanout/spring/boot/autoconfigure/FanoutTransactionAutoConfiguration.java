// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.transaction.DeliveryTransactionCustomizer;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.annotation.Order;

/** Runs each delivery to a transactional projection as a transaction of the application's transaction manager. */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@Conditional(OnSelectedDataSourceCondition.class)
public final class FanoutTransactionAutoConfiguration {

    FanoutTransactionAutoConfiguration() {}

    /** Ordered before the application's customizers, so that they can replace the interceptor. */
    @Bean
    @Order(0)
    @ConditionalOnMissingBean(name = "fanoutTransactionCustomizer")
    DeliveryTransactionCustomizer fanoutTransactionCustomizer(ListableBeanFactory beans) {
        return new DeliveryTransactionCustomizer(beans, DataSourceSelection.select(beans));
    }
}
