// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import java.util.Set;

/** Creates modified copies of attachments. */
final class AttachmentCopies {

    private AttachmentCopies() {}

    static Attachment renewed(Attachment original, int no, String name, int generation, String epoch) {
        return new Attachment(
                no,
                name,
                original.kind(),
                original.stream(),
                epoch,
                original.paused(),
                original.delay(),
                original.target(),
                generation,
                original.kindChanged(),
                name.equals(original.child()) ? original.formerNames() : Set.of());
    }

    static Attachment delayed(Attachment original, Duration delay) {
        return new Attachment(
                original.no(),
                original.child(),
                original.kind(),
                original.stream(),
                original.epoch(),
                original.paused(),
                delay,
                original.target(),
                original.generation(),
                original.kindChanged(),
                original.formerNames());
    }

    static Attachment moved(Attachment original, int stream) {
        return new Attachment(
                original.no(),
                original.child(),
                original.kind(),
                stream,
                original.epoch(),
                original.paused(),
                original.delay(),
                original.target(),
                original.generation(),
                original.kindChanged(),
                original.formerNames());
    }

    static Attachment paused(Attachment original, boolean paused) {
        return new Attachment(
                original.no(),
                original.child(),
                original.kind(),
                original.stream(),
                original.epoch(),
                paused,
                original.delay(),
                original.target(),
                original.generation(),
                original.kindChanged(),
                original.formerNames());
    }

    static Attachment named(Attachment original, String name, Set<String> formerNames) {
        return changed(original, name, original.kind(), original.kindChanged(), formerNames);
    }

    static Attachment ofKind(Attachment original, String kind) {
        return changed(original, original.child(), kind, true, original.formerNames());
    }

    private static Attachment changed(
            Attachment original, String name, String kind, boolean kindChanged, Set<String> formerNames) {
        return new Attachment(
                original.no(),
                name,
                kind,
                original.stream(),
                original.epoch(),
                original.paused(),
                original.delay(),
                original.target(),
                original.generation(),
                kindChanged,
                formerNames);
    }
}
