// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.time.Duration;
import java.util.List;

/** Writes the change table of documents, in place of triggers and resolvers. Each call commits. */
public interface DocumentChangeRows {

    /** Inserts a change that was written {@code age} ago. */
    void insertChange(String definition, String dependency, Duration age);

    /** Deletes a definition's oldest changes, and returns their dependencies. */
    List<String> takeChanges(String definition, int limit);
}
