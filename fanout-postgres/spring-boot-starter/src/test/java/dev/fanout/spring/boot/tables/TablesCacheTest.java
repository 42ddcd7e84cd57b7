// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Rebuilds.Option;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.tables.Shop.Model;
import dev.fanout.spring.boot.tables.Shop.Sold;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.transaction.annotation.Transactional;

/** Rebuilds a handler that reads its own table through Spring's cache annotations. */
@FanoutTest
@Tag("long")
class TablesCacheTest {

    @EnableCaching(proxyTargetClass = true)
    static class Caching {
        @Autowired
        BeanFactory beans;

        @Bean
        @Primary
        CacheManager cacheManager() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        CacheManager secondManager() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        CacheResolver byTenant(CacheManager cacheManager) {
            return _ -> List.of(cacheManager.getCache("totals-acme"));
        }
    }

    static class Totals {
        @Autowired
        Model model;

        @Cacheable("totals")
        public long read(String name) {
            return stored(model, name);
        }

        @CacheEvict(cacheNames = "totals", key = "#p0")
        public void write(String name, long cents) {
            model.jdbc.update(
                    "insert into revenue values (?, ?) on conflict (name) do update set cents = excluded.cents",
                    name,
                    cents);
        }

        @CachePut(cacheNames = "last", key = "'price'", cacheManager = "secondManager")
        public int remember(int price) {
            return price;
        }
    }

    static class TenantTotals {
        @Autowired
        Model model;

        @Cacheable(cacheResolver = "byTenant")
        public long read(String name) {
            return stored(model, name);
        }
    }

    static class Adding {
        @Autowired
        Model model;

        @Autowired
        Totals totals;

        @Autowired
        ObjectProvider<TenantTotals> tenantTotals;

        @Transactional
        @FanoutHandler(value = "revenue", tables = "sale, revenue")
        public void on(Sold sale) {
            tenantTotals.ifAvailable(found -> found.read("all"));
            totals.write("all", totals.read("all") + totals.remember(model.price));
            model.jdbc.update("insert into sale values (?, 0)", sale.id());
        }
    }

    /** Has a cache that needs a tenant, one that cannot be cleared, and one that is down for the first attempt. */
    @EnableCaching(proxyTargetClass = true)
    static class FailingCaches {
        final AtomicInteger attempts = new AtomicInteger();

        @Bean
        @Primary
        CacheManager cacheManager() {
            return new ConcurrentMapCacheManager() {
                @Override
                protected Cache createConcurrentMapCache(String name) {
                    if (name.equals("per-tenant")) {
                        throw new IllegalStateException("no tenant");
                    }
                    return new ConcurrentMapCache(name) {
                        @Override
                        public boolean invalidate() {
                            if (name.equals("names")) {
                                throw new UnsupportedOperationException("cannot list the keys");
                            }
                            if (attempts.incrementAndGet() == 1) {
                                throw new DataAccessResourceFailureException("a planned outage");
                            }
                            return super.invalidate();
                        }
                    };
                }
            };
        }

        @Bean
        CacheManager secondManager() {
            return new ConcurrentMapCacheManager();
        }
    }

    static class TotalsAndNames extends Totals {
        @Cacheable("names")
        public String name() {
            return "shop";
        }

        @Cacheable("per-tenant")
        public String tenantName() {
            return "acme";
        }
    }

    private static final List<Class<?>> BEANS = List.of(Caching.class, Totals.class, Adding.class);

    private static long stored(Model model, String name) {
        return model.jdbc.queryForObject(
                "select coalesce(sum(cents), 0) from revenue where name = ?", Long.class, name);
    }

    private Shop shop;

    @BeforeEach
    void open(TestDatabase given) {
        shop = new Shop(given);
    }

    @AfterEach
    void close() {
        shop.close();
    }

    @Test
    void the_copies_bypass_the_caches_and_the_switch_clears_them() {
        shop.start(BEANS).sell(3);
        assertThat(total()).isEqualTo(3);
        cache("cacheManager", "unrelated").put("key", "value");
        shop.model.price = 10;

        shop.startBlockedRebuild();
        assertThat(cache("cacheManager", "totals").get("all", Long.class)).isEqualTo(3);
        assertThat(cache("secondManager", "last").get("price", Integer.class)).isOne();
        shop.forceSwitch();

        assertThat(shop.total()).isEqualTo(30);
        assertThat(total()).isEqualTo(30);
        assertThat(cache("secondManager", "last").get("price")).isNull();
        assertThat(cache("cacheManager", "unrelated").get("key", String.class)).isEqualTo("value");
        shop.sell(1);
        assertThat(total()).isEqualTo(40);
    }

    @Test
    void the_live_handler_still_evicts_during_a_rebuild() {
        shop.start(BEANS).sell(3);
        shop.startBlockedRebuild();

        for (int sales = 3; sales < 8; sales++) {
            assertThat(total()).isEqualTo(sales);
            shop.sell(1);
        }

        shop.forceSwitch();
        assertThat(total()).isEqualTo(8);
    }

    @Test
    void a_process_that_has_not_called_the_handler_clears_the_caches() {
        shop.start(BEANS).sell(3);
        shop.model.price = 10;
        shop.startBlockedRebuild();
        shop.stopOldest();
        shop.start(BEANS);
        assertThat(total()).isEqualTo(3);

        shop.forceSwitch();

        assertThat(total()).isEqualTo(30);
    }

    /** Of three replicas, at least one runs neither the handler nor its rebuild. */
    @Test
    void the_switch_clears_the_caches_of_every_replica() {
        shop.start(BEANS).sell(3);
        shop.start(BEANS).start(BEANS);
        shop.model.price = 10;
        shop.startBlockedRebuild();
        List<Totals> replicas = shop.beanOfEachReplica(Totals.class);
        assertThat(replicas).extracting(totals -> totals.read("all")).containsOnly(3L);

        shop.forceSwitch();

        Shop.eventually()
                .untilAsserted(() -> assertThat(replicas)
                        .extracting(totals -> totals.read("all"))
                        .containsOnly(30L));
    }

    @Test
    void the_switch_clears_the_caches_of_a_bean_that_is_looked_up_and_has_its_own_resolver() {
        shop.start(List.of(Caching.class, Totals.class, TenantTotals.class, Adding.class))
                .sell(3);
        shop.model.price = 10;
        shop.startBlockedRebuild();
        assertThat(shop.bean(TenantTotals.class).read("all")).isZero();

        shop.forceSwitch();

        assertThat(shop.bean(TenantTotals.class).read("all")).isEqualTo(30);
    }

    @Test
    void a_rebuild_in_place_clears_the_caches_with_the_tables() {
        shop.start(BEANS).sell(3);
        assertThat(total()).isEqualTo(3);
        shop.model.price = 10;

        shop.rebuild(Option.IN_PLACE);

        assertThat(total()).isEqualTo(30);
    }

    @ParameterizedTest
    @EnumSource(names = {"BESIDE", "IN_PLACE"})
    void a_rebuild_skips_a_cache_that_cannot_be_cleared_and_waits_for_one_that_is_down(Option form) {
        shop.start(List.of(FailingCaches.class, TotalsAndNames.class, Adding.class))
                .sell(3);
        assertThat(total()).isEqualTo(3);
        shop.model.price = 10;

        shop.rebuild(form);
        shop.sell(1);

        assertThat(total()).isEqualTo(40);
        assertThat(shop.bean(FailingCaches.class).attempts).hasValueGreaterThan(1);
    }

    private long total() {
        return shop.bean(Totals.class).read("all");
    }

    private Cache cache(String manager, String name) {
        return shop.bean(Caching.class)
                .beans
                .getBean(manager, CacheManager.class)
                .getCache(name);
    }
}
