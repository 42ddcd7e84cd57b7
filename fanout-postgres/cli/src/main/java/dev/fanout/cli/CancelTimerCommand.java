// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import java.sql.Connection;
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
        if (!cancel(session.fanout())) {
            throw CommandFailure.failed(
                    timer + " has fired or does not exist",
                    "Check the key and --tenant. To list the waiting timers: " + session.command("timers"));
        }
        return session.succeed(Json.object("tenant", tenant.orDefault(), "key", key), "Cancelled the timer.");
    }

    private boolean cancel(Fanout<Connection> fanout) {
        try {
            return fanout.inTransaction(tx -> fanout.cancel(tx, tenant.orDefault(), key));
        } catch (RuntimeException failure) {
            throw failure;
        } catch (Exception failure) {
            throw new FanoutException("could not cancel the timer", failure);
        }
    }
}
