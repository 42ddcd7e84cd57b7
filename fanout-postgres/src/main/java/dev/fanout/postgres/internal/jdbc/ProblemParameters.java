// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import java.sql.SQLException;
import java.util.Optional;

/** Binds a problem to the statements that store one. */
public final class ProblemParameters {

    private ProblemParameters() {}

    /** Sets all columns but the expiry. */
    public static Parameters bind(NamedStatement call, Problem problem) throws SQLException {
        Optional<RemedyTemplate> template = RemedyTemplate.of(problem);
        return call.set("kind", problem.kind())
                .set("severity", problem.severity().name())
                .setCause("subject", Causes.storable(problem.subject()))
                .setCause("cause", Causes.storable(problem.cause()))
                .setCause("remedy", RemedyTemplate.remedy(problem))
                .setCause("child", template.map(RemedyTemplate::child).orElse(""))
                .setCause("template", template.map(RemedyTemplate::text).orElse(""));
    }
}
