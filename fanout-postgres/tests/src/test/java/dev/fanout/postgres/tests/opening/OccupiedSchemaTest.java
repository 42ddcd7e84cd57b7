// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The store is pointed at a schema that the application uses. */
@FanoutTest
@Tag("long")
class OccupiedSchemaTest {

    private final TestDatabase database;

    OccupiedSchemaTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void empty() {
        database.execute("drop schema public cascade; create schema public");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "create table orders (id int)",
                "create type orders as enum ('a')",
                "create function orders() returns int return 1"
            })
    void other_objects_are_named_and_nothing_is_created(String create) {
        database.execute(create);

        for (MigrationMode mode : MigrationMode.values()) {
            assertThatThrownBy(() -> open(mode))
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContainingAll("schema public", "orders", "a schema of its own")
                    .hasMessageNotContaining("baseline");
        }
        assertThat(database.column("select tablename from pg_tables where schemaname = 'public'"))
                .isSubsetOf("orders");
    }

    @Test
    void the_applications_flyway_history_is_not_mistaken_for_ours() {
        Flyway.configure().dataSource(database.dataSource()).load().baseline();

        assertThatThrownBy(() -> open(MigrationMode.MIGRATE))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("another application's Flyway history", "a schema of its own");
    }

    @Test
    void a_schema_with_only_an_extension_is_used_and_may_gain_other_tables_later() {
        database.execute("create extension hstore");
        open(MigrationMode.MIGRATE);
        database.execute("create table orders (id int)");

        open(MigrationMode.VALIDATE);
        assertThat(database.number("select count(*) from public.stream")).isEqualTo(1);
    }

    private void open(MigrationMode mode) {
        try (PostgresStore store = PostgresStore.builder(database.dataSource())
                .schema("public")
                .migration(mode)
                .build()) {
            Storage.of(store).lifecycle().open(Shop.declaration(Shop.ASSETS));
        }
    }
}
