// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.object;

import jakarta.json.JsonArray;
import jakarta.json.JsonNumber;
import jakarta.json.JsonObject;
import jakarta.json.JsonValue;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The reasons why an index may store another {@code _source} than it receives.
 *
 * <p>An audit cannot compare such a document with the expected text. It accepts the document if the {@link Stamp} shows
 * that the expected content was sent, and {@code _version} shows that it has not been written since. Without a pipeline,
 * the fields that {@code _source} keeps must also be the expected ones. The entry's revision carries this evidence.
 *
 * @param isFiltered whether the mapping filters or disables {@code _source}
 * @param isRewritten whether the index has an ingest pipeline, or a synthetic or derived {@code _source}
 */
record SourceChanges(boolean isFiltered, boolean isRewritten) {

    private static final Pattern SYNTHETIC_MODES = Pattern.compile("(?i)logsdb|time_series");
    private static final String SENT = " sent=";
    private static final String UNKNOWN = "unknown";
    private static final String PIPELINE = " pipeline";

    static SourceChanges of(JsonObject description) {
        JsonObject settings = object(description, "settings", "index");
        return new SourceChanges(
                !object(description, "mappings", "_source").isEmpty() || isDisabled(description),
                mode(description).equalsIgnoreCase("synthetic")
                        || object(settings, "derived_source")
                                .getString("enabled", "")
                                .equals("true")
                        || !settings.getString("default_pipeline", "_none").equals("_none")
                        || !settings.getString("final_pipeline", "_none").equals("_none"));
    }

    static boolean isDisabled(JsonObject description) {
        return !object(description, "mappings", "_source").getBoolean("enabled", true)
                || mode(description).equalsIgnoreCase("disabled");
    }

    /** Elasticsearch takes the source mode from a setting, from an older index's mapping or from the index mode. */
    private static String mode(JsonObject description) {
        JsonObject settings = object(description, "settings", "index");
        String implied = SYNTHETIC_MODES.matcher(settings.getString("mode", "")).matches() ? "synthetic" : "stored";
        String mapped = object(description, "mappings", "_source").getString("mode", implied);
        return object(settings, "mapping", "source").getString("mode", mapped);
    }

    boolean any() {
        return isFiltered || isRewritten;
    }

    /** Returns the end of a revision. The checksum is null for a document of a release that wrote no stamp. */
    String evidence(@Nullable Long sentChecksum) {
        return (isRewritten ? PIPELINE : "") + SENT + (sentChecksum == null ? UNKNOWN : Long.toHexString(sentChecksum));
    }

    /** Returns whether the index has made the stored text from the expected one. */
    static boolean explains(String revision, String stored, String expected) {
        if (!revision.contains(SENT)) {
            return false;
        }
        JsonObject sent;
        try {
            sent = DocumentEncoder.parse(expected);
        } catch (DocumentEncoder.InvalidDocumentException invalid) {
            return false;
        }
        return (revision.endsWith(SENT + UNKNOWN) || revision.endsWith(SENT + Long.toHexString(Stamp.checksum(sent))))
                && (revision.contains(PIPELINE) || isPart(DocumentEncoder.parse(stored), sent));
    }

    private static boolean isPart(JsonValue part, @Nullable JsonValue whole) {
        if (part instanceof JsonObject fields && whole instanceof JsonObject all) {
            return fields.entrySet().stream().allMatch(field -> isPart(field.getValue(), all.get(field.getKey())));
        }
        if (part instanceof JsonArray elements && whole instanceof JsonArray all) {
            int matched = 0; // a filter drops the elements that it leaves empty
            for (JsonValue element : all) {
                matched += matched < elements.size() && isPart(elements.get(matched), element) ? 1 : 0;
            }
            return matched == elements.size();
        }
        if (part instanceof JsonNumber number && whole instanceof JsonNumber sent && !sent.isIntegral()) {
            return number.doubleValue() == sent.doubleValue(); // a filter reads fractions as doubles
        }
        return part.equals(whole);
    }
}
