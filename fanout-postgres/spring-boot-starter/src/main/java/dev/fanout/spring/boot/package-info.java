// SPDX-License-Identifier: Apache-2.0
/**
 * What a Spring Boot application uses: annotations, the appender and customizers.
 *
 * <p>The engine follows the application context:
 *
 * <ul>
 *   <li>A context that is only stopped or paused interrupts nothing. It starts no further call, and releases its leases so
 *       that other replicas take over. It can still append.
 *   <li>A context with a parent uses the parent's engine. It neither starts nor stops that engine, and interrupts nothing.
 *   <li>Handlers also run with {@code spring.main.lazy-initialization=true}. They run with the context's class loader,
 *       which Spring Boot DevTools replaces at each restart. DevTools itself is not tested.
 *   <li>The engine is built after Flyway, Liquibase and SQL initialization, so your migrations can use fanout's schema only
 *       with {@code fanout.migration=flyway} or {@code liquibase}.
 *   <li>An application with default streams needs the database at its start. A class-data training run ({@code
 *       -Dspring.context.exit=onRefresh}) does not.
 * </ul>
 *
 * <p>The starter does not need Actuator. It registers AOT hints, but no native image is tested. Register payload classes
 * with {@code @RegisterReflectionForBinding}.
 */
@NullMarked
package dev.fanout.spring.boot;

import org.jspecify.annotations.NullMarked;
