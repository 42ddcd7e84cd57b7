// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.internal.bridge.EngineAccess;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Accepts a loss, or removes a reported problem, with {@link Fanout#resolve}. */
@Command(name = "resolve", description = "Accept a problem without repairing it.")
final class ResolveCommand implements Action {

    @Parameters(index = "0", paramLabel = "KIND", description = "The problem's kind, such as lost_records.")
    String kind = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "SUBJECT",
            description = "The problem's subject, such as a handler's name.")
    @Nullable
    String subject;

    @Option(names = "--all", description = "Accept every problem of this kind.")
    boolean all;

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        if (all == (subject != null)) {
            throw CommandFailure.usage("pass either SUBJECT or --all", "See: fanout resolve --help");
        }
        Fanout<?> fanout = session.fanout();
        List<String> subjects =
                find(fanout).stream().map(Problem::subject).distinct().toList();
        String name = kind + " of " + (all ? String.join(", ", subjects) : subject);
        if (subjects.isEmpty() && all) {
            return session.succeed(
                    Json.object("kind", kind, "subjects", subjects), "There is no problem " + kind + ".");
        }
        if (subjects.isEmpty()) {
            throw CommandFailure.failed(
                    "there is no problem " + name,
                    "Pass the diagnosis and the subject from: " + session.command("status --json"));
        }
        String drops = kind.equals("filter_rollout") ? ", and drop the events that wait for the other release" : "";
        confirmation.require(session, "accept " + name + " without repairing any data" + drops);
        subjects.forEach(one -> fanout.resolve(kind, one));
        Optional<Problem> remaining = find(fanout).stream()
                .filter(problem -> subjects.contains(problem.subject()))
                .findFirst();
        if (remaining.isPresent()) {
            throw CommandFailure.failed(
                    kind + " of " + remaining.get().subject() + " lasts as long as its cause",
                    remaining.get().remedy());
        }
        return session.succeed(
                Json.object("kind", kind, all ? "subjects" : "subject", all ? subjects : subjects.getFirst()),
                "Resolved " + (all ? name : "the problem") + ". It returns if a node reports it again.");
    }

    private List<Problem> find(Fanout<?> fanout) {
        return fanout.inspect().problems(EngineAccess.lag(fanout)).stream()
                .filter(problem ->
                        problem.kind().equals(kind) && (all || problem.subject().equals(subject)))
                .toList();
    }
}
