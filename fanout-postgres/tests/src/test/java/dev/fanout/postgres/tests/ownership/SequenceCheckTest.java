// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.StoreUnavailableException;
import dev.fanout.postgres.Doctor;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A write that draws from a sequence that is behind fails, also where no key refuses its number. */
@FanoutTest
@Tag("long")
class SequenceCheckTest {

    private static final String SEQUENCES =
            " from pg_class where relnamespace = 'fanout'::regnamespace and relkind = 'S'";
    private static final String RAISE = "select fanout.raise_sequences(null)";
    private static final String COPY_CHECK = "select setval('fanout.sequence_check', fanout.server_stamp() - 1)";
    private static final String ENQUEUE = """
            insert into fanout.queue_item (instance, entity_no, version, tenant)
            select i.no, e.no, 1, e.tenant from fanout.queue_instance i join fanout.entity e using (tenant)""";

    private TestDatabase database;
    private Fanout<Connection> fanout;

    /** Leaves ten entities of acme, and the event of the last. Other sequences start at 100, as if old rows were gone. */
    @BeforeEach
    void createPrunedDatabase(PostgresServer server) {
        database = server.createDatabase();
        Fanout.builder(PostgresStore.of(database.pool(2))).build().close();
        database.execute("select setval(oid, 100)" + SEQUENCES + " and relname <> 'entity_no_seq'");
        fanout = Engines.on(database.pool(4))
                .child("work", child -> child.of(Engines.STREAM).queue())
                .build();
        for (int i = 1; i <= 10; i++) {
            append(change("acme", "a" + i));
        }
        database.execute("delete from fanout.outbox where event_seq < 110; delete from fanout.event where seq < 110");
    }

    @AfterEach
    void dropDatabase() {
        fanout.close();
        database.close();
    }

    private static Append change(String tenant, String id) {
        return Append.to(new EntityRef(tenant, "asset", id)).eventJson("asset.renamed", "{}");
    }

    private void append(Append... batch) {
        try {
            fanout.inTransaction(tx -> fanout.append(tx, List.of(batch)));
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static void assertRefused(String name, ThrowingCallable write) {
        assertThatThrownBy(write, "%s", name)
                .hasStackTraceContaining("sequences are behind their data")
                .hasStackTraceContaining("raise_sequences(null)");
    }

    private Map<String, Runnable> appends() {
        return Map.of(
                "new", () -> append(change("bolt", "b")),
                "existing", () -> append(change("acme", "a9")),
                "expected", () -> append(change("acme", "a8").expecting(1)),
                "key", () -> append(change("bolt", "c").key("k")),
                "history only", () -> append(change("bolt", "d").historyOnly()),
                "distinct batch", () -> append(change("bolt", "e"), change("bolt", "f")),
                "batch", () -> append(change("bolt", "g"), change("bolt", "g")),
                "emit", () -> database.execute("select fanout.emit('asset', 'h', 'asset.renamed', '{}')"));
    }

    @Test
    void every_kind_of_append_fails_until_the_sequences_are_raised() {
        appends().forEach((name, write) -> {
            database.execute("select setval(oid, 3)" + SEQUENCES);
            assertRefused(name, write::run);
            database.execute(RAISE);
            write.run();
        });
        assertThat(database.number("select count(*) - count(distinct no) from fanout.entity"))
                .isZero();
    }

    @Test
    void every_sequence_is_checked_by_its_writer_or_needs_no_check() {
        Map<String, Runnable> writers = new TreeMap<>();
        writers.put("entity_no_seq", () -> append(change("bolt", "b")));
        writers.put("event_seq_seq", () -> append(change("acme", "a1")));
        writers.put(
                "queue_change",
                () -> database.execute("update fanout.queue_instance set change = nextval('fanout.queue_change')"));
        writers.put("queue_instance_no_seq", () -> fanout.queue("work").register(InstanceSpec.of("second")));
        writers.put("queue_item_no_seq", () -> database.execute(ENQUEUE));
        writers.put("stream_no_seq", () -> database.execute("""
                insert into fanout.stream (name, partitions, partitioner, entity_types, lane, retention)
                select 'other', 1, partitioner, '{}', 0, retention from fanout.stream"""));
        writers.put("attachment_no_seq", () -> database.execute("""
                insert into fanout.attachment (child, stream, epoch, kind, declared)
                select 'other', stream, 'e', kind, declared from fanout.attachment"""));
        for (int lane = 0; lane < 8; lane++) {
            String draw = "select fanout.outbox_id(" + lane + ")";
            writers.put("outbox_lane_" + lane, () -> database.execute(draw));
        }
        // A primary key refuses a number in use, and nothing depends on the order of the others.
        assertThat(database.column("select relname" + SEQUENCES))
                .filteredOn(name -> !writers.containsKey(name))
                .containsExactlyInAnyOrder(
                        "frontier_no_seq",
                        "node_id_seq",
                        "rebuild_no_seq",
                        "queue_no_seq",
                        "rollup_part_no_seq",
                        "document_job_no_seq",
                        "sequence_check");
        fanout.queue("work").register(InstanceSpec.of("first"));
        Engines.append(fanout, "x");
        database.execute(ENQUEUE);
        database.execute("insert into fanout.frontier (lane, mark, missing_from, missing_to)"
                + " select generate_series(0, 7), 100, '{}', '{}'");

        writers.forEach((name, write) -> {
            database.execute("select setval('fanout." + name + "', 5);" + COPY_CHECK);
            assertRefused(name + " after a move", write::run);
            database.execute(RAISE + "; select fanout.outbox_id(0)");
            if (!name.startsWith("outbox")) {
                // The repair has discarded the cached plans, as a new session would.
                database.execute("alter sequence fanout." + name + " restart");
                assertRefused(name + " after its restart", write::run);
                database.execute(RAISE);
            }
            write.run();
        });
    }

    @Test
    void refused_appends_do_not_end_the_refusal_by_using_up_numbers() {
        database.execute("alter sequence fanout.entity_no_seq restart");
        for (int i = 0; i < 12; i++) {
            assertThatThrownBy(() -> append(change("bolt", "b")))
                    .isInstanceOf(StoreUnavailableException.class)
                    .hasMessageContaining("raise_sequences(null)");
        }
        fanout.restored();
        append(change("bolt", "b"));
    }

    @Test
    void the_gate_of_a_deleted_entity_keeps_its_number_taken() {
        database.execute("insert into fanout.gate select 50, 1, no from fanout.attachment;" + COPY_CHECK);

        assertRefused("append", () -> append(change("bolt", "b")));
        database.execute(RAISE);
        assertThat(database.number("select nextval('fanout.entity_no_seq')")).isEqualTo(51);
    }

    @Test
    void the_log_record_of_a_pruned_event_keeps_its_number_taken() {
        database.execute("insert into fanout.log select no, 0, 0, 500, now() from fanout.stream;" + COPY_CHECK);

        assertRefused("append", () -> append(change("bolt", "b")));
        database.execute(RAISE);
        assertThat(database.number("select nextval('fanout.event_seq_seq')")).isEqualTo(501);
    }

    @Test
    void replicated_rows_make_a_checked_server_compare_again() {
        database.execute("""
                begin; set local session_replication_role = replica;
                insert into fanout.frontier (lane, mark, missing_from, missing_to) values (0, 500, '{}', '{}'); commit""");

        assertRefused("append", () -> append(change("acme", "a1")));
    }

    @Test
    void row_level_security_hides_no_entity_from_the_check() {
        database.execute("select setval('fanout.entity_no_seq', 3);" + COPY_CHECK);

        assertRefused("emit", () -> database.execute("""
                create role %1$s;
                grant usage on schema fanout to %1$s;
                grant all on all tables in schema fanout to %1$s;
                grant usage on all sequences in schema fanout to %1$s;
                alter table fanout.entity enable row level security;
                alter table fanout.event enable row level security;
                create policy own on fanout.entity using (tenant <> 'acme');
                create policy own on fanout.event using (entity_no < 10);
                set local role %1$s;
                select fanout.emit('asset', 'h', 'asset.renamed', '{}')""".formatted(database.name() + "_bolt")));
    }

    @Test
    void concurrent_appends_pass_a_comparison_in_a_healthy_database() {
        IntStream.range(0, 4)
                .mapToObj(thread -> CompletableFuture.runAsync(
                        () -> {
                            for (int i = 0; i < 20; i++) {
                                if (thread == 0) {
                                    database.execute(COPY_CHECK);
                                }
                                append(change("t" + thread, "a" + i));
                            }
                        },
                        Engines.ASIDE))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(81);
    }

    @Test
    void an_append_passes_after_a_cleaner_has_kept_the_streams_and_reset_every_sequence() {
        for (String value : List.of("1, false", "seqmin, false", "seqmin, true")) {
            database.execute("truncate fanout.entity, fanout.event, fanout.outbox cascade;"
                    + " select setval(seqrelid, " + value + ") from pg_sequence");

            appends().get("new").run();
            appends().get("emit").run();
        }
        assertRefused("stream", () -> database.execute("select fanout.may_draw('stream', 'fanout.stream_no_seq')"));
    }

    @Test
    void the_first_appends_of_a_database_do_not_conflict_under_serializable() throws SQLException {
        database.execute("truncate fanout.entity, fanout.event, fanout.outbox restart identity cascade");
        try (Connection first = database.connect();
                Connection second = database.connect()) {
            for (Connection tx : List.of(first, second)) {
                tx.setAutoCommit(false);
                tx.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            }
            fanout.append(first, change("acme", "a"));
            fanout.append(second, change("acme", "b"));
            first.commit();
            second.commit();
        }
        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(2);
    }

    @Test
    void the_repair_orders_the_outbox_by_version() {
        Engines.append(fanout, "x");
        database.execute("select setval('fanout.event_seq_seq', 5), setval('fanout.outbox_lane_0', 5)");
        Engines.append(fanout, "x");

        Diary diary = new Diary();
        try (Fanout<Connection> node = Engines.started(database.pool(4), diary)) {
            diary.awaitLine("x", Engines.append(node, "x"));
        }
        assertThat(database.column("select e.version from fanout.log l join fanout.event e on e.seq = l.event_seq"
                        + " where e.entity_no > 10 order by l.position"))
                .containsExactly("1", "2", "3");
        diary.assertToldOnceInOrder();
    }

    @Test
    void the_doctor_finds_entities_that_share_a_number_and_its_statement_separates_them() {
        append(change("acme", "a5"));
        database.execute(
                "insert into fanout.entity overriding system value values (5, 0, null, false, 'bolt', 'asset', 'b')");
        append(change("bolt", "b"));

        assertThat(sequenceFindings()).singleElement().satisfies(finding -> {
            assertThat(finding.toString()).contains("\"a5\" of tenant \"acme\"", "\"b\" of tenant \"bolt\"");
            database.execute(finding.remedy()
                    .substring(finding.remedy().indexOf("with e as"))
                    .replace("<tenant>", "bolt"));
        });

        assertThat(sequenceFindings()).isEmpty();
        assertThat(database.column("select n.tenant || e.version from fanout.entity n"
                        + " join fanout.event e on e.entity_no = n.no where n.id in ('a5', 'b')"))
                .containsExactlyInAnyOrder("acme2", "bolt1");
    }

    private List<Doctor.Finding> sequenceFindings() {
        return Doctor.of(database.dataSource(), "fanout").examine(List.of()).stream()
                .filter(finding -> finding.check() == Doctor.Check.SEQUENCES)
                .toList();
    }
}
