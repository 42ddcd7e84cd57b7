// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Queue;
import dev.fanout.cli.QueueCommands.InstanceArguments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for the instances of a queue whose target is down. */
final class InstanceCommands {

    private InstanceCommands() {}

    @Command(name = "failing", description = "List the instances of all tenants whose items are being retried.")
    static final class Failing implements Action {
        @Parameters(paramLabel = "QUEUE", description = "The queue.")
        String queue = "";

        @Option(
                names = "--limit",
                paramLabel = "N",
                converter = Limit.class,
                description = "The most instances. Default: 100.")
        int limit = 100;

        @Override
        public Exit run(Session session) {
            List<Queue.InstanceStatus> found = session.fanout().queue(queue).failing(limit + 1);
            boolean truncated = found.size() > limit;
            Table table = new Table("TENANT", "INSTANCE", "RETRYING", "FAILED AT", "NEXT RETRY", "CAUSE");
            List<Map<String, Object>> json = new ArrayList<>();
            for (Queue.InstanceStatus one : truncated ? found.subList(0, limit) : found) {
                Optional<Object> failedAt = Optional.ofNullable(one.failedAt());
                Optional<Object> nextRetryAt = Optional.ofNullable(one.nextRetryAt());
                Optional<String> cause = Optional.ofNullable(one.lastFailure());
                table.add(
                        one.tenant(),
                        one.instance(),
                        one.retrying(),
                        failedAt.orElse(""),
                        one.paused() ? "paused" : nextRetryAt.orElse("running"),
                        Text.summary(cause.orElse(""), 120));
                json.add(Json.object(
                        "tenant", one.tenant(),
                        "instance", one.instance(),
                        "paused", one.paused(),
                        "retrying", one.retrying(),
                        "lastFailure", cause,
                        "failedAt", failedAt,
                        "nextRetryAt", nextRetryAt));
            }
            List<String> lines = table.linesOr("No instance is failing.");
            if (truncated) {
                lines.add("There are more instances. Raise --limit.");
            }
            found.stream()
                    .findFirst()
                    .ifPresent(one -> lines.add("When its target is back: "
                            + session.command("queue retry" + Text.tenantOption(one.tenant()), queue, one.instance())));
            return session.succeed(Json.object("instances", json, "truncated", truncated), lines);
        }
    }

    /** A command whose arguments name an instance. */
    abstract static class OnInstance implements Action {

        @Mixin
        InstanceArguments named = new InstanceArguments();

        Queue queue(Session session) {
            named.requireExists(session);
            return session.fanout().queue(named.queue);
        }

        Exit report(Session session, String key, Object value, String text) {
            return session.succeed(
                    Json.object(
                            "queue",
                            named.queue,
                            "tenant",
                            named.tenant.orDefault(),
                            "instance",
                            named.instance,
                            key,
                            value),
                    text);
        }
    }

    @Command(name = "pause", description = "Stop delivering to an instance. Its items wait.")
    static final class Pause extends OnInstance {

        @Override
        public Exit run(Session session) {
            boolean changed = queue(session).pause(named.tenant.orDefault(), named.instance);
            return report(
                    session, "changed", changed, changed ? "Paused the instance." : "The instance was already paused.");
        }
    }

    @Command(name = "resume", description = "Resume a paused instance.")
    static final class Resume extends OnInstance {

        @Override
        public Exit run(Session session) {
            boolean changed = queue(session).resume(named.tenant.orDefault(), named.instance);
            return report(
                    session, "changed", changed, changed ? "Resumed the instance." : "The instance was not paused.");
        }
    }

    @Command(name = "retry", description = "Retry the waiting items of an instance now.")
    static final class Retry extends OnInstance {

        @Override
        public Exit run(Session session) {
            Queue queue = queue(session);
            long items = queue.retryNow(named.tenant.orDefault(), named.instance);
            boolean paused = queue.status(named.tenant.orDefault(), named.instance)
                    .filter(Queue.InstanceStatus::paused)
                    .isPresent();
            String text = "Made " + Text.count(items, "item", "items") + " due.";
            return report(session, "items", items, paused ? text + " The instance is paused, so resume it too." : text);
        }
    }
}
