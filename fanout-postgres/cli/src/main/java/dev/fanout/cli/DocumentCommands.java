// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Inspector.DocumentRefresh;
import dev.fanout.Inspector.DocumentStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for documents. */
@Command(
        name = "documents",
        description = "Show documents, control their refreshes, and print their triggers.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            DocumentCommands.Listing.class,
            DocumentCommands.Show.class,
            DocumentCommands.Refresh.class,
            DocumentCommands.ConfirmDeletions.class,
            DocumentCommands.Cancel.class,
            TriggerSqlCommand.class
        })
final class DocumentCommands {

    /** A command whose argument names a definition. */
    abstract static class OnDefinition implements Action {
        @Parameters(index = "0", paramLabel = "NAME", description = "The documents' definition.")
        String name = "";

        DocumentStatus read(Session session) {
            List<DocumentStatus> all = session.fanout().inspect().documents();
            return CommandFailure.requireNamed(
                    all, DocumentStatus::name, name, "there are no documents", "Definitions");
        }

        /** Says why refreshes cannot make progress, if that is so. */
        void noteIdleRefresher(Session session) {
            String refresher = name + ".refresher";
            Inspector.Topology topology = session.fanout().inspect().topology();
            if (topology.children().stream()
                    .map(Inspector.Child::stored)
                    .anyMatch(child -> child.name().equals(refresher) && child.state() == Children.State.PAUSED)) {
                session.output()
                        .note("Refreshes are paused. To continue, run: " + session.command("resume", refresher));
            } else if (topology.nodes().stream()
                    .noneMatch(node -> node.children().contains(refresher))) {
                session.output().note("No node runs " + refresher + ". Refreshes wait until the application starts.");
            }
        }
    }

    @Command(name = "list", description = "Show each definition's unresolved changes, refreshes and failing documents.")
    static final class Listing implements Action {
        @Override
        public Exit run(Session session) {
            DocumentReport.list(session, session.fanout().inspect().documents());
            return Exit.OK;
        }
    }

    @Command(
            name = "show",
            description = "List a definition's refreshes, failing documents, watched tables and lookups.")
    static final class Show extends OnDefinition {

        @Option(
                names = "--limit",
                paramLabel = "N",
                converter = Limit.class,
                description = "The most refreshes, and the most failing documents. Default: 100.")
        int limit = 100;

        @Override
        public Exit run(Session session) {
            DocumentStatus status = read(session);
            DocumentReport.show(session, status, limit);
            if (status.refreshes() > 0) {
                noteIdleRefresher(session);
            }
            return Exit.OK;
        }
    }

    @Command(name = "refresh", description = "Load documents again, and append those that differ. Does not wait.")
    static final class Refresh extends OnDefinition {

        @Parameters(index = "1..*", paramLabel = "ID", description = "The documents' ids.")
        List<String> ids = new ArrayList<>();

        @Option(names = "--all", description = "Refresh all documents.")
        boolean all;

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            if (all != ids.isEmpty() || ids.contains("")) {
                throw CommandFailure.usage(
                        "give either --all, or ids that are not empty", "See: fanout documents refresh --help");
            }
            DocumentStatus status = read(session);
            List<String> distinct = ids.stream().distinct().toList();
            if (all) {
                confirmation.require(
                        session,
                        "load all documents " + name + " again (now " + documents(status.documents())
                                + "), and delete those that the query no longer returns, up to the deletion limit");
                session.fanout().rebuilds().refreshDocuments(name);
            } else {
                session.fanout().rebuilds().refreshDocuments(name, distinct);
            }
            session.output()
                    .result(
                            Json.object("definition", name, "all", all, "ids", distinct),
                            "Requested a refresh of " + (all ? "all documents" : documents(distinct.size())) + " of "
                                    + name + ".",
                            "Follow it with: " + session.command("documents show", name));
            noteIdleRefresher(session);
            return Exit.OK;
        }
    }

    @Command(name = "confirm-deletions", description = "Let the refreshes that exceeded the deletion limit delete.")
    static final class ConfirmDeletions extends OnDefinition {

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            DocumentStatus status = read(session);
            long confirmed = 0;
            if (status.heldDeletions() > 0) {
                confirmation.require(
                        session,
                        "delete " + documents(status.heldDeletions()) + " of " + name + " from every handler's data; "
                                + name + " has " + documents(status.documents()));
                confirmed = session.fanout().rebuilds().confirmDocumentDeletions(name, status.heldDeletions());
            }
            session.output()
                    .result(
                            Json.object("definition", name, "deletions", confirmed),
                            confirmed == 0
                                    ? name + " has no held deletions."
                                    : "Confirmed the deletion of " + documents(confirmed) + " of " + name + ".");
            if (confirmed > 0) {
                noteIdleRefresher(session);
            }
            return Exit.OK;
        }
    }

    @Command(name = "cancel", description = "Cancel a refresh that an operator or the application requested.")
    static final class Cancel extends OnDefinition {

        @Parameters(index = "1", paramLabel = "REFRESH", description = "The refresh's number, from documents show.")
        long number;

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            read(session); // fails for an unknown definition
            String subject = "refresh " + number + " of " + name;
            Optional<DocumentRefresh> refresh =
                    session.fanout().inspect().documentRefreshes(name, Integer.MAX_VALUE).stream()
                            .filter(stored -> stored.number() == number)
                            .findFirst();
            if (refresh.isPresent()) {
                if (!refresh.get().isCancellable()) {
                    throw CommandFailure.failed(
                            subject + " has the reason " + refresh.get().reason()
                                    + ", and must finish for the documents to be right",
                            "To suspend all refreshes, run: " + session.command("pause", name + ".refresher"));
                }
                confirmation.require(
                        session, "cancel " + subject + "; the documents that it has not reached stay as they are");
            }
            boolean changed = refresh.isPresent() && session.fanout().rebuilds().cancelDocumentRefresh(number);
            return session.succeed(
                    Json.object("definition", name, "refresh", number, "changed", changed),
                    changed
                            ? "Cancelled " + subject + "."
                            : "There is no " + subject
                                    + " to cancel. It may have finished, or been merged into another.");
        }
    }

    private static String documents(long number) {
        return Text.count(number, "document", "documents");
    }
}
