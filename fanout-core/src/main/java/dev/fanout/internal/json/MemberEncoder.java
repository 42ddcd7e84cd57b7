// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

/** A codec that can write an object as a part of a larger document. */
interface MemberEncoder {

    /** Encodes an object like {@link dev.fanout.Codec#encode}, but never wraps it in a root name. */
    String encodeMember(Object value);
}
