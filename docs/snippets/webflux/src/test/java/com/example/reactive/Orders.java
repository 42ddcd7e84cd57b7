// SPDX-License-Identifier: Apache-2.0
package com.example.reactive;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;
import tools.jackson.databind.json.JsonMapper;

// snippet: webflux-orders
@RestController
class Orders {
    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id, int cents) {}

    private final DatabaseClient db;
    private final JsonMapper json;

    Orders(DatabaseClient db, JsonMapper json) {
        this.db = db;
        this.json = json;
    }

    @PostMapping("/orders")
    public Mono<Void> place(@RequestBody Placed order) {
        String sql = """
                with placed as (insert into orders values (:id, :cents) returning id)
                select fanout.emit('order', id, 'order.placed', cast(:json as jsonb)) from placed
                """;
        return db.sql(sql)
                .bind("id", order.id())
                .bind("cents", order.cents())
                .bind("json", json.writeValueAsString(order))
                .then();
    }
}
// end
