// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;
import static dev.fanout.redis.Script.text;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads and repairs a sink's entries for an audit, with one script call per entry.
 *
 * <p>An entry's revision is a digest of its version and value. A repair computes it again on the server, and writes only if
 * it is unchanged. The scripts need no command that deliveries do not, so an existing account can run them.
 */
abstract sealed class AuditedEntries permits AuditedHashes, AuditedStrings {

    private final Client client;
    private final Duration tombstoneTtl;
    private final int maxValueBytes;

    AuditedEntries(Client client, Duration tombstoneTtl, int maxValueBytes) {
        this.client = client;
        this.tombstoneTtl = tombstoneTtl;
        this.maxValueBytes = maxValueBytes;
    }

    abstract Audit.Page<AuditedStore.Key> keys(@Nullable String position, int limit);

    /** Returns a call that replies with the revision and the value, or with nil. Null if the key is not the sink's. */
    abstract Script.@Nullable Call readCall(AuditedStore.Key key);

    /** Returns a call that replies with 1 if it has written. Null if the key is not the sink's. */
    abstract Script.@Nullable Call repairCall(Repair repair);

    List<String> limitations() {
        return List.of();
    }

    final List<Entry> read(List<AuditedStore.Key> keys) {
        List<String> ids = new ArrayList<>();
        List<Script.Call> calls = new ArrayList<>();
        for (AuditedStore.Key key : keys) {
            Script.Call call = readCall(key);
            if (call != null) {
                ids.add(key.id());
                calls.add(call);
            }
        }
        List<@Nullable Object> replies = client.run(calls);
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < ids.size(); i++) {
            if (replies.get(i) instanceof List<?> reply) {
                entries.add(new Entry(ids.get(i), text(reply.get(1)), text(reply.get(0))));
            }
        }
        return entries;
    }

    final boolean repair(Repair repair) {
        String content = repair.content();
        Script.Call call = content != null && bytes(content).length > maxValueBytes ? null : repairCall(repair);
        return call != null && client.runAlone(call) instanceof Long;
    }

    /**
     * Appends the arguments of a repair: the revision that was found, the version (empty to keep none), the expiry of the
     * version in milliseconds (0 for none) and the content, if there is one.
     */
    final byte[][] withRepair(Repair repair, String... leading) {
        String content = repair.content();
        Event event = repair.event();
        boolean keepsVersion = content != null || Event.versionOf(repair.gateVersion()) > 0;
        boolean isTombstone = content == null && keepsVersion && (event == null || event.deleted());
        List<String> arguments = new ArrayList<>(List.of(leading));
        arguments.add(Objects.requireNonNullElse(repair.found().revision(), ""));
        arguments.add(keepsVersion ? Long.toString(repair.gateVersion()) : "");
        arguments.add(Long.toString(isTombstone ? tombstoneTtl.toMillis() : 0));
        if (content != null) {
            arguments.add(content);
        }
        return arguments.stream().map(Script::bytes).toArray(byte[][]::new);
    }
}
