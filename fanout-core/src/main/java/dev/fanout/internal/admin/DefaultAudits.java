// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.FanoutException;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.store.AuditRecords;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Implements {@link Audits} on the stored state. */
public record DefaultAudits(Engine<?> engine) implements Audits {

    @Override
    public List<Summary> list() {
        return records().summaries();
    }

    @Override
    public Optional<Summary> find(String name) {
        Objects.requireNonNull(name, "name");
        return list().stream().filter(audit -> audit.name().equals(name)).findFirst();
    }

    @Override
    public List<Finding> findings(String name, int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit is " + limit + "; use at least 1");
        }
        return find(name).isEmpty() ? List.of() : records().findings(name, limit);
    }

    @Override
    public long run(String name) {
        return request(name, 0);
    }

    @Override
    public long repair(String name, int cap) {
        if (cap < 1 || cap > Audit.MAX_REPAIRS) {
            throw new IllegalArgumentException("the cap of a repair is " + cap + "; use 1 to " + Audit.MAX_REPAIRS);
        }
        return request(name, cap);
    }

    @Override
    public boolean remove(String name) {
        return find(name).isPresent() && records().remove(name);
    }

    private long request(String name, int cap) {
        long pass = find(name).isEmpty() ? 0 : records().request(name, cap);
        if (pass == 0) {
            throw new IllegalArgumentException("there is no audit '" + FanoutException.oneLine(name)
                    + "'; the stored audits are "
                    + list().stream().map(Summary::name).toList()
                    + ". Check the name, or start a node that declares it");
        }
        return pass;
    }

    private AuditRecords records() {
        return engine.requireOpen().audits();
    }
}
