// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Projection;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.ProjectionContract;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

@Tag("long")
class OpenSearchContractTest extends ProjectionContract {

    private final TestServer server = server();
    private String name;

    TestServer server() {
        return TestServer.running();
    }

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @Override
    protected Projection projection() {
        name = server.newName();
        return server.sink(name).build();
    }

    @Override
    protected Event event(EntityRef entity, long version) {
        return Events.of(entity, version, "asset.renamed", Map.of("name", entity.id() + version));
    }

    @Override
    protected Object read(EntityRef entity) {
        return server.search(name).get(entity);
    }

    @Override
    protected Object readAll() {
        return server.search(name);
    }

    @Override
    protected void breakStore() {
        server.ok("PUT", "/" + name + "/_settings", "{\"index.blocks.write\": true}");
    }

    @Override
    protected void mendStore() {
        server.ok("PUT", "/" + name + "/_settings", "{\"index.blocks.write\": false}");
    }
}
