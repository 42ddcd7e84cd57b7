// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.handler.SharedTransaction;
import java.io.Flushable;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

class FanoutRuntimeHintsTest {

    @Test
    void the_hints_cover_every_sql_file_and_the_proxies() throws Exception {
        RuntimeHints hints = new RuntimeHints();
        new FanoutRuntimeHints().registerHints(hints, null);
        String root = "dev/fanout/postgres/";
        List<String> files = Arrays.stream(
                        new PathMatchingResourcePatternResolver().getResources("classpath*:" + root + "**/*.sql"))
                .map(file -> file.getDescription().replace('\\', '/'))
                .map(description -> description.substring(description.lastIndexOf(root), description.lastIndexOf(']')))
                .toList();

        assertThat(files)
                .isNotEmpty()
                .allMatch(file ->
                        RuntimeHintsPredicates.resource().forResource(file).test(hints));
        assertThat(RuntimeHintsPredicates.proxies().forInterfaces(PreparedStatement.class))
                .accepts(hints);
        assertThat(RuntimeHintsPredicates.proxies().forInterfaces(Connection.class, SharedTransaction.class))
                .accepts(hints);
        assertThat(RuntimeHintsPredicates.proxies()
                        .forInterfaces(Connection.class, SharedTransaction.class, Flushable.class))
                .accepts(hints);
    }
}
