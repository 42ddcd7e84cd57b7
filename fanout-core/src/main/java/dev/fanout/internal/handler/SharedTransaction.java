// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

import java.time.Duration;

/**
 * A transaction handle that decides how many events it takes. A transaction of several events holds their locks in event
 * order, and so could deadlock where a transaction per event cannot.
 */
public interface SharedTransaction {

    /** How long the store lets no event join a child's transactions after a conflict. */
    Duration PAUSE = Duration.ofSeconds(5);

    /** Returns whether another event may join the transaction, after the first. */
    boolean mayAddEvent();

    /** Returns whether the server has shown a lock conflict. The transaction MUST then be rolled back. */
    boolean hasConflict();
}
