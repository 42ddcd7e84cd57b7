// SPDX-License-Identifier: Apache-2.0
package com.example;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.PostgresServer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Delivers one event on a real PostgreSQL, and fails if it does not arrive intact. */
public final class Consumer {

    record OrderPlaced(String item) {}

    private Consumer() {}

    public static void main(String[] args) throws Exception {
        OrderPlaced order = new OrderPlaced("teapot");
        CompletableFuture<OrderPlaced> delivered = new CompletableFuture<>();
        try (var server = PostgresServer.start();
                var database = server.createDatabase();
                var fanout = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                                "orders", s -> s.entities("order"))
                        .child(
                                "log",
                                c -> c.of("orders").projection(event -> {
                                    delivered.complete(event.payload().as(OrderPlaced.class));
                                    return Outcome.applied();
                                }))
                        .build()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "1").event("order.placed", order)));
            OrderPlaced received = delivered.get(60, TimeUnit.SECONDS);
            if (!received.equals(order)) {
                throw new AssertionError("expected " + order + ", but received " + received);
            }
            System.out.println("Delivered " + received);
        }
    }
}
