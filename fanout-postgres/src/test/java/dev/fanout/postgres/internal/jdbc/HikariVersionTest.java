// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariCredentialsProvider;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.StartRefusedException;
import dev.fanout.postgres.PostgresStore;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.SQLException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.postgresql.Driver;
import org.slf4j.Logger;

class HikariVersionTest {

    @Test
    void a_pool_of_hikaricp_6_is_refused_at_once() throws Exception {
        URL[] classPath = Stream.of(
                        PostgresStore.class,
                        StartRefusedException.class,
                        HikariDataSource.class,
                        Driver.class,
                        Logger.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (var hikari6 = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                if (name.equals(HikariCredentialsProvider.class.getName())) {
                    throw new ClassNotFoundException(name);
                }
                return super.findClass(name);
            }
        }) {
            Object pool = hikari6.loadClass(HikariDataSource.class.getName())
                    .getConstructor()
                    .newInstance();
            var of = hikari6.loadClass(PostgresStore.class.getName()).getMethod("of", DataSource.class);

            assertThatThrownBy(() -> of.invoke(null, pool)).cause().hasMessageContaining("needs HikariCP 7.0 or later");
        }
    }

    @Test
    void a_checked_exception_of_a_credentials_provider_fails_the_connection_with_its_cause() {
        IOException failure = new IOException("the vault is sealed");
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setCredentialsProvider(() -> {
                throw HikariVersionTest.<RuntimeException>undeclared(failure);
            });

            assertThatThrownBy(() -> PoolCredentials.of(pool))
                    .isInstanceOf(SQLException.class)
                    .hasCause(failure);
        }
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <X extends Throwable> X undeclared(Throwable thrown) throws X {
        throw (X) thrown;
    }
}
