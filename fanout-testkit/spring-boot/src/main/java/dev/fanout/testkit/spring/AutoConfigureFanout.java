// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Runs a {@code @SpringBootTest} on a real PostgreSQL, and adds {@link FanoutTester} and {@link dev.fanout.testkit.TestDatabase} as
 * beans.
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
 * dropped when the context closes. Tests that share a cached context therefore share its data.
 *
 * <p>The annotation overrides the {@code spring.datasource} connection properties, and those of Flyway and Liquibase where the
 * application sets them. A {@code DataSource} bean that does not use these properties is not replaced.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface AutoConfigureFanout {}
