// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.EntityRef;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Audits the {@linkplain PlainValues strings at the application's keys}.
 *
 * <p>These keys lie among those of other programs. A string belongs to the sink if it is at an entity's key, if it still
 * holds what the sink wrote at an earlier key, or if it is one of the {@link OwnedKeys}. The listing scans the sink's
 * version hashes first, and then the owned keys.
 */
final class AuditedStrings extends AuditedEntries {

    /** The strings that the application has declared to be the sink's, whoever wrote them. */
    record OwnedKeys(String prefix, Function<String, @Nullable EntityRef> function) {

        @Nullable
        EntityRef entity(String key, PlainValues strings) {
            return key.startsWith(prefix) ? RedisKeys.entityOf(function, strings::key, key) : null;
        }
    }

    private static final String EXPIRED = "expired:";
    private static final String STRINGS = "strings:";

    /** The arguments are the entity, and whether the key belongs to the sink whatever it holds. */
    private static final String LOAD = PlainValues.COMMON + """
            local value = redis.pcall('GET', key)
            if type(value) == 'table' then
              return not value.err:find('WRONGTYPE') and value
            end
            if (owner and owner ~= ARGV[1]) or (ARGV[2] == 'false' and not intact(value)) then return false end
            local revision = (held or value) and redis.sha1hex((held or '') .. (value and ':' .. value or ''))
            if revision and not value and digest ~= '' and intact(value) then revision = 'expired:' .. revision end
            """;

    private static final Script READ = new Script(2, LOAD + "return revision and {revision, value}");

    private static final Script REPAIR = new Script(2, LOAD + """
            local ttl, found, version, expiry, content = ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7]
            if (revision or '') ~= found then return false end
            if version == '' then return redis.call('UNLINK', key, state) end
            store(version, content, ttl, expiry)
            return 1
            """);

    private final KeyLayout layout;
    private final PlainValues strings;
    private final @Nullable OwnedKeys owned;
    private final KeyScan versionScan;
    private final KeyScan stringScan;

    AuditedStrings(
            Client client,
            KeyLayout layout,
            PlainValues strings,
            @Nullable OwnedKeys owned,
            Duration tombstoneTtl,
            int maxValueBytes) {
        super(client, tombstoneTtl, maxValueBytes);
        this.layout = layout;
        this.strings = strings;
        this.owned = owned;
        this.versionScan = new KeyScan(client, layout.versionPrefix(), "hash");
        this.stringScan = new KeyScan(client, owned == null ? "" : owned.prefix(), "string");
    }

    static boolean isExpired(Entry entry) {
        String revision = entry.revision();
        return revision != null && revision.startsWith(EXPIRED);
    }

    @Override
    Audit.Page<AuditedStore.Key> keys(@Nullable String position, int limit) {
        if (owned != null && position != null && position.startsWith(STRINGS)) {
            return ownedKeys(owned, position.substring(STRINGS.length()), limit);
        }
        Audit.Page<String> page = versionScan.page(position, limit);
        List<AuditedStore.Key> keys = new ArrayList<>();
        strings.owners(page.items()).forEach((key, entity) -> keys.add(new AuditedStore.Key(key, entity)));
        if (page.next() != null) {
            return new Audit.Page<>(keys, page.next());
        }
        return new Audit.Page<>(keys, owned == null ? null : STRINGS);
    }

    @Override
    List<String> limitations() {
        return owned != null
                ? List.of()
                : List.of("it does not see a string that another program creates among the sink's keys"
                        + " (declare their prefix with ownsKeys(..))");
    }

    /** Lists the owned strings that have no version hash. The first scan has listed the others. */
    private Audit.Page<AuditedStore.Key> ownedKeys(OwnedKeys range, String position, int limit) {
        Audit.Page<String> page = stringScan.page(position, limit);
        List<String> usable = page.items().stream().filter(strings::isUsable).toList();
        Map<String, EntityRef> versioned =
                strings.owners(usable.stream().map(strings::stateKey).toList());
        List<AuditedStore.Key> keys = new ArrayList<>();
        for (String key : usable) {
            EntityRef entity = versioned.containsKey(key) ? null : range.entity(key, strings);
            if (entity != null) {
                keys.add(new AuditedStore.Key(key, entity));
            }
        }
        return new Audit.Page<>(keys, page.next() == null ? null : STRINGS + page.next());
    }

    @Override
    Script.@Nullable Call readCall(AuditedStore.Key key) {
        EntityRef entity = key.entity();
        String id = key.id();
        return entity == null || !strings.isUsable(id)
                ? null
                : READ.call(bytes(strings.stateKey(id)), bytes(id), bytes(layout.key(entity)), bytes(owns(id, entity)));
    }

    @Override
    Script.@Nullable Call repairCall(Repair repair) {
        EntityRef entity = repair.key().entity();
        String id = repair.key().id();
        if (entity == null || !strings.isUsable(id)) {
            return null;
        }
        String millis = new String(strings.ttlMillis, UTF_8);
        return REPAIR.call(withRepair(repair, strings.stateKey(id), id, layout.key(entity), owns(id, entity), millis));
    }

    private String owns(String key, EntityRef entity) {
        return String.valueOf(key.equals(strings.key(entity)) || (owned != null && owned.entity(key, strings) != null));
    }
}
