// SPDX-License-Identifier: Apache-2.0
/** Runs statements, converts keys to text and classifies failures. */
@NullMarked
package dev.fanout.documents.internal.sql;

import org.jspecify.annotations.NullMarked;
