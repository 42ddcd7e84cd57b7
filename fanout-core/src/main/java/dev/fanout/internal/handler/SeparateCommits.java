// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

/** A transactional projection that may also commit outside the delivery's transaction, and learns that only after the engine is built. */
public interface SeparateCommits {

    /**
     * Returns whether each event needs its own transaction, because the rollback of a shared one would repeat what earlier events have
     * committed elsewhere. The engine asks when it first runs the child.
     */
    boolean commitsSeparately();
}
