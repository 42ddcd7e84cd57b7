// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.awaitility.Awaitility.await;

import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutCodecAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import java.util.List;
import java.util.concurrent.Callable;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.json.JsonMapper;

/** One process of a {@link Cluster}. It runs the features' beans, and publishes the events of the table {@code request}. */
@AutoConfigurationPackage
// Only what the features need, because each scenario starts five replicas.
@ImportAutoConfiguration({
    DataSourceAutoConfiguration.class,
    DataSourceTransactionManagerAutoConfiguration.class,
    JdbcTemplateAutoConfiguration.class,
    TransactionAutoConfiguration.class,
    FanoutAutoConfiguration.class,
    FanoutAppenderAutoConfiguration.class,
    FanoutCodecAutoConfiguration.class,
    FanoutHandlersAutoConfiguration.class,
    FanoutTransactionAutoConfiguration.class
})
@Import({TenantContext.class, Gate.class})
public class Replica {

    static final String READY = "replica is ready";

    private static final JsonMapper JSON = new JsonMapper();

    private record Request(String tenant, Object event) {}

    public static void main(String[] arguments) {
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Replica.class)
                .web(WebApplicationType.NONE)
                .run(arguments);
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
        System.out.println(READY);
        poll(() -> {
            try {
                transactions.executeWithoutResult(_ -> publishRequests(jdbc, context));
            } catch (RuntimeException failure) {
                // A request stays in its table unless its event was committed.
                System.out.println("publishing failed: " + failure);
            }
            return !context.isActive();
        });
    }

    /** Evaluates the condition on the calling thread until it holds. */
    static void poll(Callable<Boolean> condition) {
        await().forever().dontCatchUncaughtExceptions().pollInSameThread().until(condition);
    }

    private static void publishRequests(JdbcTemplate jdbc, ApplicationEventPublisher publisher) {
        // Only one replica publishes at a time, so the events keep the order of their requests.
        jdbc.execute("select pg_advisory_xact_lock(1)");
        List<Request> requests = jdbc.query(
                "with taken as (delete from request returning *) select tenant, class, json from taken order by no",
                (row, _) -> new Request(
                        row.getString("tenant"),
                        JSON.readValue(
                                row.getString("json"), ClassUtils.resolveClassName(row.getString("class"), null))));
        requests.forEach(
                request -> TenantContext.runAs(request.tenant(), () -> publisher.publishEvent(request.event())));
    }
}
