// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

/** The tenants that a declaration gives an instance. */
public enum DeclaredTenants {
    /** The tenant that it names. */
    ONE,
    /** Every tenant that has no instance of its own with that id. */
    REMAINING,
    /** Every tenant. An existing instance with that id becomes a copy. */
    ALL
}
