// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Fanout;
import dev.fanout.LagLimits;
import dev.fanout.internal.bridge.EngineAccess;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The commands that report health. */
final class StatusCommands {

    private StatusCommands() {}

    /** The option that sets when an event is late. */
    static final class Threshold {
        @Option(
                names = "--late",
                paramLabel = "DURATION",
                description = "The age at which an event is late. Default: 30s.")
        Duration late = LagLimits.defaults().late();

        Fanout<?> open(Session session) {
            return session.fanout(LagLimits.defaults().late(late));
        }
    }

    @Command(
            name = "status",
            description = "Report what is wrong, and the lag of each handler and queue. Works as a monitoring check.")
    static final class Once implements Action {
        @Mixin
        Threshold threshold = new Threshold();

        @Option(names = "--strict", description = "Also count advice, such as a missing index, in the exit code.")
        boolean strict;

        @Override
        public Exit run(Session session) {
            StatusReport report =
                    new StatusReport(session, threshold.open(session).inspect().observeStatus());
            session.output().result(report.json(), report.lines());
            return report.exit(strict);
        }
    }

    @Command(name = "watch", description = "Repeat the status until Ctrl-C.")
    static final class Watch implements Action {
        @Mixin
        Threshold threshold = new Threshold();

        @Option(names = "--interval", paramLabel = "DURATION", description = "The time between readings. Default: 2s.")
        Duration interval = Duration.ofSeconds(2);

        @Override
        public Exit run(Session session) {
            Fanout<?> fanout = threshold.open(session);
            return Polling.repeat(session.output(), () -> {
                StatusReport report = new StatusReport(session, EngineAccess.lag(fanout));
                List<String> lines = report.lines();
                lines.add("Read at " + Text.time(Instant.now()));
                session.output().nextScreen();
                session.output().result(report.json(), lines);
                return interval;
            });
        }
    }
}
