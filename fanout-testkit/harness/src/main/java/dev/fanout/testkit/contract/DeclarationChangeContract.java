// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.Rebuild.Form;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.RebuildRecords.Order;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the differences between a declaration and the stored layout that a store applies. */
abstract class DeclarationChangeContract<T> extends AttachmentFixture<T> {

    private static final Counts NO_LOSS = new Counts(0, 0, 0, 0, 0, 0, 0);

    @Test
    void entity_types_are_added_and_never_removed() throws Exception {
        openStream(ASSETS.entities("pump"));
        openStream(ASSETS);
        Layout after = openStream(StreamSpec.named("assets").entities("site").partitions(2));

        assertThat(after.stream("assets").orElseThrow().entityTypes())
                .containsExactlyInAnyOrder("asset", "pump", "site");
        assertThat(after.attachments()).isEqualTo(layout.attachments());
    }

    @Test
    void a_child_stream_takes_no_entity_types() throws Exception {
        openChildren(link("copy", null));

        assertThatThrownBy(() -> openStream(AUDIT.entities("pump")))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("audit", "pump", "detach(\"copy\")");
        attachments.detach("copy");
        assertThat(openStream(AUDIT.entities("pump")).stream("audit")
                        .orElseThrow()
                        .entityTypes())
                .containsExactly("pump");
    }

    @Test
    void a_projection_changes_its_kind_and_keeps_its_attachment() throws Exception {
        store.rebuilds().begin(new Order("search", Form.BESIDE, false, false, "00000000000000d1"));
        for (String kind : List.of("PLAIN", "TRANSACTIONAL", "SELF_GATED", "TRANSACTIONAL", "PLAIN", "SELF_GATED")) {
            Layout opened = openChildren(declared("search", kind, null));

            Attachment search = opened.attachment("search").orElseThrow();
            assertThat(search.kind()).isEqualTo(kind);
            assertThat(search.kindChanged()).isTrue();
            assertThat(search.no()).isEqualTo(child("search").no());
            assertThat(search.epoch()).isEqualTo(child("search").epoch());
            assertThat(opened.attachment("search@1").orElseThrow().kind()).isEqualTo(kind);
            assertThat(surveyed().attachments()).isEqualTo(opened.attachments());
        }
        assertThat(attachments.attach(declared("search", "PLAIN", null))).isFalse();
        assertThat(stored("search").attachment().kind()).isEqualTo("PLAIN");

        attachments.detach("search");
        attachments.attach(declared("search", "TRANSACTIONAL", null));
        assertThat(stored("search").attachment().kindChanged()).isFalse();
    }

    @Test
    void a_rename_keeps_the_cursor_and_gates_and_fences_the_owner() throws Exception {
        publishThree();
        Lease lease = take("child/search/0");
        store.cursors().advance(checkpoint(lease, child("search"), 2, NO_LOSS));
        Checkpoint late = checkpoint(lease, child("search"), 1, NO_LOSS);
        attachments.pause("search", true);

        Layout opened = openChildren(declared("index", "SELF_GATED", "search"));

        Attachment index = opened.attachment("index").orElseThrow();
        assertThat(index.formerNames()).containsExactly("search");
        assertThat(index.paused()).isTrue();
        assertThat(cursor("index").position()).isEqualTo(2);
        assertThat(attachments.holdings(index, 0, 10)).singleElement().matches(held -> held.version() == 2);
        assertThat(surveyed().attachments()).isEqualTo(opened.attachments());
        assertThat(store.leases().survey().ended()).contains("child/search/0");
        assertThatThrownBy(() -> store.cursors().advance(late)).isInstanceOf(FencedException.class);
    }

    @Test
    void a_former_name_is_not_attached_until_it_is_released() throws Exception {
        assertThat(attachments.rename("search", "index")).isTrue();
        assertThat(attachments.rename("search", "other")).isFalse();

        openChildren(SEARCH);
        assertThat(names()).containsExactly("index", "table");
        assertThatThrownBy(() -> attachments.attach(SEARCH)).hasMessageContainingAll("'index'", "detach(\"search\")");
        assertThatThrownBy(() -> attachments.rename("table", "search")).hasMessageContaining("reserved");

        assertThat(attachments.detach("search")).isFalse();
        assertThat(stored("search").state()).isEqualTo(State.DETACHED);
        assertThat(attachments.attach(SEARCH)).isTrue();
        assertThat(stored("index").attachment().formerNames()).isEmpty();
    }

    @Test
    void a_former_name_that_was_never_stored_is_reserved() throws Exception {
        openChildren(declared("new", "PLAIN", "old"));
        attachments.detach("new");
        attachments.attach(declared("new", "PLAIN", null));
        openChildren(declared("old", "PLAIN", null));

        assertThat(names()).containsExactly("new", "search", "table");
    }

    @Test
    void a_child_is_renamed_again_and_back() throws Exception {
        openChildren(declared("second", "SELF_GATED", "search"));
        assertThatThrownBy(() -> openChildren(declared("third", "SELF_GATED", "search")))
                .hasMessageContaining("renamedFrom(\"second\")");
        assertThat(attachments.attach(declared("third", "SELF_GATED", "second")))
                .isFalse();
        openChildren(declared("second", "SELF_GATED", "search"));
        assertThat(stored("third").attachment().formerNames()).containsExactlyInAnyOrder("search", "second");

        openChildren(declared("search", "SELF_GATED", "third"));

        assertThat(names()).containsExactly("search", "table");
        assertThat(stored("search").attachment().no()).isEqualTo(child("search").no());
        assertThat(stored("search").attachment().formerNames()).containsExactlyInAnyOrder("second", "third");
    }

    @Test
    void a_rename_replaces_a_detached_child_but_no_attached_one() throws Exception {
        Declaration.Child renamed = declared("table", "SELF_GATED", "search");
        assertThatThrownBy(() -> openChildren(renamed)).hasMessageContaining("both children are attached");
        assertThatThrownBy(() -> attachments.rename("search", "table")).hasMessageContaining("detach(\"table\")");

        attachments.detach("table");
        openChildren(renamed);

        assertThat(names()).containsExactly("table");
        assertThat(stored("table").attachment().no()).isEqualTo(child("search").no());
    }

    @Test
    void a_refused_declaration_renames_nothing() throws Exception {
        assertThatThrownBy(() -> openChildren(declared("index", "QUEUE", "search")))
                .hasMessageContainingAll("detach(\"search\")", "attach(\"index\")");
        assertThatThrownBy(
                        () -> openChildren(declared("index", "SELF_GATED", "search"), declared("table", "QUEUE", null)))
                .isInstanceOf(StartRefusedException.class);

        assertThat(surveyed().attachments()).isEqualTo(layout.attachments());
    }

    @Test
    void a_rename_keeps_a_running_rebuild_and_fences_its_coordinator() throws Exception {
        store.rebuilds().begin(new Order("search", Form.BESIDE, false, false, "00000000000000d1"));
        take("rebuild/search");
        take("child/search@1/0");
        int rebuild = surveyed().rebuilds().get(0).no();

        attachments.rename("search", "index");

        assertThat(names()).containsExactly("index", "index@1", "table");
        assertThat(surveyed().rebuilds())
                .singleElement()
                .matches(running -> running.no() == rebuild && running.child().equals("index"));
        assertThat(store.rebuilds().latest("index")).isPresent();
        assertThat(store.leases().survey().ended()).contains("rebuild/search", "child/search@1/0");
    }

    @Test
    void a_renamed_queue_keeps_its_instances() throws Exception {
        openChildren(declared("jobs", "QUEUE", null), declared("retired", "QUEUE", null));
        List<Registration> instance = List.of(new Registration(InstanceSpec.of(EntityRef.DEFAULT_TENANT, "a"), null));
        store.queues().register("jobs", instance);
        store.queues().register("retired", instance);
        attachments.detach("retired");

        assertThatThrownBy(() -> attachments.rename("jobs", "retired")).hasMessageContaining("queue instances");
        attachments.rename("jobs", "tasks");

        assertThat(store.queues().list("tasks", EntityRef.DEFAULT_TENANT, 10)).hasSize(1);
        assertThat(store.queues().register("jobs", instance)).isEmpty();
    }

    @Test
    void a_renamed_link_keeps_its_target() throws Exception {
        openChildren(link("copy", null));
        assertThatThrownBy(() -> openChildren(link("forward", null))).hasMessageContaining("renamedFrom(\"copy\")");

        openChildren(link("forward", "copy"));
        Layout old = openChildren(link("copy", null));

        assertThat(old.feeding(old.stream("audit").orElseThrow()).map(Attachment::child))
                .contains("forward");
    }

    @Test
    void old_and_new_processes_that_start_together_leave_one_child() throws Exception {
        List<Future<Layout>> starts = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            Declaration.Child child = i % 2 == 0 ? declared("index", "PLAIN", "search") : SEARCH;
            Declaration declaration = new Declaration(
                    List.of(ASSETS.entities("type" + i)), List.of(child), new TextCodec(), Settings.defaults());
            var other = harness.connect();
            starts.add(inBackground(() -> other.lifecycle().open(declaration)));
        }
        for (Future<Layout> start : starts) {
            await(start);
        }

        assertThat(names()).containsExactly("index", "table");
        assertThat(surveyed().stream("assets").orElseThrow().entityTypes()).hasSize(7);
    }

    private static Declaration.Child declared(String name, String kind, @Nullable String from) {
        return new Declaration.Child(name, "assets", kind, null, Duration.ZERO, null, true, "00000000000000e1", from);
    }

    private static Declaration.Child link(String name, @Nullable String from) {
        return new Declaration.Child(
                name, "assets", "STREAM", "audit", Duration.ZERO, null, true, "00000000000000e2", from);
    }

    private Layout openStream(StreamSpec stream) throws Exception {
        return harness.connect()
                .lifecycle()
                .open(new Declaration(List.of(stream), List.of(), new TextCodec(), Settings.defaults()));
    }

    private Layout openChildren(Declaration.Child... children) throws Exception {
        return harness.connect()
                .lifecycle()
                .open(new Declaration(List.of(ASSETS, AUDIT), List.of(children), new TextCodec(), Settings.defaults()));
    }

    private Layout surveyed() {
        return store.leases().survey().layout();
    }

    private List<String> names() {
        return attachments.all().stream().map(one -> one.attachment().child()).toList();
    }
}
