// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Audit;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the statements that an idle node sends, including BEGIN and COMMIT. A slower machine sends fewer. */
@FanoutTest
@Tag("long")
class IdleStatementsTest {

    /** A multiple of the periods of the node's checks. */
    private static final Duration WINDOW = Duration.ofSeconds(10);

    private final Map<String, Integer> counts = new ConcurrentHashMap<>();

    @Test
    void one_definition_with_an_audit_sends_at_most_twelve_statements_per_second_between_housekeeping_runs(
            TestDatabase database) {
        Node.reset(database);
        Shop.create(database, 10);
        DataSource pool = counting(DataSource.class, database.pool(6), "");
        Audit audit = Audit.defaults()
                .store(AuditQuery.of(pool, "product", "table store").store());
        try (Node node = new Node(pool, Shop.documents(), audit).settled()) {
            // The polls back off and the first pass ends during the first windows.
            Node.eventually(() -> {
                counts.clear();
                Thread.sleep(WINDOW.toMillis());
                int total = counts.values().stream().mapToInt(Integer::intValue).sum();
                assertThat(total).as("%s", counts).isBetween(1, 12 * (int) WINDOW.toSeconds());
            });
            assertThat(node.problemKinds()).isEmpty();
        }
    }

    private <T> T counting(Class<T> type, Object target, String prepared) {
        return type.cast(Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    String sql = arguments != null && arguments[0] instanceof String text ? text : prepared;
                    if (method.getName().startsWith("execute")) {
                        String bare = sql.replaceAll("--.*|'[^']*'", "")
                                .replaceAll("\\s+", " ")
                                .strip();
                        counts.merge(
                                bare.substring(Math.max(0, bare.length() - 110)), bare.split(";").length, Integer::sum);
                    } else if (method.getName().matches("commit|rollback")) {
                        counts.merge("begin and end", 2, Integer::sum);
                    }
                    try {
                        Object result = method.invoke(target, arguments);
                        Class<?> returned = method.getReturnType();
                        return returned == Connection.class || Statement.class.isAssignableFrom(returned)
                                ? counting(returned, result, sql)
                                : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
