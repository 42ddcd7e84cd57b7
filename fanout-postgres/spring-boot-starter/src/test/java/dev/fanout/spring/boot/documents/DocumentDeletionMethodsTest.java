// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.documents;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.EventType;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDocumentsAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** A reader of documents must have a method for their deletions. */
@FanoutTest
@Tag("long")
class DocumentDeletionMethodsTest {

    @FanoutEvent(type = "lamp.saved", entity = "lamp")
    record Saved(String name) {}

    @FanoutEvent(type = "lamp.deleted", entity = "lamp")
    record Deleted() {}

    @FanoutEvent(type = "shelf.filled", entity = "shelf", id = "id")
    record Filled(String id) {}

    static class Handler {
        @FanoutHandler("search")
        void on(Saved lamp) {}
    }

    static class JoiningHandler extends Handler {
        @FanoutHandler(value = "search", fromHistory = true)
        void on(Filled shelf) {}
    }

    static class EmptyMethod extends Handler {
        @FanoutHandler("search")
        void on(Deleted lamp) {}
    }

    @FanoutProjection(name = "search", stream = "lamp")
    static class View {
        @OnEvent("lamp.saved")
        void saved() {}
    }

    @FanoutProjection(name = "all", stream = "lamp")
    static class Wildcard {
        @OnEvent("lamp.*")
        void changed() {}
    }

    @FanoutConsumer(queue = "search", stream = "lamp")
    static class Jobs {
        @OnEvent("lamp.saved")
        void saved() {}
    }

    static class Typed {
        @Bean
        FanoutCustomizer search() {
            return builder -> builder.child(
                    "search", child -> child.of("lamp").on(EventType.of("lamp.saved", Saved.class), (_, _) -> {}));
        }
    }

    private final HikariDataSource pool;

    DocumentDeletionMethodsTest(TestDatabase database) {
        database.reset();
        database.execute("create table lamp (id int primary key, name text)");
        this.pool = database.pool(8);
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @ParameterizedTest
    @ValueSource(classes = {Handler.class, JoiningHandler.class, View.class, Jobs.class, Typed.class})
    void the_start_is_refused(Class<?> reader) {
        application(reader)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(StartRefusedException.class)
                        .hasMessageContainingAll(
                                "'search'", "'lamp.deleted'", "fanout.documents.lamp.partial-children"));
    }

    @ParameterizedTest
    @ValueSource(classes = {Handler.class, JoiningHandler.class, View.class, Jobs.class, Typed.class})
    void a_partial_reader_needs_no_method(Class<?> reader) {
        application(reader)
                .withPropertyValues("fanout.documents.lamp.partial-children=search")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void an_empty_method_or_a_wildcard_suffices() {
        application(EmptyMethod.class, Wildcard.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutDocumentsAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withPropertyValues(
                        "fanout.documents.lamp.query=select id, name from lamp",
                        "fanout.documents.lamp.install-triggers=true")
                .withUserConfiguration(beans);
    }
}
