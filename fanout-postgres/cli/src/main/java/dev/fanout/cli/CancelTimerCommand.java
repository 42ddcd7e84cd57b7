// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Deletes a timer, such as one that the status reports as refused. */
@Command(name = "cancel-timer", description = "Delete a timer without firing it.")
final class CancelTimerCommand implements Action {

    @Parameters(index = "0", paramLabel = "KEY", description = "The timer's key.")
    String key = "";

    @Mixin
    TenantOption tenant = new TenantOption();

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        String timer = "timer '" + key + "' of tenant " + tenant.orDefault();
        confirmation.require(session, "delete " + timer + ", whose events are then never appended");
        if (!session.inTransaction(
                "could not cancel the timer", tx -> session.fanout().cancel(tx, tenant.orDefault(), key))) {
            throw CommandFailure.failed(
                    timer + " has fired or does not exist",
                    "Check the key and --tenant. To list the waiting timers: " + session.command("timers"));
        }
        return session.succeed(Json.object("tenant", tenant.orDefault(), "key", key), "Cancelled the timer.");
    }
}
