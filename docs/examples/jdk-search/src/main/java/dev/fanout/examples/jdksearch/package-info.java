// SPDX-License-Identifier: Apache-2.0
/** A demo of appends, documents, takeover and the audit, on the classes of the running JDK. */
@NullMarked
package dev.fanout.examples.jdksearch;

import org.jspecify.annotations.NullMarked;
