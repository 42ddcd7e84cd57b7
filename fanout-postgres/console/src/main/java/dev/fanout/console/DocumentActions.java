// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Inspector.DocumentRefresh;
import dev.fanout.Inspector.DocumentStatus;
import dev.fanout.Rebuilds;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Turns the parameters of a POST about documents into an {@link Action}. Changes nothing itself. */
final class DocumentActions {

    private final Exchange exchange;
    private final DocumentStatus status;
    private final Rebuilds<?> rebuilds;

    DocumentActions(Exchange exchange) {
        this.exchange = exchange;
        status = DocumentPages.definition(exchange, exchange.required("definition"));
        rebuilds = exchange.fanout().rebuilds();
    }

    /** The scope is explicit, so that a lost parameter cannot widen a refresh to all documents. */
    Action refresh() {
        return switch (exchange.required("scope")) {
            case "all" -> refreshAll();
            case "id" -> refreshIds(List.of(exchange.required("id")));
            case "ids" ->
                refreshIds(exchange.required("ids")
                        .lines()
                        .filter(id -> !id.isBlank())
                        .distinct()
                        .toList());
            default -> throw Refusal.invalid("The parameter \"scope\" must be id, ids or all.");
        };
    }

    private Action refreshAll() {
        Page confirmation = confirmation(
                "Refresh all documents " + status.name() + "?",
                "A node loads all documents again (now " + Formats.number(status.documents())
                        + "), and appends those that differ."
                        + " It deletes those that the query no longer returns, up to the deletion limit.",
                "Refresh all",
                "scope",
                "all");
        return action(" scope=all", confirmation, Result.REFRESHING, () -> {
            rebuilds.refreshDocuments(status.name());
            return 1L;
        });
    }

    private Action refreshIds(List<String> ids) {
        String target = " ids=" + Action.quoted(Formats.shortened(String.join(",", ids), 1_000));
        return action(target, null, Result.REFRESHING, () -> {
            rebuilds.refreshDocuments(status.name(), ids);
            return (long) ids.size();
        });
    }

    /** The confirmation page passes on the number that it showed, so that it confirms no more than those. */
    Action confirmDeletions() {
        long held = status.heldDeletions();
        long reviewed = exchange.number("deletions", 0);
        Page confirmation = confirmation(
                "Delete " + Formats.count(held, "document", "documents") + " of " + status.name() + "?",
                "The query no longer returns " + Formats.number(held) + " of "
                        + Formats.count(status.documents(), "document", "documents")
                        + ". This deletes them from every handler's data. If the query is wrong, correct it instead.",
                "Delete",
                "deletions",
                Long.toString(held));
        return action(
                " deletions=" + reviewed,
                held == 0 ? null : confirmation,
                Result.DELETIONS_CONFIRMED,
                () -> held == 0 ? 0 : rebuilds.confirmDocumentDeletions(status.name(), reviewed));
    }

    Action cancelRefresh() {
        String text = exchange.required("refresh");
        long number = exchange.number("refresh", 0);
        Optional<DocumentRefresh> refresh =
                exchange.fanout().inspect().documentRefreshes(status.name(), Integer.MAX_VALUE).stream()
                        .filter(stored -> stored.number() == number)
                        .findFirst();
        if (refresh.isPresent() && !refresh.get().isCancellable()) {
            throw Refusal.conflict(
                    "This refresh must finish for the documents to be right. To suspend all refreshes, pause "
                            + status.name() + ".refresher.");
        }
        Page confirmation = confirmation(
                "Cancel refresh " + number + " of " + status.name() + "?",
                "The documents that it has not reached stay as they are.",
                "Cancel the refresh",
                "refresh",
                text);
        return action(
                " refresh=" + number,
                refresh.isPresent() ? confirmation : null,
                Result.REFRESH_CANCELLED,
                () -> refresh.isPresent() && rebuilds.cancelDocumentRefresh(number) ? 1L : 0L);
    }

    private Action action(String target, @Nullable Page confirmation, Result result, Supplier<Long> change) {
        String definition = status.name();
        return new Action(
                "definition=" + Action.quoted(definition) + target,
                confirmation,
                exchange.documentsUrl(definition),
                result,
                change);
    }

    private Page confirmation(String question, String warning, String label, String parameter, String value) {
        return exchange.confirmation(question, warning, label, "definition", status.name(), parameter, value);
    }
}
