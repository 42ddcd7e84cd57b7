// SPDX-License-Identifier: Apache-2.0
/** The checks of {@code Doctor}. */
@NullMarked
package dev.fanout.postgres.internal.doctor;

import org.jspecify.annotations.NullMarked;
