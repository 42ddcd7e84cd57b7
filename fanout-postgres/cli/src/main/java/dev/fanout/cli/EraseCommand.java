// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Timers.Selection;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Erases an entity or a tenant. A tenant needs {@code --all}, so that a forgotten id cannot erase it. */
@Command(name = "erase", description = "Erase the data of an entity or a tenant for good.")
final class EraseCommand implements Action {

    @Parameters(index = "0", arity = "0..1", paramLabel = "TYPE", description = "The entity's type.")
    @Nullable
    String type;

    @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "The entity's id.")
    @Nullable
    String id;

    @Option(names = "--all", description = "Erase every entity of --tenant.")
    boolean all;

    @Mixin
    TenantOption tenant = new TenantOption();

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        long entities;
        if (!all && type != null && id != null) {
            EntityRef entity = tenant.entity(type, id);
            confirmation.require(session, "erase " + describe(session, entity) + ". It cannot be undone");
            entities = session.fanout().erase(entity) ? 1 : 0;
        } else if (all && type == null && tenant.given != null) {
            String name = EntityRef.checkTenant(tenant.given);
            confirmation.require(
                    session,
                    "erase the state and the payloads of every entity of tenant " + name + ". It cannot be undone");
            entities = session.fanout()
                    .eraseTenant(name, session.output().progressBar())
                    .done();
        } else {
            throw CommandFailure.usage(
                    "the selection is missing or ambiguous", "Give either TYPE ID, or --all with --tenant.");
        }
        if (entities == 0) {
            throw CommandFailure.failed("tenant " + tenant.orDefault() + " has no entities", "Check --tenant.");
        }
        return session.succeed(
                Json.object("tenant", tenant.orDefault(), "entities", entities),
                "Erased " + Text.entities(entities) + ". Handlers and queues receive tombstones.");
    }

    /** Says what an erasure would remove. Fails if the entity has neither events nor timers. */
    private static String describe(Session session, EntityRef entity) {
        Selection timers = new Selection(Selection.Scope.ENTITY, entity.tenant(), entity.type(), entity.id());
        if (session.fanout().history(entity, 0, 1).latestVersion() == 0
                && !EngineAccess.of(session.fanout().inspect())
                        .timers(timers, 1)
                        .isEmpty()) {
            return "the timers of " + entity + ", which has no events";
        }
        return "the state and the payloads of " + entity + ", which is at version "
                + TraceCommand.latestVersion(session, entity);
    }
}
