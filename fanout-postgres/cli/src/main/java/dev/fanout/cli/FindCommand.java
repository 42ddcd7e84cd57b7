// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.EntityRef;
import dev.fanout.ValueSearch;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists the entities that hold a value. It does not repeat the value, because that is personal data. */
@Command(name = "find", description = "List the entities whose events, state or timers contain a value.")
final class FindCommand implements Action {

    private static final String WARNING =
            "Erasing a hit deletes that whole entity everywhere: all its events and timers,"
                    + " and its copy in every handler and sink.";

    private static final String MATCHING =
            "Only a whole value with the same case matches, not a part of a longer text.";

    @Parameters(
            arity = "0..1",
            paramLabel = "VALUE",
            description = "A whole string, number or key, without JSON's quotes. Case matters. Default: a line of"
                    + " standard input, which stays out of the shell's history.")
    @Nullable
    String value;

    @Option(names = "--tenant", paramLabel = "TENANT", description = "Only this tenant. Default: all tenants.")
    @Nullable
    String tenant;

    @Option(names = "--type", paramLabel = "TYPE", description = "Only entities of this type.")
    @Nullable
    String type;

    @Override
    public Exit run(Session session) {
        Output output = session.output();
        String given = value != null ? value : output.ask(output.canAsk() ? "Value: " : "");
        CommandFailure.requireDecoded("the value", given);
        ValueSearch search = CommandFailure.requireValid(() -> search(given), "See: fanout find --help");
        List<EntityRef> hits = session.fanout().findEntities(search, output.progressBar());
        Table table = new Table("TENANT", "TYPE", "ID");
        hits.forEach(hit -> table.add(hit.tenant(), hit.type(), hit.id()));
        List<String> lines = table.linesOr("No entity" + (type == null ? "" : " of type " + type)
                + (tenant == null ? "" : " in tenant " + tenant)
                + " contains the value. " + MATCHING);
        if (!hits.isEmpty()) {
            EntityRef first = hits.getFirst();
            String tenantOption = Text.tenantOption(first.tenant());
            lines.add("");
            lines.add("Found " + Text.entities(hits.size()) + ", and changed nothing. " + WARNING);
            lines.add(MATCHING + " Search for each other spelling too.");
            lines.add("The first one's events: "
                    + session.command("trace --payloads" + tenantOption, first.type(), first.id()));
            lines.add("Its timers: " + session.command("timers" + tenantOption, first.type(), first.id()));
            lines.add("To erase it: " + session.command("erase" + tenantOption, first.type(), first.id()));
        }
        return session.succeed(Json.object("entities", hits, "warning", WARNING), lines);
    }

    private ValueSearch search(String given) {
        ValueSearch search = ValueSearch.of(given);
        search = tenant == null ? search : search.tenant(tenant);
        return type == null ? search : search.entityType(type);
    }
}
