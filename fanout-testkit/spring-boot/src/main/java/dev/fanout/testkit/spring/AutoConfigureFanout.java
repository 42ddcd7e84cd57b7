// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutCodecAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDocumentsAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;

/**
 * Runs a {@code @SpringBootTest}, or a slice such as {@code @DataJpaTest}, with fanout on a real PostgreSQL. Adds
 * {@link dev.fanout.testkit.TestDatabase} as a bean.
 *
 * <pre>
 * &#64;SpringBootTest
 * &#64;AutoConfigureFanout
 * class OrderViewTest {
 *
 *     &#64;Test
 *     void showsAnOrder(&#64;Autowired Orders orders, &#64;Autowired FanoutTester fanout) {
 *         orders.place(order);
 *         fanout.awaitCaughtUp();
 *         // assert on the read model
 *     }
 * }
 * </pre>
 *
 * <p>All tests of a JVM share one {@link dev.fanout.testkit.PostgresServer}. Each application context gets an empty database, which is
 * dropped when the context closes. Tests that share a cached context therefore share its data. After each test, fanout
 * gets up to ten seconds to finish its deliveries. If the test leaves failing, parked or undelivered events, the context is
 * closed, and the next test gets a new context and database.
 *
 * <p>With {@code fanout.migration=validate}, fanout installs its schema in that database, after the application's own migrations.
 *
 * <p>The context fails to start if a search sink would write to an index of the real application. Set {@code fanout.index-prefix} in
 * tests. {@link FanoutTester#reset()} empties the indexes that tests have created.
 *
 * <p>The annotation overrides the {@code spring.datasource} connection properties, and those of Flyway and Liquibase where the
 * application sets them. A {@code DataSource} bean that does not use these properties is not replaced. The annotation leaves {@code
 * fanout.enabled} as it is: if a profile turns fanout off, set the property to {@code true} on the test.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ImportAutoConfiguration({
    FanoutAutoConfiguration.class,
    FanoutAppenderAutoConfiguration.class,
    FanoutCodecAutoConfiguration.class,
    FanoutDocumentsAutoConfiguration.class,
    FanoutHandlersAutoConfiguration.class,
    FanoutTransactionAutoConfiguration.class
})
public @interface AutoConfigureFanout {}
