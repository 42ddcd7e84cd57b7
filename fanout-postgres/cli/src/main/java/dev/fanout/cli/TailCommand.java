// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Event;
import dev.fanout.Inspector;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints one line for each record that a stream publishes. */
@Command(name = "tail", description = "Print a stream's last records, and follow it until Ctrl-C.")
final class TailCommand implements Action {

    private static final int PAGE = 500;
    private static final Duration IDLE = Duration.ofMillis(500);

    @Parameters(paramLabel = "STREAM", description = "The stream.")
    String stream = "";

    @Option(
            names = {"-n", "--limit"},
            paramLabel = "N",
            converter = Limit.class,
            description = "Start with the last N records. Default: 10.")
    int limit = 10;

    @Option(names = "--no-follow", description = "Exit after the last records.")
    boolean once;

    @Option(names = "--payloads", description = "Include the payloads.")
    boolean payloads;

    private String position = "";

    @Override
    public Exit run(Session session) {
        print(session, limit);
        return once ? Exit.OK : Polling.repeat(session.output(), () -> print(session, PAGE) ? Duration.ZERO : IDLE);
    }

    /** Prints the next page, and returns whether it had records. */
    private boolean print(Session session, int most) {
        Inspector.Tail page = session.fanout().inspect().tail(stream, position, most);
        position = page.next();
        if (page.gap()) {
            session.output().note("gap: records may be missing here, because of retention or a database restore");
        }
        for (Inspector.Published published : page.records()) {
            Event event = published.event();
            session.output()
                    .result(
                            Json.object(
                                    "partition",
                                    published.partition(),
                                    "position",
                                    published.position(),
                                    "publishedAt",
                                    published.at(),
                                    "event",
                                    Json.event(event, payloads)),
                            Text.time(published.at()) + "  " + published.partition() + ":" + published.position() + "  "
                                    + event.entity() + "  v" + event.version() + "  " + event.type()
                                    + (payloads ? "  " + Json.oneLine(event.payload()) : ""));
        }
        return !page.records().isEmpty();
    }
}
