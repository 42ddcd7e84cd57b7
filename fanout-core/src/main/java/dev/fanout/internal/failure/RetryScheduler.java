// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import dev.fanout.internal.store.Layout.Attachment;

/** Receives what the automatic retries of a child's parked entities depend on. Thread-safe, and never blocks. */
public interface RetryScheduler {

    /** Reports that an entity waits for an automatic retry, after a call that began at {@code callBegun}. */
    void parked(Attachment attachment, long callBegun);

    /** Reports that an event has succeeded at a retry, after about this many earlier ones. */
    void recovered(Attachment attachment, int retries);
}
