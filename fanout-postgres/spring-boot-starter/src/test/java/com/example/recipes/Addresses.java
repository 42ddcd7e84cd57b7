// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutSubscriber;
import java.time.Duration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// snippet: recipe-cache
@Service
class Addresses {
    @FanoutEvent(type = "order.readdressed", entity = "order", id = "id")
    record Changed(String id) {}

    private final JdbcTemplate jdbc;
    private final ApplicationEventPublisher events;
    private volatile Cache<String, String> cache = emptyCache();

    Addresses(JdbcTemplate jdbc, ApplicationEventPublisher events) {
        this.jdbc = jdbc;
        this.events = events;
    }

    public String find(String orderId) {
        String sql = "select max(address) from shipping where order_id = ?"; // null if absent
        return cache.get(orderId, id -> jdbc.queryForObject(sql, String.class, id));
    }

    @Transactional
    public void change(String orderId, String address) {
        jdbc.update(
                "insert into shipping values (?, ?) on conflict (order_id) do update set address = excluded.address",
                orderId,
                address);
        events.publishEvent(new Changed(orderId));
    }

    @FanoutSubscriber(onGap = "clear")
    public void evict(Changed change) {
        cache.asMap().compute(change.id(), (id, old) -> null); // waits for a running load
    }

    public void clear() {
        cache = emptyCache(); // invalidateAll() would miss a running load
    }

    private static Cache<String, String> emptyCache() {
        return Caffeine.newBuilder()
                .maximumSize(10_000)
                .expireAfterWrite(Duration.ofHours(1))
                .build();
    }
}
// end
