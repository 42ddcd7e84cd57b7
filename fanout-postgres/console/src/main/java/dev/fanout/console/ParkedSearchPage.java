// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedPage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Searches the parked entities of one child, or of all children in the order of their names. */
final class ParkedSearchPage {

    private static final int PAGE_SIZE = 25;

    private final Exchange exchange;
    private final String child;
    private final String tenant;
    private final String id;
    private final String cause;

    private ParkedSearchPage(Exchange exchange) {
        this.exchange = exchange;
        child = exchange.optional("child");
        tenant = exchange.trimmed("tenant");
        id = exchange.trimmed("id");
        cause = exchange.trimmed("cause");
    }

    static Page show(Exchange exchange, Snapshot snapshot) {
        return new ParkedSearchPage(exchange).page(snapshot);
    }

    private Page page(Snapshot snapshot) {
        List<String> names = snapshot.children().stream()
                .filter(one -> !one.is(Children.State.DETACHED) && one.child().kind() != Inspector.Kind.QUEUE)
                .map(ChildSummary::name)
                .sorted(Comparator.naturalOrder())
                .toList();
        List<Model> rows = new ArrayList<>();
        String nextUrl =
                search(child.isEmpty() ? names : List.of(snapshot.child(child).name()), rows);
        String firstUrl = exchange.optional("at").isEmpty() ? "" : url("", "");
        Model model = new Model()
                .with("tenant", tenant)
                .with("id", id)
                .with("cause", cause)
                .with("searched", !(child + tenant + id + cause).isEmpty())
                .withRows(
                        "children",
                        names,
                        name -> new Model().with("name", name).with("chosen", name.equals(child)))
                .withList("entities", rows)
                .with("firstUrl", firstUrl)
                .with("nextUrl", nextUrl)
                .with("paged", !(firstUrl + nextUrl).isEmpty());
        // A search reads all of a child's parked entities, so the page does not refresh.
        return new Page("parked", "Parked entities", 0, model);
    }

    /** Fills one page, from the position {@code from} of the child {@code at} on, and returns the next page's URL or "". */
    private String search(List<String> names, List<Model> rows) {
        String at = exchange.optional("at");
        for (String name : names) {
            if (name.compareTo(at) < 0) {
                continue;
            }
            int room = PAGE_SIZE - rows.size();
            String from = name.equals(at) ? exchange.optional("from") : "";
            ParkedPage page = EngineAccess.of(exchange.fanout().children())
                    .searchParked(name, tenant, id, cause, from, Math.max(1, room));
            if (room == 0 && !page.entities().isEmpty()) {
                return url(name, "");
            }
            for (Model row : ChildPage.parkedRows(exchange, name, page.entities())) {
                rows.add(row.with("child", name).with("childUrl", exchange.childUrl(name)));
            }
            if (page.next().isPresent()) {
                return url(name, page.next().get());
            }
        }
        return "";
    }

    private String url(String at, String from) {
        return exchange.url(
                "/parked", "child", child, "tenant", tenant, "id", id, "cause", cause, "at", at, "from", from);
    }
}
