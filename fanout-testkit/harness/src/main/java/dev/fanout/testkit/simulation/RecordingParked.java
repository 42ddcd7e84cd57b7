// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Children.ParkedCause;
import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Request;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Records discard requests, so that the model knows which events may be discarded. */
final class RecordingParked implements Parked {
    private final Parked parked;
    private final Model model;

    RecordingParked(Parked parked, Model model) {
        this.parked = parked;
        this.model = model;
    }

    @Override
    public List<Request> requests(Layout.Attachment attachment, int partition, int limit) {
        return parked.requests(attachment, partition, limit);
    }

    @Override
    public List<LogRecord> events(Layout.Attachment attachment, long entityNo, int limit, long bytes) {
        return parked.events(attachment, entityNo, limit, bytes);
    }

    @Override
    public long count(Layout.Attachment attachment, int partition, long from, long to) {
        return parked.count(attachment, partition, from, to);
    }

    @Override
    public long request(Layout.Attachment attachment, Optional<EntityRef> entity, Action wish) {
        long affected = parked.request(attachment, entity, wish);
        AttachmentModel attached = model.attachment(attachment.no());
        if (wish == Action.DISCARD && attached != null) {
            attached.allowDiscard(entity);
        }
        return affected;
    }

    @Override
    public List<ParkedEntity> list(Layout.Attachment attachment, int limit) {
        return parked.list(attachment, limit);
    }

    @Override
    public List<LogRecord> eventsBefore(
            Layout.Attachment attachment, long entityNo, long version, int limit, long bytes) {
        return parked.eventsBefore(attachment, entityNo, version, limit, bytes);
    }

    @Override
    public List<Map.Entry<Position, ParkedEntity>> page(
            Layout.Attachment attachment, Optional<String> cause, Position after, int limit) {
        return parked.page(attachment, cause, after, limit);
    }

    @Override
    public Optional<ParkedEntity> find(Layout.Attachment attachment, EntityRef entity) {
        return parked.find(attachment, entity);
    }

    @Override
    public Map<Long, Integer> attempts(Layout.Attachment attachment, Request request) {
        return parked.attempts(attachment, request);
    }

    @Override
    public List<ParkedCause> causes(Layout.Attachment attachment, int limit) {
        return parked.causes(attachment, limit);
    }

    @Override
    public long requestByCause(Layout.Attachment attachment, String cause, Action action) {
        return parked.requestByCause(attachment, cause, action);
    }
}
