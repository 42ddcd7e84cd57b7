// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Layout.Attachment;
import java.time.Duration;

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
                generation);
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
                original.generation());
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
                original.generation());
    }
}
