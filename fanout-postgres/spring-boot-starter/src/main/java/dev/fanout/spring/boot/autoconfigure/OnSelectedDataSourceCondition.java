// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.spring.boot.FanoutDataSource;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;

/** Matches if a data source is marked for fanout, primary, or the only one. */
final class OnSelectedDataSourceCondition extends AnyNestedCondition {

    OnSelectedDataSourceCondition() {
        super(ConfigurationPhase.REGISTER_BEAN);
    }

    @ConditionalOnSingleCandidate(DataSource.class)
    static final class SingleCandidate {}

    @ConditionalOnBean(annotation = FanoutDataSource.class)
    static final class Marked {}
}
