// SPDX-License-Identifier: Apache-2.0
/** Runs the application's document definitions. Loaded only if {@code fanout-documents} is on the class path. */
@NullMarked
package dev.fanout.spring.boot.internal.documents;

import org.jspecify.annotations.NullMarked;
