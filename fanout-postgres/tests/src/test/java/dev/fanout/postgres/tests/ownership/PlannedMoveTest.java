// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Children.Child;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inventory;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Promotions.Evidence;
import dev.fanout.internal.store.Promotions.Witness;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which marks {@link Fanout#upgraded()} removes. A changed system identifier represents the new cluster. */
@Tag("long")
class PlannedMoveTest {

    private static EmbeddedPostgres server;
    private static DatabaseTemplate schema;

    private final Diary mail = new Diary();
    private final TestDatabase database = schema.newDatabase();
    private PostgresStore store;
    private Fanout<Connection> fanout;

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder().start();
        schema = server.template(empty -> Engines.on(empty).build().close());
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void open() {
        store = PostgresStore.of(database.dataSource());
        fanout = Engines.on(Storage.of(store), 1)
                .child("mail", child -> child.of(Engines.STREAM).projection(mail))
                .child("search", child -> child.of(Engines.STREAM).selfGated(new Diary()))
                .build();
    }

    @AfterEach
    void close() {
        fanout.close();
        database.close();
    }

    @Test
    void the_status_names_the_command_after_which_verify_and_erasure_treat_the_stores_as_complete() throws Exception {
        Engines.append(fanout, "a");
        fanout.erase(EntityRef.of("asset", "a"));
        moveAndDetect();
        assertThat(problems()).hasSize(2).allSatisfy(problem -> {
            assertThat(problem.cause()).contains("cannot know");
            assertThat(problem.remedy()).contains("`fanout upgraded`", "`fanout rebuild ");
        });
        assertIncomplete(true);

        assertThat(fanout.upgraded()).containsExactly("mail", "search");

        assertThat(problems()).isEmpty();
        assertIncomplete(false);
        assertThat(fanout.upgraded()).isEmpty();
    }

    @Test
    void a_confirmation_before_the_start_covers_only_that_move() {
        move();
        assertThat(fanout.upgraded()).containsExactly("mail", "search");
        fanout.start();
        mail.awaitLine("a", Engines.append(fanout, "a"));
        assertThat(problems()).isEmpty();

        move();
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number("select count(*) from fanout.attachment"
                                + " where declared #> '{promotion,waiting}' = jsonb_build_array('operator')")
                        == 2);
        assertThat(problems()).hasSize(2);
        assertThat(fanout.upgraded()).containsExactly("mail", "search");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lose move",
                "move lose",
                "move lose accept",
                "lose accept lose move",
                "move drill",
                "move disprove",
                "move confirm disprove"
            })
    void a_child_with_a_loss_stays_marked(String steps) {
        run(steps);

        assertThat(fanout.upgraded()).doesNotContain("mail");
        assertThat(marked()).containsExactly("mail");
        assertThat(problems())
                .hasSize(steps.endsWith("accept") ? 0 : 1)
                .noneMatch(problem -> problem.remedy().contains("upgraded"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"restored", "restored move", "move restored", "move move", "overrun move"})
    void a_restore_stays_reported(String steps) {
        run(steps);

        assertThat(fanout.upgraded()).isEmpty();
        assertThat(problems()).hasSize(2).noneMatch(problem -> problem.remedy().contains("upgraded"));
    }

    @Test
    void an_earlier_loss_stays_accepted_and_marked() {
        run("lose accept move confirm");

        assertThat(problems()).isEmpty();
        assertThat(marked()).containsExactly("mail");
    }

    private void run(String steps) {
        int attachment = (int) database.number("select no from fanout.attachment where child = 'mail'");
        for (String step : steps.split(" ", -1)) {
            switch (step) {
                case "move" -> moveAndDetect();
                case "confirm" -> fanout.upgraded();
                case "restored" -> fanout.restored();
                case "accept" -> fanout.resolve("needs_rebuild", "mail");
                case "lose" ->
                    database.execute(
                            "update fanout.attachment set needs_rebuild = true, missed = true where child = 'mail'");
                case "drill" -> endDrillWithDifference();
                case "overrun" -> database.execute("update fanout.cursor set position = 5, anchor = 5");
                case "disprove" ->
                    Storage.of(store)
                            .promotions()
                            .orElseThrow()
                            .report(
                                    new Witness(99, 0, Set.of(), Set.of()),
                                    new Evidence(attachment, 1_000, List.of(), List.of()));
                default -> throw new IllegalArgumentException(step);
            }
        }
    }

    /** Also deletes the drill's row, which the child's next rebuild would replace. */
    private void endDrillWithDifference() {
        long drill = database.number("insert into fanout.rebuild"
                + " (child, attachment, generation, copies, form, state, effects, last_entity, events, cause)"
                + " values ('mail', 0, 1, 1, 'DRILL', 'COMPARING', false, 0, 0, 'differs') returning no");
        database.text(new Statements(new SchemaName("fanout")).get("rebuild/end-comparison"), drill);
        database.execute("delete from fanout.rebuild");
    }

    private void move() {
        database.execute("update fanout.incarnation set system = system - 1");
    }

    private void moveAndDetect() {
        move();
        assertThat(Storage.of(store).attachments().restored("another cluster", false))
                .isTrue();
    }

    private List<String> marked() {
        return fanout.children().list().stream()
                .filter(Child::needsRebuild)
                .map(Child::name)
                .toList();
    }

    private List<Problem> problems() {
        return fanout.inspect().problems(fanout.status()).stream()
                .filter(problem -> problem.kind().equals("needs_rebuild"))
                .toList();
    }

    private void assertIncomplete(boolean expected) throws Exception {
        assertThat(fanout.children().verify("mail", new EmptyInventory(), "").needsRebuild())
                .isEqualTo(expected);
        List<Long> entities = List.of(database.number("select no from fanout.entity"));
        assertThat(Storage.of(store).leases().survey().layout().attachments())
                .flatMap(child ->
                        Storage.of(store).erasures().ofChild(child, entities).values())
                .extracting(Erasures.OfChild::unrecorded)
                .containsExactly(expected, expected);
    }

    private static final class EmptyInventory implements Inventory {

        @Override
        public Map<EntityRef, Long> held(Collection<EntityRef> entities) {
            return Map.of();
        }

        @Override
        public void reapply(Event event) {}

        @Override
        public void remove(EntityRef entity) {}
    }
}
