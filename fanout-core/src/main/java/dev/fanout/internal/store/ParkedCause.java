// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;

/**
 * A group of parked entities or dead items whose causes differ only in ids and numbers. Causes are compared by the first 300
 * characters of their first line, ignoring words that contain a digit, and by the status codes and SQLStates in that line. A word
 * consists of ASCII letters, digits, hyphens and underscores.
 *
 * @param key identifies the group; an opaque string of letters and digits
 * @param example the cause of the group's longest-parked entity
 * @param entities the number of entities in the group
 * @param oldest when the group's longest-parked entity was parked, by the database's clock
 */
public record ParkedCause(String key, String example, long entities, Instant oldest) {}
