// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

/** Says who has chosen the tenant of an append. */
public enum TenantSource {
    /** The caller has named it. */
    NAMED,
    /** The caller has named none, so it is the default tenant. */
    OMITTED,
    /** A publication has taken it from the thread's context. */
    CONTEXT
}
