// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.Settings;
import dev.fanout.internal.json.BoundedEncoder;
import dev.fanout.internal.json.JsonbValidator;
import java.util.List;

/**
 * Encodes the documents of one append call, and enforces {@link Settings#payloadBytes()} and
 * {@link Settings#batchBytes()} while it does, so that oversized input is refused before it fills the heap. Sizes are
 * the bytes that a reader will get.
 */
final class AppendPayloadEncoder {

    /** Roughly the heap that an event needs besides its documents, in the plan, the driver and the result. */
    static final int BYTES_PER_EVENT = 512;

    private final Codec codec;
    private final int payloadLimit;
    private final long batchLimit;
    private final long events;
    private long batchBytes;

    AppendPayloadEncoder(List<Append> batch, Codec codec, Settings settings) {
        long count = 0;
        for (Append append : batch) {
            count += append.events().size();
        }
        this.codec = codec;
        this.payloadLimit = settings.payloadBytes();
        this.batchLimit = count > 1 ? settings.batchBytes() : Long.MAX_VALUE;
        this.events = count;
        add(count * BYTES_PER_EVENT);
    }

    String encode(Append.Content content, String what, long headers) {
        String json;
        try {
            json = JsonbValidator.asPrinted(checkedText(content, what, headers), payloadLimit);
        } catch (CodecException refusal) {
            throw new AppendRefusedException(what + " can't be stored as JSON: " + refusal.getMessage(), refusal);
        }
        add(checkedSize(json, what, headers));
        return json;
    }

    private String checkedText(Append.Content content, String what, long headers) {
        String given = content.json();
        if (given != null && given.length() > payloadLimit) {
            // Measure first: the codec's check copies every string of the document.
            checkedSize(JsonbValidator.asPrinted(given, payloadLimit), what, headers);
        }
        if (given == null && codec instanceof BoundedEncoder bounded) {
            // The margin is for a mapper that indents: white space does not count towards the limit.
            String json = bounded.encode(content.value(), 8L * payloadLimit + 65_536);
            if (json == null) {
                throw tooLarge(what, "more than " + payloadLimit + " bytes");
            }
            return json;
        }
        return content.encode(codec);
    }

    private long checkedSize(String json, String what, long headers) {
        long bytes = Utf8Length.length(json) + headers;
        if (bytes > payloadLimit) {
            throw tooLarge(
                    what,
                    bytes + " bytes" + (json.length() > payloadLimit ? " or more" : "")
                            + (headers > 0 ? ", " + headers + " of them headers" : ""));
        }
        return bytes;
    }

    private AppendRefusedException tooLarge(String what, String size) {
        return new AppendRefusedException(what + " has " + size + ", over the limit of " + payloadLimit
                + " (Settings.payloadBytes): keep large content elsewhere and its address in the event");
    }

    private void add(long bytes) {
        batchBytes += bytes;
        if (batchBytes > batchLimit) {
            throw new AppendRefusedException("a batch of " + events + " events is over the limit of " + batchLimit
                    + " bytes for one call, counting its documents and " + BYTES_PER_EVENT + " bytes for each event"
                    + " (Settings.batchBytes, by default a fifth of the heap). Nothing was written: split it into"
                    + " smaller batches, which may share one transaction");
        }
    }
}
