// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** Builds appends for the contract. */
final class AppendBuilder {

    private final EntityRef entity;
    private final List<NewEvent> events = new ArrayList<>();
    private OptionalLong expecting = OptionalLong.empty();
    private OptionalLong sourceVersion = OptionalLong.empty();
    private Optional<String> state = Optional.empty();
    private Optional<String> key = Optional.empty();

    private AppendBuilder(EntityRef entity) {
        this.entity = entity;
    }

    static AppendBuilder to(EntityRef entity) {
        return new AppendBuilder(entity);
    }

    static AppendBuilder to(String id) {
        return to(asset(id));
    }

    static EntityRef asset(String id) {
        return EntityRef.of("asset", id);
    }

    AppendBuilder expecting(long version) {
        expecting = OptionalLong.of(version);
        return this;
    }

    AppendBuilder sourceVersion(long version) {
        sourceVersion = OptionalLong.of(version);
        return this;
    }

    AppendBuilder state(String json) {
        state = Optional.of(json);
        return this;
    }

    AppendBuilder key(String text) {
        key = Optional.of(text);
        return this;
    }

    AppendBuilder event(Route... routes) {
        return event("{}", routes);
    }

    /** Adds an event. The payload must use PostgreSQL's formatting, so that every store returns the same text. */
    AppendBuilder event(String payload, Route... routes) {
        events.add(new NewEvent(UUID.randomUUID(), "asset.changed", payload, Map.of(), false, List.of(routes)));
        return this;
    }

    AppendBuilder event(NewEvent event) {
        events.add(event);
        return this;
    }

    AppendBuilder tombstone(Route... routes) {
        events.add(new NewEvent(UUID.randomUUID(), "asset.deleted", "null", Map.of(), true, List.of(routes)));
        return this;
    }

    EntityAppend build() {
        return new EntityAppend(entity, expecting, sourceVersion, state, events, key);
    }
}
