// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Repair;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Audits the default layout, with one hash per entity.
 *
 * <p>Only the fields {@code version} and {@code value} of a hash at {@code name:tenant:type:id} belong to the sink. Other
 * keys under the name may belong to a sink with a longer name, or to the application.
 */
final class AuditedHashes extends AuditedEntries {

    private static final String LOAD = OwnHashes.LOAD + """
            local value = redis.call('HGET', key, 'value')
            local revision = (held or value) and redis.sha1hex((held or '') .. (value and ':' .. value or ''))
            """;

    private static final Script READ = new Script(LOAD + "return revision and {revision, value}");

    private static final Script REPAIR = new Script(LOAD + """
            local found, version, expiry, content = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
            if (revision or '') ~= found or (version == '' and hasOtherFields(key)) then return false end
            if content then
              redis.call('HSET', key, 'version', version, 'value', content)
            elseif version == '' then
              redis.call('HDEL', key, 'version', 'value')
            else
              redis.call('HDEL', key, 'value')
              redis.call('HSET', key, 'version', version)
            end
            if expiry ~= '0' then redis.call('PEXPIRE', key, expiry) else redis.call('PERSIST', key) end
            return 1
            """);

    private final KeyLayout layout;
    private final KeyScan scan;
    private final OwnHashes hashes;

    AuditedHashes(Client client, KeyLayout layout, Duration tombstoneTtl, int maxValueBytes) {
        super(client, tombstoneTtl, maxValueBytes);
        this.layout = layout;
        this.hashes = new OwnHashes(client, layout);
        this.scan = new KeyScan(client, layout.prefix(), "hash");
    }

    @Override
    Audit.Page<AuditedStore.Key> keys(@Nullable String position, int limit) {
        Audit.Page<String> page = scan.page(position, limit);
        List<AuditedStore.Key> keys = new ArrayList<>();
        for (String key : hashes.audited(page.items())) {
            keys.add(new AuditedStore.Key(key, layout.entity(key)));
        }
        return new Audit.Page<>(keys, page.next());
    }

    @Override
    Script.@Nullable Call readCall(AuditedStore.Key key) {
        return layout.entity(key.id()) == null ? null : READ.call(bytes(key.id()));
    }

    @Override
    Script.@Nullable Call repairCall(Repair repair) {
        String key = repair.key().id();
        return layout.entity(key) == null ? null : REPAIR.call(withRepair(repair, key));
    }
}
