// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.Map;

/** Reads which release each node runs. */
public interface NodeVersions {

    /** Returns the last migration that each node knows, by node number. */
    Map<Long, Integer> schemaVersions();
}
