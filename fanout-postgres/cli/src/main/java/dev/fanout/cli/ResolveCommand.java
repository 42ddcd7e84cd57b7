// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Accepts a loss, or removes a reported problem, with {@link Fanout#resolve}. */
@Command(name = "resolve", description = "Accept a problem without repairing it.")
final class ResolveCommand implements Action {

    @Parameters(index = "0", paramLabel = "KIND", description = "The problem's kind, such as lost_records.")
    String kind = "";

    @Parameters(index = "1", paramLabel = "SUBJECT", description = "The problem's subject, such as a child's name.")
    String subject = "";

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        Fanout<?> fanout = session.fanout();
        String name = kind + " of " + subject;
        if (find(fanout).isEmpty()) {
            throw new CommandFailure(
                    Exit.FAILED,
                    "there is no problem " + name,
                    "Pass the diagnosis and the subject from: " + session.command("status --json"));
        }
        confirmation.require(session, "accept " + name + " without repairing any data");
        fanout.resolve(kind, subject);
        Optional<Problem> remaining = find(fanout);
        if (remaining.isPresent()) {
            throw new CommandFailure(
                    Exit.FAILED,
                    name + " lasts as long as its cause",
                    remaining.get().remedy());
        }
        session.output()
                .result(
                        Json.object("kind", kind, "subject", subject),
                        "Resolved the problem. It returns if a node reports it again.");
        return Exit.OK;
    }

    private Optional<Problem> find(Fanout<?> fanout) {
        return fanout.inspect().problems(fanout.status()).stream()
                .filter(problem ->
                        problem.kind().equals(kind) && problem.subject().equals(subject))
                .findFirst();
    }
}
