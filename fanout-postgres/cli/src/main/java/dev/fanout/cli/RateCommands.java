// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.RateLimits.Target;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for rate limits. */
@Command(
        name = "rate",
        description = "Show rate limits, and override or reset them.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {RateCommands.Listing.class, RateCommands.SetRate.class, RateCommands.Reset.class})
final class RateCommands {

    private RateCommands() {}

    /** Names a limit. */
    static final class Selection {
        @Parameters(index = "0", paramLabel = "CHILD", description = "The handler or queue.")
        String child = "";

        @Option(names = "--rebuild", description = "The limit of the handler's rebuilds.")
        boolean rebuild;

        @Option(names = "--instance", paramLabel = "ID", description = "The limit of one instance of a queue.")
        @Nullable
        String instance;

        @Option(names = "--each-instance", description = "The limit of each instance that has none of its own.")
        boolean eachInstance;

        @Mixin
        TenantOption tenant = new TenantOption();

        Target target() {
            if ((rebuild ? 1 : 0) + (eachInstance ? 1 : 0) + (instance != null ? 1 : 0) > 1) {
                throw CommandFailure.usage(
                        "the options name more than one limit",
                        "Give one of --rebuild, --instance and --each-instance.");
            }
            if (instance != null) {
                return Target.ofInstance(child, tenant.orDefault(), instance);
            }
            if (tenant.given != null) {
                throw CommandFailure.usage("only an instance has a tenant", "Add --instance, or remove --tenant.");
            }
            return rebuild
                    ? Target.ofRebuild(child)
                    : eachInstance ? Target.ofEachInstance(child) : Target.ofChild(child);
        }
    }

    @Command(name = "list", description = "Show each limit, and whether work waits for it.")
    static final class Listing implements Action {
        @Override
        public Exit run(Session session) {
            List<RateLimits.Limit> limits = session.fanout().rateLimits().list();
            return session.succeed(
                    Json.object(
                            "rateLimits",
                            limits.stream().map(RateCommands::json).toList()),
                    table(limits));
        }
    }

    @Command(name = "set", description = "Override a limit until it is reset. Running nodes apply it within seconds.")
    static final class SetRate implements Action {
        @Mixin
        Selection selection = new Selection();

        @Parameters(index = "1", paramLabel = "RATE", description = "A rate such as 50/s, 100/min or 1000/h.")
        Rate rate = Rate.parse("1/s");

        @Override
        public Exit run(Session session) {
            Target target = selection.target();
            RateLimits limits = session.fanout().rateLimits();
            boolean changed = find(limits, target)
                    .filter(limit -> limit.overridden() && limit.rate().equals(rate))
                    .isEmpty();
            limits.set(target, rate);
            return report(session, target, changed);
        }
    }

    @Command(name = "reset", description = "Remove an override, so that the declared limit, if any, applies again.")
    static final class Reset implements Action {
        @Mixin
        Selection selection = new Selection();

        @Override
        public Exit run(Session session) {
            Target target = selection.target();
            boolean changed = session.fanout().rateLimits().reset(target);
            if (!changed) {
                session.output().note("No override was set. `fanout rate list` shows all limits.");
            }
            return report(session, target, changed);
        }
    }

    private static Optional<RateLimits.Limit> find(RateLimits limits, Target target) {
        return limits.list().stream()
                .filter(limit -> limit.target().equals(target))
                .findFirst();
    }

    private static Exit report(Session session, Target target, boolean changed) {
        Optional<RateLimits.Limit> limit = find(session.fanout().rateLimits(), target);
        return session.succeed(
                Json.object("child", target.child(), "changed", changed, "limit", limit.map(RateCommands::json)),
                limit.map(found -> "The limit of " + target + " is " + found.rate()
                                + (found.overridden() ? ", until it is reset." : ", as declared."))
                        .orElse("There is no limit for " + target + "."));
    }

    static List<String> table(List<RateLimits.Limit> limits) {
        Table table = new Table("RATE LIMIT OF", "RATE", "SET BY", "DECLARED", "THROTTLED");
        for (RateLimits.Limit limit : limits) {
            table.add(
                    limit.target(),
                    limit.rate(),
                    limit.overridden() ? "operator" : "application",
                    limit.declared().map(Rate::toString).orElse("-"),
                    limit.throttled() ? "yes" : "no");
        }
        return table.linesOr("No rate limit is declared or set.");
    }

    static Map<String, Object> json(RateLimits.Limit limit) {
        Target target = limit.target();
        return Json.object(
                "child", target.child(),
                "scope", target.scope(),
                "tenant", Optional.of(target.tenant()).filter(tenant -> !tenant.isEmpty()),
                "instance", Optional.of(target.instance()).filter(id -> !id.isEmpty()),
                "rate", limit.rate(),
                "declared", limit.declared(),
                "overridden", limit.overridden(),
                "throttled", limit.throttled());
    }
}
