// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.Schedules;
import java.sql.Connection;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Requests an additional run of a {@code @FanoutScheduled} method. */
@Command(name = "run-schedule", description = "Run a schedule now. Its next due time stays.")
final class RunScheduleCommand implements Action {

    @Parameters(index = "0", paramLabel = "NAME", description = "The name in @FanoutScheduled.")
    String name = "";

    @Override
    public Exit run(Session session) {
        Fanout<Connection> fanout = session.fanout();
        Queue.InstanceStatus status = fanout.queue(Schedules.QUEUE)
                .status(name)
                .orElseThrow(() -> CommandFailure.failed(
                        "there is no schedule '" + name + "'",
                        "List the schedules: " + session.command("queue depths", Schedules.QUEUE)));
        Instant now = fanout.inspect().databaseTime().orElseThrow();
        session.inTransaction("could not request the run", tx -> {
            String key = Schedules.ENTITY + "/" + name + "/now";
            EngineAccess.of(fanout).scheduleUndeclared(tx, key, now, Schedules.event(name, Schedules.REQUESTED, now));
            return true;
        });
        return session.succeed(
                Json.object("schedule", name, "dueAt", now, "paused", status.paused()),
                "Requested a run." + (status.paused() ? " The schedule is paused, so resume it too." : ""));
    }
}
