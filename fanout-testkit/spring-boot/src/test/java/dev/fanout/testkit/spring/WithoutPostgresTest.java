// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.testkit.spring.internal.RecordingAppenderAutoConfiguration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

class WithoutPostgresTest {

    private static final EntityRef ORDER = EntityRef.of("order", "1");
    private static final Append PLACED = Append.to(ORDER).eventJson("placed", "{}");

    private final RecordingEventAppender events = new RecordingEventAppender();
    private final ApplicationContextRunner onH2 = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    DataSourceAutoConfiguration.class,
                    FanoutAutoConfiguration.class,
                    RecordingAppenderAutoConfiguration.class));

    @Test
    void theStartOnH2SaysThatFanoutNeedsPostgres() {
        onH2.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContainingAll("needs PostgreSQL", "H2", "@AutoConfigureRecordingAppender"));
    }

    @Test
    void disablingFanoutProvidesTheRecorder() {
        onH2.withPropertyValues("fanout.enabled=false")
                .run(context -> assertThat(context).hasSingleBean(RecordingEventAppender.class));
    }

    @Test
    void aRollbackRemovesItsEvents() {
        var transaction =
                new TransactionTemplate(new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        transaction.executeWithoutResult(status -> events.append(PLACED));
        transaction.executeWithoutResult(status -> {
            events.append(PLACED);
            status.setRollbackOnly();
        });

        events.assertAppended(ORDER, "placed");
        assertThatThrownBy(() -> events.assertAppended(ORDER, "paid")).hasMessageContainingAll("[paid]", "placed for");
        assertThatThrownBy(events::assertNothingAppended).isInstanceOf(AssertionError.class);
    }

    @Test
    void theRecorderListsTimersAndRestoresThemOnRollback() {
        var transaction =
                new TransactionTemplate(new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        events.schedule("expire", Instant.EPOCH, PLACED);
        transaction.executeWithoutResult(status -> {
            assertThat(events.cancel("expire")).isTrue();
            events.schedule("expire", Instant.EPOCH.plusSeconds(1), PLACED);
            events.schedule("other", Instant.EPOCH, PLACED);
            status.setRollbackOnly();
        });

        assertThat(events.timers()).hasSize(1).containsEntry("expire", Instant.EPOCH);
        assertThat(events.cancel("acme", "expire")).isFalse();
        assertThatThrownBy(() -> events.schedule("expire", Instant.EPOCH, PLACED.stateJson("{}")))
                .isInstanceOf(InvalidDataAccessApiUsageException.class);
    }

    @Test
    void theRecorderChecksKeysVersionsAndPayloads() {
        events.append(PLACED.key("a").sourceVersion(5));

        assertThat(events.append(PLACED.key("a")).repeated()).isTrue();
        assertThatThrownBy(() -> events.append(List.of(PLACED, PLACED.expecting(1))))
                .isInstanceOf(OptimisticLockingFailureException.class);
        assertThatThrownBy(() -> events.append(PLACED.sourceVersion(5)))
                .isInstanceOf(OptimisticLockingFailureException.class);
        assertThatThrownBy(() -> events.append(Append.to(ORDER).eventJson("paid", "{")))
                .isInstanceOf(InvalidDataAccessApiUsageException.class);
        assertThat(events.append(PLACED.expecting(1)).version()).isEqualTo(2);
    }
}
