// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.problem.RemedyText.tenantOption;
import static dev.fanout.internal.problem.RemedyText.word;
import static dev.fanout.internal.text.Units.duration;

import dev.fanout.EntityRef;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.Status;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.store.FailureFacts.FailedEvent;
import java.util.Locale;

/** Formats the numbers and commands in a problem's text. */
final class ProblemText {

    private ProblemText() {}

    static String count(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }

    /** Returns a clause to append to a summary; empty if no event waits. */
    static String backlog(Status.Lag lag) {
        return lag.events() == 0
                ? ""
                : ", " + count(lag.events(), "event") + " waiting for up to " + duration(lag.age());
    }

    /** Returns the command that gives up an event, quoted for bash or zsh. */
    static String discardCommand(String child, FailedEvent event) {
        return RemedyText.discardCommand(child, event.entity(), event.version());
    }

    static String retryCommand(String child, FailedEvent event) {
        return RemedyText.entityCommand("fanout retry", child, event.entity(), "");
    }

    /** Returns the command that doubles a limit. */
    static String raiseCommand(RateLimits.Limit limit) {
        Rate rate = new Rate(
                Math.min(2 * limit.rate().events(), 1_000_000_000), limit.rate().period());
        return "fanout rate set " + limit.target().child() + " " + rate
                + (limit.target().scope() == RateLimits.Scope.REBUILD ? " --rebuild" : "");
    }

    /** Names the command that gives up the events of an entity that an instance's filter has parked. */
    static String queueDiscardRemedy(String queue, String instance, EntityRef entity) {
        return "Once the filter has parked the entity, run `fanout parked discard --instance="
                + word(instance) + tenantOption(entity) + " -- " + queue + " " + word(entity.type()) + " "
                + word(entity.id()) + "`.";
    }

    static String naming(FailedEvent event) {
        return ": " + event.entity() + " version " + event.version() + " (" + event.type() + ")";
    }
}
