// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.opensearch.RestApi.Reply;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Translates the results of a bulk request into outcomes. No message quotes a document. */
final class BulkOutcomes {

    private static final Set<String> DOCUMENT_ERRORS = Set.of(
            "mapper_parsing_exception",
            "document_parsing_exception",
            "strict_dynamic_mapping_exception",
            "illegal_argument_exception");

    /** These faults of the index have the same status and type as faults of a document. */
    private static final Pattern INDEX_FAULT = Pattern.compile("no write index is defined|pipeline with id");

    private static final Pattern FIELD = Pattern.compile("(?<=\\[)[^\\[\\]]+(?=])|(?<=field=\")[^\"]+");

    private final String index;
    private final IndexDefinition definition;

    BulkOutcomes(String index, IndexDefinition definition) {
        this.index = index;
        this.definition = definition;
    }

    Outcome ofItem(Reply item) {
        if (item.isOk() || item.errorType().equals("version_conflict_engine_exception")) {
            return Outcome.applied();
        }
        if (item.status() != 400
                || item.errorType().equals("index_closed_exception")
                || INDEX_FAULT.matcher(item.errorReason()).lookingAt()) {
            return outage(item);
        }
        String message = index + " refused the document with " + item.errorType() + field(item)
                + ": correct the mapping or the document function, then requeue";
        // For an unfamiliar error, the engine decides from the results of other entities.
        return DOCUMENT_ERRORS.contains(item.errorType())
                ? Outcome.park(message)
                : Outcome.failed(new FanoutException(message));
    }

    Outcome tooLarge(int bytes) {
        return Outcome.park("the document of " + bytes + " bytes is too large for " + index + " (status 413): shorten"
                + " it, or raise http.max_content_length or the proxy's limit, then requeue");
    }

    Outcome outage(Reply reply) {
        return Outcome.failed(
                new OutageException(index + " accepts no writes (" + reply.summary() + "): " + remedy(reply), null));
    }

    private static String remedy(Reply reply) {
        if (reply.isIndexMissing()) {
            return "the index or its write alias was deleted; rebuild the child";
        }
        if (reply.errorType().equals("cluster_block_exception")
                || INDEX_FAULT.matcher(reply.errorReason()).lookingAt()) {
            return reply.errorReason();
        }
        return switch (reply.status()) {
            case 401, 403 -> "check the client's credentials and permissions";
            case 429 -> "the cluster is overloaded; if this persists, lower maxBulkBytes";
            default -> "check the health of the cluster and the index";
        };
    }

    /** Names only a field of the mapping, because a dynamic field's name is part of the payload. */
    private String field(Reply item) {
        return FIELD.matcher(item.errorReason())
                .results()
                .map(MatchResult::group)
                .filter(definition::declares)
                .findFirst()
                .map(field -> " in field '" + field + "'")
                .orElse("");
    }
}
