// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes the sink's hashes from those of the application, whose keys can have the same form.
 *
 * <p>The sink writes a decimal {@code version}, an optional {@code value} and no other field. An account without HLEN
 * cannot see other fields, so a removal always deletes these two fields, and never the key.
 */
record OwnHashes(Client client, KeyLayout layout) {

    /** Defines a function that returns whether a hash is known to have fields that the sink never writes. */
    static final String HAS_OTHER_FIELDS = """
            local function hasOtherFields(key)
              local count = redis.pcall('HLEN', key)
              return type(count) == 'number' and count >
                (redis.call('HGET', key, 'version') and 1 or 0) + (redis.call('HGET', key, 'value') and 1 or 0)
            end
            """;

    /** Reads the version. Ends the script with nil for a key that is not a hash. */
    static final String LOAD = HAS_OTHER_FIELDS + """
            local key = KEYS[1]
            local held = redis.pcall('HGET', key, 'version')
            if type(held) == 'table' then
              return not held.err:find('WRONGTYPE') and held
            end
            """;

    private static final String HAS_VERSION = LOAD + "return held and (held == '0' or held:find('^[1-9]%d*$'))";
    private static final String IS_WRITTEN = HAS_VERSION + " and not hasOtherFields(key)";
    private static final String AND_DELETE = " and redis.call('HDEL', key, 'version', 'value')";

    private static final Script WRITTEN = new Script(IS_WRITTEN + " and 1");
    private static final Script REMOVE_WRITTEN = new Script(IS_WRITTEN + AND_DELETE);
    private static final Script REMOVE = new Script(HAS_VERSION + AND_DELETE);
    private static final Script READABLE = new Script(HAS_VERSION + " and redis.call('HGET', key, 'value') and 1");
    private static final Script AUDITED =
            new Script(LOAD + "return (held or redis.call('HGET', key, 'value')) and not hasOtherFields(key) and 1");

    /** Returns the scanned keys that the sink has written. */
    List<String> written(List<String> scanned) {
        return select(WRITTEN, scanned);
    }

    /** Also returns the keys without a valid version, because readers of the sink see their values. */
    List<String> audited(List<String> scanned) {
        return select(AUDITED, scanned);
    }

    /** Returns the keys that stay although they have both of the sink's fields. */
    List<String> removeWritten(List<String> scanned) {
        List<String> rest = new ArrayList<>(scanned);
        rest.removeAll(Set.copyOf(select(REMOVE_WRITTEN, scanned)));
        return select(READABLE, rest);
    }

    /** Removes the sink's fields at the key of one of its entities, also if the application has added others. */
    void remove(String key) {
        client.runAlone(REMOVE.call(bytes(key)));
    }

    /** Runs a script on each key of the layout, and returns the keys for which it replies with a number. */
    private List<String> select(Script script, List<String> scanned) {
        List<String> keys =
                scanned.stream().filter(key -> layout.entity(key) != null).toList();
        List<@Nullable Object> replies =
                client.run(keys.stream().map(key -> script.call(bytes(key))).toList());
        return IntStream.range(0, keys.size())
                .filter(i -> replies.get(i) instanceof Long)
                .mapToObj(keys::get)
                .toList();
    }
}
