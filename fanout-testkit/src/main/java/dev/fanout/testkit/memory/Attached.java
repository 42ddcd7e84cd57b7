// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Layout.Attachment;
import java.time.Duration;

/** Creates modified copies of attachments. */
final class Attached {

    private Attached() {}

    static Attachment anew(Attachment like, int no, String name, int generation, String epoch) {
        return new Attachment(
                no, name, like.kind(), like.stream(), epoch, like.paused(), like.delay(), like.target(), generation);
    }

    static Attachment delayed(Attachment like, Duration delay) {
        return new Attachment(
                like.no(),
                like.child(),
                like.kind(),
                like.stream(),
                like.epoch(),
                like.paused(),
                delay,
                like.target(),
                like.generation());
    }

    static Attachment paused(Attachment like, boolean paused) {
        return new Attachment(
                like.no(),
                like.child(),
                like.kind(),
                like.stream(),
                like.epoch(),
                paused,
                like.delay(),
                like.target(),
                like.generation());
    }
}
