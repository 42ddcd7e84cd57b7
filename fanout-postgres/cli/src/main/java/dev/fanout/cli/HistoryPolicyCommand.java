// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.HistoryPolicy;
import dev.fanout.Rebuilds;
import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Shows or sets a stream's history policy. */
@Command(name = "history-policy", description = "Show or set which of a stream's events stay in the history.")
final class HistoryPolicyCommand implements Action {

    @Parameters(index = "0", paramLabel = "STREAM", description = "The stream.")
    String stream = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "POLICY",
            description = "all, latest, or a window such as 7d. Without it, the policy is shown.")
    @Nullable
    String policy;

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        Optional<HistoryPolicy> wanted = Optional.ofNullable(policy)
                .map(text -> CommandFailure.requireValid(
                        () -> HistoryPolicy.parse(text), "See: fanout history-policy --help"));
        Duration retention = session.stream(stream).retention();
        Rebuilds<?> rebuilds = session.fanout().rebuilds();
        Optional<HistoryPolicy> before = rebuilds.historyPolicy(stream);
        boolean changes = wanted.isPresent() && !wanted.equals(before);
        if (changes) {
            if (!wanted.get().equals(HistoryPolicy.all())) {
                confirmation.require(session, effect(wanted.get()));
            }
            rebuilds.setHistoryPolicy(stream, wanted.get());
            session.output().note("A process that declares another policy replaces this one when it starts.");
        }
        Optional<HistoryPolicy> stored = wanted.or(() -> before);
        HistoryPolicy shown = stored.orElse(HistoryPolicy.all());
        return session.succeed(
                Json.object(
                        "stream", stream, "policy", shown.toString(), "set", stored.isPresent(), "changed", changes),
                stored.isEmpty()
                        ? stream + " has no history policy: it keeps all events, or follows its parent stream."
                        : stream + " has the history policy " + shown + ". Every event stays for at least the"
                                + " stream's retention, " + Units.duration(retention) + ".");
    }

    private String effect(HistoryPolicy wanted) {
        return wanted.window().isPresent()
                ? "permanently remove the events of " + stream + " that are older than " + wanted
                        + ", and make its rebuilds incomplete"
                : "permanently remove the events of " + stream + " except each entity's newest";
    }
}
