// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/** Implemented by a store whose tables a test's cleaner can empty. Opening such a store again recovers it. */
public interface EmptiedSchemas {

    /** Queries whether the tables were emptied since this process opened the store, also if another has recovered them. */
    boolean isEmptiedSinceOpen();

    /** Returns the schema's name. */
    String name();

    /** Returns the names of the schema and its database, with the cluster's system identifier, which standbys share. */
    String identity();

    /** Returns the object ids of the database and the schema, which change when either is recreated. */
    String installation();

    /** Queries when the current incarnation began. Empty while the tables are emptied. */
    String incarnationStart();

    /** Returns the highest incarnation that this process has seen, which the next one must exceed. */
    int highestIncarnation();
}
