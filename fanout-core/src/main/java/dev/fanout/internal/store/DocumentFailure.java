// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;

/**
 * A document that cannot be loaded or appended. It keeps its previous content.
 *
 * @param id the document's id
 * @param cause the cause of the last failure
 * @param attempts the number of failed attempts
 * @param failedAt the time of the last failure
 * @param retryAt the earliest time of the next scheduled attempt
 */
public record DocumentFailure(String id, String cause, int attempts, Instant failedAt, Instant retryAt) {}
