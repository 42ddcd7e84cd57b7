// SPDX-License-Identifier: Apache-2.0
package dev.fanout.recipes.graph;

import io.netty.util.concurrent.GlobalEventExecutor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.neo4j.configuration.Config;
import org.neo4j.configuration.GraphDatabaseSettings;
import org.neo4j.configuration.connectors.BoltConnector;
import org.neo4j.configuration.connectors.ConnectorPortRegister;
import org.neo4j.configuration.connectors.ConnectorType;
import org.neo4j.configuration.helpers.SocketAddress;
import org.neo4j.dbms.api.DatabaseManagementService;
import org.neo4j.dbms.api.DatabaseManagementServiceBuilder;
import org.neo4j.fleetmanagement.FleetManagementSettings;
import org.neo4j.kernel.internal.GraphDatabaseAPI;

/** An embedded Neo4j that serves Bolt on a free loopback port, with usage reporting and discovery off. */
final class Neo4jServer {

    private final DatabaseManagementService service;

    Neo4jServer(Path home) {
        service = new DatabaseManagementServiceBuilder(home)
                .setConfig(GraphDatabaseSettings.udc_enabled, false)
                .setConfig(FleetManagementSettings.fleet_manager_enabled, false)
                .setConfig(BoltConnector.enable_discovery, false) // would broadcast on the local network
                .setConfig(GraphDatabaseSettings.pagecache_memory, 16L << 20)
                .setConfig(GraphDatabaseSettings.preallocate_logical_logs, false)
                .setConfig(GraphDatabaseSettings.shutdown_transaction_end_timeout, Duration.ZERO)
                .setConfig(BoltConnector.enabled, true)
                .setConfig(BoltConnector.listen_address, new SocketAddress("127.0.0.1", 0))
                .build();
    }

    String uri() {
        var address = component(ConnectorPortRegister.class).getLocalAddress(ConnectorType.BOLT);
        return "bolt://127.0.0.1:" + address.getPort();
    }

    void readOnly(boolean readOnly) {
        component(Config.class).setDynamic(GraphDatabaseSettings.read_only_database_default, readOnly, "test");
    }

    void stop() throws InterruptedException {
        service.shutdown();
        // This thread outlives the shutdown by a second, and would count as a leak.
        GlobalEventExecutor.INSTANCE.awaitInactivity(1, TimeUnit.MINUTES);
    }

    private <T> T component(Class<T> type) {
        var database = (GraphDatabaseAPI) service.database(GraphDatabaseSettings.DEFAULT_DATABASE_NAME);
        return database.getDependencyResolver().resolveDependency(type);
    }
}
