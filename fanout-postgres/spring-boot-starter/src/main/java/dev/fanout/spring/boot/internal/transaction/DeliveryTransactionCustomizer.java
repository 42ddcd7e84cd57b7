// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.PostgresStoreCustomizer;
import javax.sql.DataSource;
import org.springframework.beans.factory.ListableBeanFactory;

/** Makes a store run its transactional deliveries as Spring transactions, and records whether any store does. */
public final class DeliveryTransactionCustomizer implements PostgresStoreCustomizer {

    private final ListableBeanFactory beans;
    private final DataSource dataSource;
    private volatile boolean applied;

    /**
     * Creates the customizer.
     *
     * @param beans where to find the transaction manager
     * @param dataSource the store's data source
     */
    public DeliveryTransactionCustomizer(ListableBeanFactory beans, DataSource dataSource) {
        this.beans = beans;
        this.dataSource = dataSource;
    }

    @Override
    public void customize(PostgresStore.Builder store) {
        store.deliveryInterceptor(new SpringDeliveryInterceptor(beans, dataSource));
        applied = true;
    }

    /** {@return whether a store was customized} */
    public boolean isApplied() {
        return applied;
    }
}
