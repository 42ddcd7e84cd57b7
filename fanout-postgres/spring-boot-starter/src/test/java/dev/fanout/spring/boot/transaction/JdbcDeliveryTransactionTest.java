// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataAccessException;

@Tag("long")
@Tag("core")
class JdbcDeliveryTransactionTest extends DeliveryTransactionContract {

    @Override
    boolean jpa() {
        return false;
    }

    @Test
    void aNestedTransactionRollsBackToItsSavepoint() throws Exception {
        app.handler = event -> {
            assertThat(catchThrowable(() -> app.services.nested(() -> {
                        app.write("nested", "undone");
                        app.jdbc.execute("select 1 / 0");
                    })))
                    .isInstanceOf(DataAccessException.class);
            app.services.nested(() -> app.write("nested", "kept"));
        };
        deliver("nested");
        assertThat(writers("nested")).containsExactly("kept");
    }
}
