// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.handler;

import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.bean.MethodTransaction;
import java.sql.Connection;
import java.util.List;

/** Refuses what a handler cannot have if one of its methods takes a list. */
final class ListHandlerRules {

    private ListHandlerRules() {}

    static void checkNoAttemptLimit(List<FanoutHandlerMethod> methods) {
        for (FanoutHandlerMethod method : methods) {
            if (!method.bean()
                            .text("maxAttempts", method.annotation().maxAttempts())
                            .isEmpty()
                    || !method.annotation().fallback().isEmpty()) {
                throw refused(
                        method,
                        "maxAttempts counts the calls of each event, and a failed list blames none of its events",
                        "remove maxAttempts and any fallback");
            }
        }
    }

    /** Refuses the options with which the engine could not fill a list. */
    static void checkOptions(FanoutHandlerMethod first, ChildSpec<Connection> child) {
        if (child.concurrency() > 1) {
            throw refused(
                    first,
                    "a concurrency above 1 gives each call one entity",
                    "set it to 1, and add partitions for parallel calls");
        }
        if (child.isTransactionPerEvent()) {
            throw refused(first, "REQUIRES_NEW gives each event its own transaction", "remove the propagation");
        }
        if (child.isStrictOrder() && !first.transactional()) {
            throw refused(
                    first,
                    "without a transaction, later events of the list could pass one that fails",
                    "remove strictOrder, or add @Transactional");
        }
    }

    /** Creates even a lazy manager, so that the refusal comes at the start. */
    static void checkManagers(List<FanoutHandlerMethod> methods) {
        for (FanoutHandlerMethod method : methods) {
            MethodTransaction transaction = method.transaction();
            if (transaction != null) {
                transaction.refuseReactiveManager();
                if (transaction.writes() && transaction.manager().isForeign()) {
                    throw refused(
                            method,
                            "its @Transactional selects another transaction manager than that of fanout's DataSource, which"
                                    + " gives each event its own transaction",
                            "move @Transactional to another bean that the handler calls at least once");
                }
            }
        }
    }

    private static StartRefusedException refused(FanoutHandlerMethod method, String problem, String remedy) {
        return method.bean()
                .refused(
                        "the handler '" + method.name() + "' takes a list, but " + problem,
                        remedy + ". Or take one event");
    }
}
