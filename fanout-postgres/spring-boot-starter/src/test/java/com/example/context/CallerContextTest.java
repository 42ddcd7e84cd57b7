// SPDX-License-Identifier: Apache-2.0
package com.example.context;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutInterceptor;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PreUpdate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.MDC;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.security.authentication.AnonymousAuthenticationToken;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Compares the MDC and the user that handlers see with those that a plain Spring listener sees. */
@FanoutTest
@Tag("long")
class CallerContextTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String EMPTY = "null null nobody";
    private static final Map<String, Set<String>> seen = new ConcurrentHashMap<>();

    @FanoutEvent(type = "order.placed", entity = "order", id = "order")
    record Placed(String order, int number) {}

    @Entity(name = "audited_order")
    static class AuditedOrder {
        @Id
        int number;

        boolean handled;

        /** Runs at the flush, as Spring Data's {@code @LastModifiedBy} does. */
        @PreUpdate
        void audit() {
            note("flush", number + " " + current());
        }
    }

    @EnableAutoConfiguration
    static class Application {
        /** Looks at the thread after all other interceptors have closed their scopes. */
        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        FanoutCustomizer outermost(ObjectProvider<EntityManager> entities) {
            return builder -> builder.interceptor(new FanoutInterceptor() {
                @Override
                public Scope beforeDelivery(Delivery delivery) {
                    AuditedOrder own = new AuditedOrder();
                    boolean persists = delivery.child().equals("shared");
                    if (persists) {
                        own.number = -1
                                - delivery.events()
                                        .get(0)
                                        .payload()
                                        .as(Placed.class)
                                        .number();
                        entities.getObject().persist(own);
                    }
                    return () -> {
                        note("afterwards", current());
                        note(
                                "managed",
                                String.valueOf(!persists || entities.getObject().contains(own)));
                    };
                }
            });
        }
    }

    static class Listeners {
        private final Set<String> failed = ConcurrentHashMap.newKeySet();
        private final EntityManager entities;

        Listeners(EntityManager entities) {
            this.entities = entities;
        }

        @EventListener
        void spring(Placed placed) {
            note("spring", placed.number() + " " + current());
        }

        @FanoutHandler("plain")
        void plain(Placed placed, Event event) {
            event.headers().keySet().stream()
                    .filter(name -> name.startsWith("mdc-"))
                    .forEach(name -> note("headers", name));
            event.withoutLocalHeaders().headers().keySet().forEach(name -> note("sent by sinks", name));
            handle("plain", placed);
            MDC.put("locale", "left by the handler");
        }

        @FanoutHandler("shared")
        @Transactional
        void shared(Placed placed) {
            handle("shared", placed);
            AuditedOrder order = new AuditedOrder();
            order.number = placed.number();
            entities.persist(order);
            order.handled = true;
        }

        @FanoutHandler("own")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void own(Placed placed) {
            handle("own", placed);
        }

        private void handle(String handler, Placed placed) {
            note(handler, placed.number() + " " + current());
            note("unlisted", String.valueOf(MDC.get("unlisted")));
            if (placed.number() == 2 && failed.add(handler)) {
                throw new IllegalStateException("the first attempt fails");
            }
        }
    }

    private static void note(String where, String what) {
        seen.computeIfAbsent(where, _ -> ConcurrentHashMap.newKeySet()).add(what);
    }

    private static String current() {
        Authentication user = SecurityContextHolder.getContext().getAuthentication();
        boolean known = user != null && !(user instanceof AnonymousAuthenticationToken);
        return MDC.get("requestId") + " " + MDC.get("locale") + " "
                + (known ? user.getName() + user.getAuthorities() : "nobody");
    }

    @ParameterizedTest
    @ValueSource(strings = {"immediate", "at-commit"})
    void each_call_has_the_context_in_which_its_event_was_published(String mode, TestDatabase database) {
        database.reset();
        try (var context = new SpringApplicationBuilder(Application.class, Listeners.class, UserPropagation.class)
                .run(
                        "--fanout.mdc-keys=requestId,locale",
                        "--fanout.publish=" + mode,
                        "--fanout.retry-backoff=10ms",
                        "--spring.jpa.hibernate.ddl-auto=create",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password())) {
            deliver(context, () -> {
                publish(
                        context,
                        1,
                        Map.of("requestId", "a", "locale", "de", "unlisted", "x"),
                        user("ann", "cn=a,ou=b"));
                publish(context, 2, Map.of("requestId", "b"), user("bob"));
                publish(context, 3, Map.of(), null);
                publish(
                        context,
                        4,
                        Map.of("requestId", "\"ü\"\n\\", "locale", ""),
                        new AnonymousAuthenticationToken("key", "guest", AuthorityUtils.createAuthorityList("GUEST")));
            });
            assertThat(seen.get("spring")).hasSize(4).contains("1 a de ann[cn=a,ou=b]", "3 " + EMPTY);
            assertThat(seen.get("headers")).containsExactlyInAnyOrder("mdc-requestId", "mdc-locale");
            assertThat(seen.getOrDefault("sent by sinks", Set.of())).isSubsetOf("traceparent");
            assertHandlersSaw(seen.get("spring"));

            // A value that no header can hold is left out, and the other values still travel.
            deliver(context, () -> {
                publish(context, 5, Map.of("requestId", "x".repeat(2_000_000), "locale", "fr"), null);
                publish(context, 6, Map.of("requestId", "\0", "locale", "fr"), null);
                publish(context, 7, Map.of("requestId", "\ud800", "locale", "fr"), null);
            });
            assertHandlersSaw(Set.of("5 null fr nobody", "6 null fr nobody", "7 null fr nobody"));
        }
    }

    private static void assertHandlersSaw(Set<String> expected) {
        assertThat(seen.get("afterwards")).containsExactly(EMPTY);
        assertThat(seen.get("managed")).containsExactly("true");
        assertThat(seen.get("unlisted")).containsExactly("null");
        for (String where : List.of("plain", "shared", "own", "flush")) {
            assertThat(seen.get(where)).as(where).isEqualTo(expected);
        }
    }

    private static void deliver(ApplicationContext context, Runnable publications) {
        seen.clear();
        context.getBean(TransactionTemplate.class).executeWithoutResult(status -> publications.run());
        Fanout<?> fanout = context.getBean(Fanout.class);
        Drained.await(fanout, TIMEOUT);
    }

    private static Authentication user(String name, String... roles) {
        return UsernamePasswordAuthenticationToken.authenticated(name, null, AuthorityUtils.createAuthorityList(roles));
    }

    private static void publish(ApplicationContext context, int number, Map<String, String> mdc, Authentication user) {
        MDC.setContextMap(mdc);
        SecurityContextHolder.getContext().setAuthentication(user);
        try {
            context.publishEvent(new Placed("1", number));
        } finally {
            MDC.clear();
            SecurityContextHolder.clearContext();
        }
    }
}
