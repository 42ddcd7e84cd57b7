// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import org.jspecify.annotations.Nullable;

/**
 * A document whose published and current content differ. Both are a digest followed by the tenant.
 *
 * @param stored null if the document does not exist
 * @param loaded null if the query does not return it
 */
public record Difference(
        String id, @Nullable String stored, @Nullable String loaded) {}
