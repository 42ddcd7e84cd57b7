// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.testkit.memory.MemoryStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests where forms and lookups lead, without a database or a browser. */
class NavigationTest {

    private static final String PAGE = "/child?name=billing";

    private final Fanout<?> fanout = application();
    private final Browser browser =
            new Browser(Console.builder(fanout).writable(true).build());

    private static Fanout<?> application() {
        return Fanout.builder(MemoryStore.create()).stream("orders", stream -> stream.entities("order"))
                .child("billing", child -> child.of("orders").projection(event -> Outcome.applied()))
                .build();
    }

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void an_action_returns_to_the_page_that_its_form_names() {
        Browser.Reply page = browser.get(PAGE + "&note=a%26b&done=PAUSED&count=1");
        String origin = page.find("name=\"return\" value=\"([^\"]*)\"");

        assertThat(browser.submit(page, "/pause", "return", origin).headers())
                .containsEntry("Location", Browser.BASE + PAGE + "&note=a%26b&done=PAUSED&count=1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"//other.invalid", "/\\other.invalid", "https://other.invalid", "/../logout", "/?a=b\r\nX: y"})
    void an_action_returns_to_no_address_outside_the_console(String address) {
        assertThat(browser.submit(browser.get(PAGE), "/pause", "return", address)
                        .headers())
                .containsEntry("Location", Browser.BASE + PAGE + "&done=PAUSED&count=1");
    }

    @Test
    void a_lookup_trims_spaces_and_names_the_tenant_that_has_the_entity() throws Exception {
        append(fanout, new EntityRef("acme", "order", "7"));

        assertThat(browser.page("/entity?type=order%09&id=+7%C2%A0&tenant=+acme"))
                .contains("Placed");
        assertThat(browser.page("/entity?type=order&id=7+")).containsSubsequence("It exists in", ">acme</a>");
        assertThat(browser.get("/entity?type=order&id=+").html()).contains("Fill in both Type and Id.");
    }

    @Test
    void a_rebuild_is_not_offered_while_no_node_runs_the_handler() {
        assertThat(browser.page(PAGE)).contains("Start a node").doesNotContain("/actions/rebuild");
    }

    private static <T> void append(Fanout<T> fanout, EntityRef entity) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to(entity).eventJson("Placed", "{}")));
    }
}
