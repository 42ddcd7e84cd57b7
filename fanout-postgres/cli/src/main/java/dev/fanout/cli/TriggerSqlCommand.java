// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.StartRefusedException;
import dev.fanout.documents.Documents;
import dev.fanout.internal.problem.RefusalReason;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Builds a documents definition from options, and prints its triggers. Does not need fanout's schema. */
@Command(
        name = "trigger-sql",
        description = "Print the SQL that creates a definition's triggers, for a migration. Changes nothing.")
final class TriggerSqlCommand implements Action {

    private static final String HELP = "See: fanout documents trigger-sql --help";
    private static final Pattern COMMA_OUTSIDE_QUOTES = Pattern.compile(",(?=(?:[^\"]*+\"[^\"]*+\")*+[^\"]*+$)");

    @Parameters(index = "0", paramLabel = "NAME", description = "The definition's name in the application.")
    String name = "";

    @Option(names = "--view", paramLabel = "VIEW", description = "The view of the documents.")
    @Nullable
    String view;

    @Option(names = "--query", paramLabel = "SQL", description = "The query of the documents, instead of a view.")
    @Nullable
    String query;

    @Option(
            names = "--id-columns",
            paramLabel = "COLUMNS",
            description = "The columns that identify a document, separated by commas. Default: id.")
    String idColumns = "id";

    @Option(names = "--unwatched", paramLabel = "NAMES", description = "Tables and functions that need no triggers.")
    List<String> unwatched = new ArrayList<>();

    @Option(
            names = "--refresh-all-on",
            paramLabel = "TABLES",
            description = "Tables whose changes refresh all documents.")
    List<String> refreshAllOn = new ArrayList<>();

    @Option(
            names = "--table",
            arity = "2",
            paramLabel = "TABLE KEY",
            hideParamSyntax = true,
            description = "Also watch a table whose KEY columns hold a document's id.")
    List<String> tables = new ArrayList<>();

    @Option(
            names = "--lookup",
            arity = "3",
            paramLabel = "TABLE KEY SQL",
            hideParamSyntax = true,
            description = "Also watch a table whose KEY columns lead to documents through a query.")
    List<String> lookups = new ArrayList<>();

    @Option(
            names = "--columns",
            arity = "2",
            paramLabel = "TABLE COLUMNS",
            hideParamSyntax = true,
            description = "The columns of a watched table that a function reads. Default: all.")
    List<String> columns = new ArrayList<>();

    @Option(names = "--allow-row-security", description = "Also watch what the tables' policies read.")
    boolean allowRowSecurity;

    @Override
    public Exit run(Session session) {
        Documents definition = CommandFailure.requireValid(() -> withWatches(source().schema(session.schema())), HELP);
        try {
            String sql = definition.triggerSql(session.dataSource());
            session.output().script(Json.object("definition", name, "schema", session.schema(), "sql", sql), sql);
            return Exit.OK;
        } catch (StartRefusedException refused) {
            String message = String.valueOf(refused.getMessage());
            String remedy = RefusalReason.DOCUMENT_SETTINGS.matches(refused)
                    ? "The matching options are --table, --lookup, --unwatched, --refresh-all-on, --id-columns and"
                            + " --columns. Give the application's definition the same settings."
                    : "";
            throw new CommandFailure(Exit.FAILED, message, remedy, refused);
        }
    }

    private Documents source() {
        Documents definition = Documents.of(name).idColumns(names(idColumns));
        if (view != null && query == null) {
            return definition.view(view);
        }
        if (query != null && view == null) {
            return definition.query(query);
        }
        throw CommandFailure.usage("give either --view or --query", HELP);
    }

    private Documents withWatches(Documents source) {
        Documents definition = allowRowSecurity ? source.allowRowSecurity() : source;
        for (String list : unwatched) {
            definition = definition.unwatched(names(list));
        }
        for (String list : refreshAllOn) {
            definition = definition.refreshAllOn(names(list));
        }
        for (int i = 0; i < tables.size(); i += 2) {
            definition = definition.table(tables.get(i), List.of(names(tables.get(i + 1))));
        }
        for (int i = 0; i < lookups.size(); i += 3) {
            definition = definition.table(lookups.get(i), List.of(names(lookups.get(i + 1))), lookups.get(i + 2));
        }
        for (int i = 0; i < columns.size(); i += 2) {
            definition = definition.columns(columns.get(i), names(columns.get(i + 1)));
        }
        return definition;
    }

    private static String[] names(String list) {
        return COMMA_OUTSIDE_QUOTES.splitAsStream(list).map(String::strip).toArray(String[]::new);
    }
}
