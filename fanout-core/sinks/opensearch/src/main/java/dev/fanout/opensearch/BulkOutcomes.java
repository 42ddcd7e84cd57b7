// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.opensearch.RestApi.Reply;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Translates the results of a bulk request into outcomes. No message quotes a document. */
record BulkOutcomes(String index, IndexDefinition definition) {

    private static final Set<String> DOCUMENT_ERRORS = Set.of(
            "mapper_parsing_exception",
            "document_parsing_exception",
            "strict_dynamic_mapping_exception",
            "illegal_argument_exception");

    /** These faults of the index have the same status and type as faults of a document. */
    private static final Pattern INDEX_FAULT = Pattern.compile("no write index is defined|pipeline with id");

    /** A model, an enrich index or a database that a pipeline needs is unavailable. A reason may quote a document later. */
    private static final Pattern PIPELINE_OUTAGE =
            Pattern.compile("Model not ready yet|[Mm]odel \\[.*] must be deployed"
                    + "|\\w+ Circuit Breaker is open|(\\[database_file] )?database file \\[|no such index \\[(\\.enrich-|no enrich)"
                    + "|Error from remote service: .{0,80}(?i:throttl|rate.?(limit|exceeded)|too many requests)");

    /** Processors and plugins report their own faults as illegal arguments too. These reasons are known to be the document's. */
    private static final Pattern BAD_VALUE = Pattern.compile(
            "[Ff]ield \\[|unable to (convert|parse)|Provided Grok|Document contains at least one immense term");

    /** Two shards chose different types for a new dynamic field. The loser succeeds once it has the winner's type. */
    private static final Pattern MAPPING_RACE = Pattern.compile(
            "mapper \\[.*] cannot be changed from type|Mapper for \\[.*] conflicts with existing|can't merge a non");

    /** Matches only the fixed start of a reason, because a field's name may follow. */
    private static final Pattern LIMIT = Pattern.compile("Limit of (total fields|mapping depth|nested fields) \\[\\d+]"
            + "|The number of nested documents has exceeded the allowed limit of \\[\\d+]");

    /** Captures the memory that a write has asked for, and the node's limit for all writes together. */
    private static final Pattern MEMORY_LIMIT =
            Pattern.compile("_operation_bytes=(\\d{1,18}), max_\\w+_bytes=(\\d{1,18})]");

    private static final Pattern CURRENT_VERSION = Pattern.compile(".*current version \\[(\\d{1,18})]", Pattern.DOTALL);

    private static final Pattern FIELD = Pattern.compile("(?<=\\[)[^\\[\\]]+(?=])|(?<=field=\")[^\"]+");

    /** Captures only the types of dynamic mapping, so that no part of a document can match. */
    private static final Pattern DYNAMIC_TYPE = Pattern.compile("] of type \\[(long|float|boolean|date|text)]");

    /** Returns whether a write succeeded or conflicted in another index, as it does after a rollover. */
    boolean isMisdirected(Reply item) {
        return (item.isOk() || item.isConflict())
                && !item.body().getString("_index", index).equals(index);
    }

    static boolean isDropped(Reply item) {
        return item.isOk() && item.body().getString("result", "").equals("noop");
    }

    /** Returns whether even an idle cluster would refuse a request of this size. Status 429 can mean that too. */
    static boolean isTooLarge(Reply reply, long requestBytes) {
        if (reply.status() != 429) {
            return reply.status() == 413;
        }
        Matcher memory = MEMORY_LIMIT.matcher(reply.errorReason());
        if (!memory.find()) {
            return reply.errorReason().startsWith("Request contains an operation of size");
        }
        long asked = Long.parseLong(memory.group(1));
        // Elasticsearch reserves a multiple of a document's size for parsing, in addition to the request itself.
        long needed = asked > 2 * requestBytes ? asked + requestBytes : Math.max(asked, requestBytes);
        return needed > Long.parseLong(memory.group(2));
    }

    static boolean isMappingRace(Reply item) {
        return item.status() == 400 && MAPPING_RACE.matcher(item.errorReason()).lookingAt();
    }

    /** Returns whether a strict mapping lacks the stamp, because an earlier release has recreated the index. */
    static boolean isStampUnmapped(Reply item) {
        return item.errorType().equals("strict_dynamic_mapping_exception")
                && item.errorReason().contains("[" + Stamp.FIELD + "] within [" + DocumentEncoder.METADATA + "]");
    }

    /** Returns the version that a write conflicted with. No other API shows the version of a deleted document. */
    static OptionalLong currentVersion(Reply conflict) {
        Matcher version = CURRENT_VERSION.matcher(conflict.errorReason());
        return version.lookingAt() ? OptionalLong.of(Long.parseLong(version.group(1))) : OptionalLong.empty();
    }

    Outcome misdirected(Reply item) {
        return Outcome.failed(new OutageException(
                "a write to " + index + " went to the index '" + item.body().getString("_index", "") + "', because of a"
                        + " rollover, a moved alias or an ingest pipeline. The sink needs a single index: undo the"
                        + " change, remove the sink's documents from that index, and rebuild the child",
                null));
    }

    Outcome dropped() {
        return Outcome.park("an ingest pipeline of " + index + " dropped the document: remove the drop processor, then"
                + " requeue. To keep an entity out of the index, return null from the document function");
    }

    Outcome idTaken() {
        return Outcome.park(
                "the document with this id in " + index
                        + " belongs to another entity or sink, which its field 'fanout' names: make the id function return a different id for each entity, then rebuild the child");
    }

    Outcome altered() {
        return Outcome.park("an ingest pipeline of " + index + " changed the document's id, its routing or the field '"
                + DocumentEncoder.METADATA + "': make the pipeline keep them, then rebuild the child");
    }

    Outcome contended() {
        return Outcome.failed(new FanoutException("the document in " + index + " has a version conflict at every"
                + " attempt: stop other writers of the index, or delete the document"));
    }

    /** Returns the outcome of an item that failed for another reason than a version conflict. */
    Outcome refused(Reply item, boolean usedPipeline) {
        // One document can cause status 500, as in a pipeline's processor, or any status of a remote model.
        boolean mayBeDocument = item.status() == 400
                || item.status() == 500
                || (item.status() != 429 && item.errorReason().startsWith("Error from remote service"));
        if (!mayBeDocument
                || PIPELINE_OUTAGE.matcher(item.errorReason()).lookingAt()
                || item.errorType().equals("index_closed_exception")
                || item.errorType().equals("routing_missing_exception")
                || isStampUnmapped(item)
                || INDEX_FAULT.matcher(item.errorReason()).lookingAt()) {
            return outage(item);
        }
        for (String reason : List.of(item.errorReason(), item.causeReason())) {
            Matcher limit = LIMIT.matcher(reason);
            if (limit.lookingAt()) {
                return Outcome.park(index + " refused the document (" + limit.group() + "): raise "
                        + limitSetting(limit.group(1)) + " or index fewer fields, then requeue");
            }
        }
        if (item.status() != 400) {
            return Outcome.failed(new FanoutException(index + " could not write the document (" + item.summary()
                    + "): if this persists, check the ingest pipeline and the server's log"));
        }
        String message = index + " refused the document with " + item.errorType() + field(item)
                + ": correct the mapping, the document function or the ingest pipeline, then requeue";
        // For an unfamiliar error, the engine decides from the results of other entities.
        boolean mayBePipelineFault = usedPipeline
                && item.errorType().equals("illegal_argument_exception")
                && !BAD_VALUE.matcher(item.errorReason()).lookingAt()
                && !isMappingRace(item);
        return DOCUMENT_ERRORS.contains(item.errorType()) && !mayBePipelineFault
                ? Outcome.park(message)
                : Outcome.failed(new FanoutException(message));
    }

    Outcome tooLarge(Reply reply, int bytes) {
        String limit = reply.status() == 413
                ? "http.max_content_length or the proxy's limit"
                : "the nodes' heap or their indexing_pressure.memory limits";
        return Outcome.park("the document of " + bytes + " bytes is too large for " + index
                + (reply.status() == 413 ? " (status 413)" : " (status 429)") + ": shorten it, or raise " + limit
                + ", then requeue");
    }

    Outcome outage(Reply reply) {
        return Outcome.failed(
                new OutageException(index + " accepts no writes (" + reply.summary() + "): " + remedy(reply), null));
    }

    private static String limitSetting(@Nullable String limit) {
        String name =
                limit == null ? "nested_objects" : limit.replace("mapping ", "").replace(' ', '_');
        return "index.mapping." + name + ".limit";
    }

    private static String remedy(Reply reply) {
        if (PIPELINE_OUTAGE.matcher(reply.errorReason()).lookingAt()) {
            return "check the model, enrich index or database that its ingest pipeline uses";
        }
        if (reply.errorType().equals("routing_missing_exception")) {
            return "the sink sets no routing; set routing(..) or remove _routing from the index template, and rebuild the child";
        }
        if (reply.errorType().equals("index_closed_exception")) {
            return "open the index";
        }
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
                .orElseGet(() -> typeConflict(item.errorReason()));
    }

    private static String typeConflict(String reason) {
        Matcher type = DYNAMIC_TYPE.matcher(reason);
        if (type.find()) {
            return " (a value that does not fit the type " + type.group(1) + ")";
        }
        return reason.endsWith("but found a concrete value") ? " (a value where the mapping has an object)" : "";
    }
}
