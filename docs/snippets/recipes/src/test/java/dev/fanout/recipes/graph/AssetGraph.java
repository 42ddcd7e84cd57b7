// SPDX-License-Identifier: Apache-2.0
package dev.fanout.recipes.graph;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.neo4j.driver.Driver;
import org.neo4j.driver.Value;
import org.neo4j.driver.exceptions.Neo4jException;

// snippet: graph-sink
final class AssetGraph implements Projection {
    record Asset(String name, List<String> feeds) {}

    static final String WRITE = """
            MERGE (n:AssetKey {tenant: $tenant, id: $id})
            SET n.lock = true REMOVE n.lock // locks the node before its version is read
            WITH n, coalesce(n.version, 0) AS stored
            CALL (n, stored) {
              WITH n WHERE stored <= $version
              CALL (n) { MATCH (n)-[old:FEEDS]->() DELETE old }
              SET n.version = $version, n.name = $name REMOVE n:Asset
              WITH n WHERE NOT $deleted
              SET n:Asset
              FOREACH (id IN $feeds |
                MERGE (target:AssetKey {tenant: $tenant, id: id})
                MERGE (n)-[:FEEDS]->(target))
            }
            RETURN stored""";

    private final Driver driver;
    private volatile boolean constraintExists;

    AssetGraph(Driver driver) {
        this.driver = driver;
    }

    @Override
    public Outcome apply(Event event) {
        if (!constraintExists) {
            storeId();
        }
        Asset asset = event.deleted() ? new Asset(null, null) : event.payload().as(Asset.class);
        var values = new HashMap<String, Object>(Map.of("version", event.gateVersion(), "deleted", event.deleted()));
        values.put("tenant", event.entity().tenant());
        values.put("id", event.entity().id());
        values.put("name", asset.name());
        values.put("feeds", asset.feeds());
        long stored = run(WRITE, values).get(0).asLong();
        if (stored > event.gateVersion()) {
            Fanout.versionConflict(event, stored);
        }
        return Outcome.applied();
    }

    @Override
    public synchronized Optional<String> storeId() {
        // Without the constraint, concurrent MERGEs create duplicate nodes.
        run("CREATE CONSTRAINT IF NOT EXISTS FOR (n:AssetKey) REQUIRE (n.tenant, n.id) IS UNIQUE", Map.of());
        constraintExists = true;
        String marker = "MERGE (n:AssetKey {tenant: '', id: ''}) ON CREATE SET n.token = randomUUID() RETURN n.token";
        return Optional.of(run(marker, Map.of()).get(0).asString());
    }

    @Override
    public void reset() {
        run("MATCH (n:AssetKey) CALL (n) { DETACH DELETE n } IN TRANSACTIONS", Map.of());
        constraintExists = false;
    }

    private List<Value> run(String cypher, Map<String, Object> values) {
        try (var session = driver.session()) {
            return session.run(cypher, values).list(row -> row.get(0));
        } catch (Neo4jException e) {
            constraintExists = false; // the server may come back empty
            boolean badEvent = e.code().contains(".Statement.") || e.code().endsWith(".ConstraintValidationFailed");
            throw badEvent ? e : new OutageException("Neo4j did not accept the write", e);
        }
    }
}
// end
