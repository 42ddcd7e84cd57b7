// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.Append;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.internal.call.HandlerCall;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;

/** Decides which events the server may append, and passes the others to the engine. Used for one batch. */
final class DocumentAppender {

    /** A document of this size cannot exceed Jackson's limit on the length of a name. */
    private static final int MAX_DIRECT_BYTES = 50_000;

    /** The deepest nesting and the longest name, string and number that {@code publish-documents.sql} appends. */
    private static final String EXTREME_JSON = "[".repeat(499) + "{\"" + "n".repeat(MAX_DIRECT_BYTES) + "\": \""
            + "s".repeat(MAX_DIRECT_BYTES) + "\"}, " + "1".repeat(1000) + "]".repeat(499);

    private static final Map<Codec, Boolean> READS_EXTREME_JSON = Collections.synchronizedMap(new WeakHashMap<>());

    /** Bounds the memory of a batch. The store has a faster statement for batches below a million characters. */
    private static final int FLUSH_CHARACTERS = 700_000;

    private final OpenDefinition context;
    private final Connection tx;
    private final List<Append> appends = new ArrayList<>();
    private long characters;

    DocumentAppender(OpenDefinition context, Connection tx) {
        this.context = context;
        this.tx = tx;
    }

    /** Returns the size of the largest document that the server may append. A stricter codec checks every document itself. */
    static int directBytes(OpenDefinition context) {
        return READS_EXTREME_JSON.computeIfAbsent(context.fanout().codec(), DocumentAppender::readsExtremeJson)
                ? Math.min(MAX_DIRECT_BYTES, context.engine().settings().payloadBytes())
                : 0;
    }

    private static boolean readsExtremeJson(Codec codec) {
        try {
            codec.check(EXTREME_JSON);
            return true;
        } catch (RuntimeException | StackOverflowError refused) {
            return false;
        }
    }

    void save(String tenant, String id, String digest, String json) {
        appends.add(Append.to(new EntityRef(tenant, context.name(), id))
                .stateJson('"' + digest + '"')
                .eventJson(context.name() + ".saved", json));
        characters += json.length();
        if (characters > FLUSH_CHARACTERS) {
            flush();
        }
    }

    void delete(String tenant, String id) {
        appends.add(Append.to(new EntityRef(tenant, context.name(), id)).deleted());
    }

    void flush() {
        if (!appends.isEmpty()) {
            // These documents have changed, also if a replayed event has caused their load.
            HandlerCall.outside(() -> context.fanout().append(tx, List.copyOf(appends)));
            appends.clear();
            characters = 0;
        }
    }
}
