// SPDX-License-Identifier: Apache-2.0
/** Selects the streams of an application that declares only its readers. It reads no store, and changes no argument. */
@NullMarked
package dev.fanout.internal.plan;

import org.jspecify.annotations.NullMarked;
