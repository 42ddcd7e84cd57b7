// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** No test here connects. */
class ConnectionSettingsTest {

    @Test
    void a_libpq_url_is_percent_decoded_and_keeps_plus_signs() {
        PGSimpleDataSource source = ConnectionSettings.resolve(
                "postgresql://a%40b:p+%2F%C3%A9@x:y@[::1]:6543/my%20db+1?sslmode=require&connect_timeout=9&options=-c%20jit%3Doff",
                Map.of());

        assertThat(source.getUser()).isEqualTo("a@b");
        assertThat(source.getPassword()).isEqualTo("p+/é@x:y");
        assertThat(source.getServerNames()).containsExactly("[::1]");
        assertThat(source.getPortNumbers()).containsExactly(6543);
        assertThat(source.getDatabaseName()).isEqualTo("my db+1");
        assertThat(source.getSslMode()).isEqualTo("require");
        assertThat(source.getConnectTimeout()).isEqualTo(9);
        assertThat(source.getOptions()).isEqualTo("-c jit=off");
    }

    @Test
    void a_jdbc_url_keeps_the_meaning_that_the_driver_gives_it() {
        PGSimpleDataSource source = ConnectionSettings.resolve(
                "jdbc:postgresql://one.invalid,two.invalid:6/shop?user=app&password=a+b&ssl&unknown=1&socketTimeout=7",
                Map.of());

        assertThat(source.getServerNames()).containsExactly("one.invalid", "two.invalid");
        assertThat(source.getPortNumbers()).containsExactly(5432, 6);
        assertThat(source.getTargetServerType()).isEqualTo("primary");
        assertThat(source.getLoadBalanceHosts()).isTrue();
        assertThat(source.getPassword()).isEqualTo("a b");
        assertThat(source.getSsl()).isTrue();
        assertThat(source.getSocketTimeout()).isEqualTo(7);
        assertThat(ConnectionSettings.resolve("jdbc:postgresql:shop", Map.of()).getDatabaseName())
                .isEqualTo("shop");
    }

    @Test
    void the_option_precedes_the_url_variable_and_libpq_variables_fill_the_gaps() {
        Map<String, String> libpq =
                Map.of("PGHOST", "::1", "PGPORT", "7", "PGUSER", "app", "PGPASSWORD", "p", "PGSSLMODE", "require");
        PGSimpleDataSource source = ConnectionSettings.resolve(null, libpq);
        assertThat(source.getUrl()).startsWith("jdbc:postgresql://[::1]:7/app?").contains("sslmode=require");
        assertThat(source.getPassword()).isEqualTo("p");

        Map<String, String> both =
                Map.of("DATABASE_URL", "postgres://variable.invalid/a", "PGHOST", "libpq.invalid", "PGUSER", "app");
        assertThat(ConnectionSettings.resolve(null, both).getServerNames()).containsExactly("variable.invalid");
        assertThat(ConnectionSettings.resolve("postgres://option.invalid", both).getUrl())
                .startsWith("jdbc:postgresql://option.invalid:5432/app?");
        assertThatThrownBy(() -> ConnectionSettings.resolve("", both)).hasMessage("--url is not a PostgreSQL URL");
    }

    @Test
    void missing_settings_and_unix_sockets_are_refused() {
        assertThatThrownBy(() -> ConnectionSettings.resolve(null, Map.of())).hasMessage("no database is given");
        assertThatThrownBy(() -> ConnectionSettings.resolve(null, Map.of("PGHOST", "/sockets")))
                .hasMessageContaining("Unix socket");
        assertThatThrownBy(() -> ConnectionSettings.resolve("postgres:///a?host=/sockets", Map.of()))
                .hasMessageContaining("Unix socket");
        assertThatThrownBy(() -> ConnectionSettings.resolve("postgres://%2Fsockets/a", Map.of()))
                .hasMessageContaining("Unix socket");
    }

    @Test
    void the_url_precedes_the_service_which_precedes_the_variables(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(
                directory.resolve("services"),
                "[other]\ndbname=wrong\n[shop]\n# note\nhost=127.0.0.1\ndbname=shop\nsslmode=require\n[bad]\nsslcrl=x\n");
        Map<String, String> environment = Map.of(
                "PGSERVICEFILE",
                file.toString(),
                "PGSERVICE",
                "shop",
                "PGDATABASE",
                "wrong",
                "PGPORT",
                "7",
                "PGSSLMODE",
                "disable");

        assertThat(ConnectionSettings.resolve(null, environment).getUrl())
                .startsWith("jdbc:postgresql://127.0.0.1:7/shop?")
                .contains("sslmode=require");
        assertThat(ConnectionSettings.resolve("postgres:///mine", environment).getUrl())
                .startsWith("jdbc:postgresql://127.0.0.1:7/mine?");
        assertThatThrownBy(() -> ConnectionSettings.resolve("postgres://?service=bad", environment))
                .hasMessage("parameter sslcrl of the service is not supported");
        assertThatThrownBy(() -> ConnectionSettings.resolve("postgres://?service=none", environment))
                .hasMessageContaining("not defined");
    }

    @Test
    void an_unknown_sslmode_is_refused_before_connecting() {
        assertThatThrownBy(() -> ConnectionSettings.resolve("postgres://u@h.invalid/d?sslmode=bogus", Map.of()))
                .hasMessageContaining("sslmode has an unknown value");
    }

    @Test
    void a_hosting_providers_url_verifies_against_the_system_authorities() {
        String url =
                "postgres://u:p@h.invalid/d?sslrootcert=system&channel_binding=require&pgbouncer=true&keepalives=1";
        PGSimpleDataSource source = ConnectionSettings.resolve(url, Map.of());

        assertThat(source.getSslMode()).isEqualTo("verify-full");
        assertThat(source.getSslRootCert()).isNull();
        assertThat(source.getSslfactory()).endsWith("DefaultJavaSSLFactory");
        assertThat(source.getUrl()).contains("channelBinding=require", "tcpKeepAlive=true");
        assertThat(source.getLoginTimeout()).isEqualTo(60);
        assertThatThrownBy(() -> ConnectionSettings.resolve(url + "&sslmode=require", Map.of()))
                .hasMessageContaining("needs sslmode=verify-full");
        assertThatThrownBy(() -> ConnectionSettings.resolve(url + "&sslcrl=x", Map.of()))
                .hasMessage("parameter sslcrl of --url is not supported");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgres://u:s3cret%zz@h.invalid/d",
                "postgres://u:s3cret/x@h.invalid/d",
                "postgres://u:12/s3cret@h.invalid/d",
                "postgres://u:12?s3cret@h.invalid/d",
                "jdbc:postgresql://u:12?s3cret@h.invalid/d",
                "postgres://u:s3cret",
                "postgres://h.invalid/d?password=a&s3cret=b",
                "jdbc:postgresql://h.invalid:x/d?password=s3cret",
                "mysql://u:s3cret@h.invalid/d",
                "host=h.invalid password=s3cret",
                "postgres:u:s3cret"
            })
    void a_malformed_url_is_refused_without_quoting_it(String url) {
        assertThatThrownBy(() -> ConnectionSettings.resolve(url, Map.of()))
                .isInstanceOf(CommandFailure.class)
                .hasNoCause()
                .hasMessageNotContaining("s3cret");
    }
}
