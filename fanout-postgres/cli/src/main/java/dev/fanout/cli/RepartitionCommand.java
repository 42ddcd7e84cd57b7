// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Repartition;
import dev.fanout.StreamSpec;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Repartitions a stream, and follows its children to the new partitions. */
@Command(name = "repartition", description = "Change the number of a stream's partitions.")
final class RepartitionCommand implements Action {

    @Parameters(index = "0", paramLabel = "STREAM", description = "The stream.")
    String stream = "";

    @Parameters(index = "1", paramLabel = "PARTITIONS", description = "The new number, 1 to 1024.")
    int partitions;

    @Mixin
    WaitOptions wait = new WaitOptions();

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        int wanted = StreamSpec.named(stream).partitions(partitions).partitions();
        int before = session.stream(stream).partitions();
        if (before != wanted) {
            confirmation.require(
                    session,
                    "change " + stream + " from " + before + " to " + wanted
                            + " partitions, and override the number that the application declares");
        }
        Repartition repartition = session.fanout().repartition(stream, wanted);
        List<String> waiting = repartition.waitingFor();
        if (!wait.skip && !waiting.isEmpty()) {
            session.output()
                    .note("Waiting for " + String.join(", ", waiting)
                            + " to finish the old partitions. Ctrl-C stops only this display.");
            waiting = repartition.await(wait.timeout, session.output().progressBar())
                    ? List.of()
                    : repartition.waitingFor();
        }
        session.output()
                .result(
                        Json.object(
                                "stream",
                                stream,
                                "partitions",
                                wanted,
                                "changed",
                                before != wanted,
                                "waitingFor",
                                waiting),
                        stream + " has " + Text.count(wanted, "partition", "partitions") + "."
                                + (waiting.isEmpty()
                                        ? ""
                                        : " Still on the old partitions: " + String.join(", ", waiting)));
        return waiting.isEmpty() ? Exit.OK : wait.unfinished();
    }
}
