// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.ChildJvm;
import java.sql.SQLException;

/** Two nodes. The first runs in this JVM and answers the oracle. The second has its own process until it is killed. */
final class Cluster implements AutoCloseable {

    final String role;

    private final ShopDatabase database;
    private final History history;
    private final ChildJvm process;
    private Release release = Release.FIRST;
    private ShopNode first;
    private ShopNode replacement;

    Cluster(ShopDatabase database, String role, History history) {
        this.database = database;
        this.role = role;
        this.history = history;
        this.process = ChildJvm.running(ShopNode.class)
                .options("-Xmx128m", "-XX:+UseSerialGC")
                .property("org.slf4j.simpleLogger.defaultLogLevel", "warn")
                .arguments(Integer.toString(database.address.port()), database.address.database(), role)
                .start();
    }

    ShopNode first() {
        return first;
    }

    /** Returns the release of the first node. */
    Release release() {
        return release;
    }

    void deploy(Release next) throws SQLException {
        startCanary(next);
        restartFirst(next);
    }

    /** Runs a release's migration, and starts it on the second node. */
    void startCanary(Release next) throws SQLException {
        if (!role.equals(Address.OWNER)) {
            database.installTriggers(next);
        }
        restartSecond(next);
    }

    void restartFirst(Release next) throws SQLException {
        history.add("  start the first node with " + next);
        close(first);
        first = new ShopNode(database.address, role, next);
        release = next;
    }

    void restartSecond(Release next) throws SQLException {
        history.add("  start the second node with " + next);
        if (replacement == null) {
            process.send(next.toString());
            process.awaitLine("^running documents", Oracle.PATIENCE);
        } else {
            replacement.close();
            replacement = new ShopNode(database.address, role, next);
        }
    }

    /** Sends SIGSTOP. The node's sessions keep their locks. */
    void suspendSecond() {
        process.pause();
    }

    /** Sends SIGKILL, and starts a replacement in this JVM. */
    void killSecond() throws SQLException {
        assertThat(process.isAlive()).as("the second node runs").isTrue();
        process.kill();
        replacement = new ShopNode(database.address, role, release);
    }

    @Override
    public void close() throws SQLException {
        process.close();
        System.out.println(process.output());
        close(first);
        close(replacement);
    }

    private static void close(ShopNode node) throws SQLException {
        if (node != null) {
            node.close();
        }
    }
}
