// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.FanoutListener;
import dev.fanout.internal.handler.SharedTransaction;
import java.io.Flushable;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.Statement;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.aot.hint.TypeReference;

/** Registers the resources, proxies and reflective calls of the engine and its store for native images. */
public final class FanoutRuntimeHints implements RuntimeHintsRegistrar {

    private static final List<Class<?>> PROXIED = List.of(
            Connection.class, Statement.class, PreparedStatement.class, CallableStatement.class, FanoutListener.class);

    private static final List<String> CALLED_BY_NAME = List.of(
            "com.zaxxer.hikari.HikariConfig",
            "com.zaxxer.hikari.HikariDataSource",
            "dev.fanout.kafka.KafkaSink",
            "dev.fanout.kafka.KafkaSink$Builder",
            "java.sql.SQLException",
            "org.postgresql.util.PSQLException",
            "org.postgresql.util.ServerErrorMessage",
            "org.springframework.kafka.core.ProducerFactory",
            "org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy",
            "org.springframework.transaction.support.TransactionSynchronizationManager");

    FanoutRuntimeHints() {}

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader classLoader) {
        for (String folder : List.of("sql", "migration", "definition", "script")) {
            hints.resources().registerPattern("dev/fanout/postgres/" + folder + "/**");
        }
        hints.resources().registerPattern("dev/fanout/documents/sql/**");
        hints.resources().registerPattern("dev/fanout/spring/boot/sql/**");
        for (Class<?> type : PROXIED) {
            hints.proxies().registerJdkProxy(type);
            hints.reflection().registerType(type, MemberCategory.INVOKE_PUBLIC_METHODS);
        }
        hints.proxies().registerJdkProxy(Connection.class, SharedTransaction.class);
        hints.proxies().registerJdkProxy(Connection.class, SharedTransaction.class, Flushable.class);
        for (String type : List.of("com.zaxxer.hikari.pool.HikariPool", "com.zaxxer.hikari.util.ConcurrentBag")) {
            hints.reflection().registerType(TypeReference.of(type), MemberCategory.ACCESS_DECLARED_FIELDS);
        }
        for (String type : CALLED_BY_NAME) {
            hints.reflection().registerType(TypeReference.of(type), MemberCategory.INVOKE_PUBLIC_METHODS);
        }
    }
}
