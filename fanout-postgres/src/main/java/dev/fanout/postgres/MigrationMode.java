// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

/** Controls whether a store migrates its schema when it opens. */
public enum MigrationMode {

    /** Creates a missing schema and upgrades an older one. The database role needs the privileges to do so. */
    MIGRATE,

    /**
     * Changes nothing, and refuses to start unless the schema matches this release. Use it if a DBA manages the schema.
     */
    VALIDATE
}
